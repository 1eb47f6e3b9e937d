/**
 * A cluster that writes what this version does not read, on real processes: a later version has raised it, by our hand.
 */

import assert from 'node:assert/strict';
import { join } from 'node:path';
import { test } from 'node:test';
import { HANG_LIMIT_MS } from '../../src/base/testing/hang-limit.ts';
import type { AcceptorPlace } from '../../src/cluster/register/document-records.ts';
import { formatRange } from '../../src/cluster/register/format-level.ts';
import { CasPaxosRegister } from '../../src/cluster/votes/caspaxos-register.ts';
import { loadConfig, placesIn } from '../../src/platform/config/config.ts';
import { FileAcceptor } from '../../src/platform/disk/votes/file-acceptor.ts';
import { ShareAcceptor } from '../../src/platform/disk/votes/share-acceptor.ts';
import { machineClock, machineRandom } from '../../src/platform/process/machine.ts';
import { type Demo, NODES, otherNode, STORAGE_GROUP } from '../support/demo.ts';
import { signIn } from '../support/numbered-mail.ts';
import { runHoldfast } from '../support/program.ts';
import { sharedDemo } from '../support/shared-demo.ts';
import { waitFor } from '../support/wait.ts';

/** While no node runs. */
async function setFormatLevel(demo: Demo, formatLevel: number): Promise<void> {
  const config = loadConfig(demo.hostFolder(NODES[0]));
  const identity = { clusterId: config.cluster.id, incarnation: 1 };
  const acceptorAt = (place: AcceptorPlace) =>
    'path' in place
      ? new ShareAcceptor({ name: place.name, identity, folder: place.path })
      : new FileAcceptor({ name: place.name, identity, folder: join(demo.hostFolder(place.name), 'acceptor') });
  const acceptors = placesIn(config).map(acceptorAt);
  const register = new CasPaxosRegister({
    acceptors,
    proposer: 'later version',
    clock: machineClock,
    random: machineRandom,
  });
  const outcome = await register.change(
    (document) => document && { ...document, version: document.version + 1, formatLevel },
    { timeoutMs: HANG_LIMIT_MS },
  );
  assert.equal(outcome.kind, 'changed');
}

test('versions: as it is: every host announces itself, and there is nothing to raise', async (t) => {
  const demo = await sharedDemo(t);
  const { stdout } = await runHoldfast(['--version']);
  assert.match(stdout.toString(), /^holdfast \d+\.\d+\.\d+ \(build [0-9a-f]{16}\)\n$/);
  const rows = await demo.cmdlet('Get-ClusterVersion');
  assert.deepEqual(
    rows.map((row) => [
      row['Name'],
      `holdfast ${String(row['SoftwareVersion'])} (build ${String(row['Build'])})\n`,
      row['HighestLevel'],
      row['CanRaiseTo'],
    ]),
    NODES.map((node) => [node, stdout.toString(), formatRange.highest, null]),
  );
  assert.deepEqual(await demo.cmdlet('Set-ClusterVersion'), []);
});

test('versions: at the highest level: mail is stored compressed on the passive copy, and is read back whole', async (t) => {
  const demo = await sharedDemo(t);
  const passive = otherNode(await demo.waitUntilHealthy());
  const client = await signIn(demo);
  t.after(() => client.close());
  const message = Buffer.from(`Subject: compressed\r\n\r\n${'A line of text.\r\n'.repeat(200_000)}`);
  await client.ok('CREATE Compressed');
  await client.ok('APPEND Compressed', message);
  await client.ok('EXAMINE Compressed');
  const { untagged } = await client.ok('FETCH 1 (BODY.PEEK[] BODY.PEEK[]<131000.200>)');
  const [whole, part] = untagged.flatMap(({ literals }) => literals);
  assert.ok(whole?.equals(message) && part?.equals(message.subarray(131_000, 131_200)));
  await waitFor('both copies measure the saving', async () => {
    const rows = await demo.cmdlet('Get-CompressionStatus', { Identity: STORAGE_GROUP });
    return rows.filter((row) => Number(row['SavedBytes']) > message.length / 2).length === 2 || undefined;
  });
  const conversion = { Identity: STORAGE_GROUP, Server: passive, Compress: true };
  assert.equal((await demo.cmdlet('Optimize-StorageGroupCopy', conversion))[0]?.['CompressedMessages'], 0);
});

test('versions: the cluster writes at a level that the host does not read: it ends with one line, and serves when it does', async (t) => {
  const demo = await sharedDemo(t);
  await demo.kill(...NODES);
  await setFormatLevel(demo, formatRange.highest + 1);
  for (const node of NODES) {
    const { code, stderr } = await runHoldfast(['host', '--data', demo.hostFolder(node)]);
    assert.equal(code, 1);
    assert.match(
      stderr,
      /^Cannot join the cluster as mbx01-node\d: it writes at format level \d+, [^\n]+\. Install [^\n]+\n$/,
    );
  }
  await setFormatLevel(demo, formatRange.highest);
  for (const node of NODES) await demo.startHost(node);
  await demo.waitUntilHealthy();
});
