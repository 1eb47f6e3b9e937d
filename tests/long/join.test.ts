/**
 * A machine joins a cluster that runs, with one line: it is interrupted and goes on, gets a copy, and is still there
 * after the active machine has died. What cannot work is refused in one sentence, and nothing is left of it.
 */
import assert from 'node:assert/strict';
import { existsSync, readFileSync, statSync } from 'node:fs';
import { join } from 'node:path';
import { after, test } from 'node:test';
import { AUTHORITY_BYTES, parseJoinToken, printJoinToken } from '../../src/cluster/join/join-token.ts';
import { Demo, HUB, NODES, otherNode, STORAGE_GROUP } from '../support/demo.ts';
import { Joining } from '../support/joining.ts';
import { runHoldfast } from '../support/program.ts';
import { waitFor } from '../support/wait.ts';

const NEW = 'mbx01-node3';
const PLACE = ['--address', '127.0.0.5', '--network', 'private=127.0.1.5'];

async function newToken(demo: Demo, parameters: Record<string, unknown> = {}): Promise<string> {
  const [row] = await demo.cmdlet('New-ClusterToken', parameters);
  return String(row?.['Command']).replace('holdfast join ', '');
}

const demo = await Demo.start();
after(() => demo.stop());

test('join: a token that is cut off, removed, or of another cluster, and a machine that cannot be a node: one sentence, and nothing is left', async () => {
  const dataFolder = demo.hostFolder(NEW);
  const token = await newToken(demo);
  const refused = async (expected: RegExp, ...words: readonly string[]): Promise<void> => {
    const { code, stderr } = await runHoldfast(['join', '--data', dataFolder, ...words]);
    assert.match(stderr, expected);
    assert.deepEqual([code, stderr.trimEnd().split('\n').length, existsSync(dataFolder)], [1, 1, false], stderr);
  };
  await refused(/cut off after 40 of \d+ characters\. Copy the whole line again/, token.slice(0, 40), ...PLACE);
  await refused(/a host of this name is at 127.0.0.3\. Give another name/, token, '--name', 'mbx01-node2', ...PLACE);
  await refused(/hub1 has the address 127.0.0.1\. Give its own/, token, '--name', NEW);
  const elsewhere = ['--address', '192.0.2.9', '--network', 'public=127.0.0.5', '--network', 'private=127.0.1.5'];
  await refused(/this machine does not have that address/, token, ...elsewhere, '--name', NEW);
  const foreign = printJoinToken({ ...parseJoinToken(token), authority: Buffer.alloc(AUTHORITY_BYTES) });
  await refused(/is not the cluster that this token is for\. Create a new token there/, foreign, ...PLACE);
  await refused(/is not a valid host name\. Give one with --name/, token, ...PLACE, '--name', 'localhost');
  const inUse = await runHoldfast(['join', token, '--data', demo.hostFolder(HUB), ...PLACE]);
  assert.match(inUse.stderr, /hub1 of the cluster demo has its data there\. Give another folder/);
  assert.deepEqual(
    (await demo.cmdlet('Get-ClusterToken')).map((row) => row['State']),
    ['Unused'],
    'it is still good',
  );

  const [made] = await demo.cmdlet('Get-ClusterToken');
  await demo.cmdlet('Remove-ClusterToken', { Identity: made?.['Identity'] });
  await refused(/it has expired, or was removed\. Make a new one/, token, ...PLACE);
  assert.equal((await demo.cmdlet('Get-ClusterNode')).length, NODES.length);
});

test('join: one line on a new machine: interrupted it goes on, it gets a copy, and stays when the active one dies', async (t) => {
  const dataFolder = demo.hostFolder(NEW);
  const token = await newToken(demo, { Identity: NEW });
  const words = [token, '--data', dataFolder, ...PLACE];
  const interrupted = new Joining(t, ...words);
  await interrupted.untilItSays('Its data is in');
  await interrupted.kill();
  const key = readFileSync(join(dataFolder, 'tls', 'key.pem'), 'utf8');
  assert.equal(statSync(join(dataFolder, 'tls', 'key.pem')).mode & 0o077, 0);

  const machine = new Joining(t, ...words);
  await machine.untilItSays('It has no copy of the mail yet');
  assert.equal(readFileSync(join(dataFolder, 'tls', 'key.pem'), 'utf8'), key, 'with the same key');
  const again = await runHoldfast(['join', token, '--data', `${dataFolder}-other`, ...PLACE]);
  assert.match(again.stderr, /^Cannot join with this token: mbx01-node3 has used it\. Make a new one .*\n$/);
  await demo.cmdlet('Enable-StorageGroupCopy', { Identity: STORAGE_GROUP, StandbyMachine: NEW });
  const active = await demo.waitUntilHealthy(3);

  await demo.kill(active);
  const next = await waitFor('another machine serves', async () => {
    const now = await demo.activeNode();
    return now === active ? undefined : now;
  });
  assert([otherNode(active), NEW].includes(next));
  await demo.startHost(active);
  await demo.waitUntilHealthy(3);
  const nodes = await demo.cmdlet('Get-ClusterNode');
  assert.deepEqual(
    nodes.map((row) => [row['Name'], row['State'], row['Vote']]),
    [...NODES, NEW].map((name) => [name, 'Up', 'Counts']),
  );
});
