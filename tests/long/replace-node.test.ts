/** docs/operations/nodes.md#replace-a-node on real processes, under load. The witness host keeps the log. */
import assert from 'node:assert/strict';
import { rmSync } from 'node:fs';
import { type TestContext, test } from 'node:test';
import { loadConfig } from '../../src/platform/config/config.ts';
import { Demo, otherNode } from '../support/demo.ts';
import { Joining } from '../support/joining.ts';
import { Load } from '../support/load.ts';
import { waitFor } from '../support/wait.ts';

const NEW = 'mbx01-node3';
const PLACE = ['--name', NEW, '--address', '127.0.0.5', '--network', 'private=127.0.1.5'];

/** The passive node is dead, and the witness log counts. */
async function degradedPair(t: TestContext) {
  const demo = await Demo.start({ users: 4, witness: 'process', takeover: 'long' });
  t.after(() => demo.stop());
  const active = await demo.waitUntilHealthy();
  const load = new Load(demo, 1);
  t.after(() => load.end());
  load.start();
  await load.progress();
  const old = otherNode(active);
  await demo.kill(old);
  await waitFor('the log counts', async () => (await groupOf(demo))['WitnessLog'] === 'Counting' || undefined);
  const join = async (parameters: object, folder: string, place: readonly string[]) => {
    const [row] = await demo.cmdlet('New-ClusterToken', { ...parameters });
    const words = [String(row?.['Command']).replace('holdfast join ', ''), '--data', folder, ...place];
    return new Joining(t, ...words);
  };
  return { demo, load, active, old, join };
}

async function groupOf(demo: Demo) {
  return (await demo.cmdlet('Get-StorageGroup'))[0] ?? assert.fail();
}

async function nodesOf(demo: Demo): Promise<object> {
  const rows = await demo.cmdlet('Get-ClusterNode');
  return Object.fromEntries(rows.map((row) => [row['Name'], [row['State'], row['Vote']].join(' ')]));
}

test('replace a node: under load, and the remaining node is killed once: nothing is lost, and the new node takes over', async (t) => {
  const { demo, load, active, old, join } = await degradedPair(t);
  const machine = await join({ Replace: old }, demo.hostFolder(NEW), PLACE);
  await machine.untilItSays(`${NEW} takes the place of ${old}`);
  await demo.kill(active);
  await demo.startHost(active);
  await machine.untilItSays('has all mail');
  await machine.untilItSays(`${NEW} has replaced ${old}`);
  assert.match(machine.output, /To do: update the DNS records.*Test-Failover has passed/s);
  assert.deepEqual(await nodesOf(demo), { [active]: 'Up Counts', [NEW]: 'Up Counts', [old]: 'Evicted None' });
  await load.progress();
  await demo.kill(active);
  await waitFor('the new node serves', async () => (await demo.activeNode()) === NEW || undefined);
  await load.progress();
  await load.assertNothingLost();
});

test('replace a node: the new machine has its name and addresses: it is evicted first, and the log keeps counting', async (t) => {
  const { demo, load, active, old, join } = await degradedPair(t);
  const { hosts, networks = [] } = loadConfig(demo.hostFolder(old));
  const addresses = networks.flatMap(({ name, addresses }) => ['--network', `${name}=${addresses[old]}`]);
  const address = hosts.find(({ name }) => name === old)?.address ?? '';
  rmSync(demo.hostFolder(old), { recursive: true });
  const machine = await join({ Replace: old }, demo.hostFolder(old), [
    '--name',
    old,
    '--address',
    address,
    ...addresses,
  ]);
  await machine.untilItSays('Its data is in');
  assert.match(String((await groupOf(demo))['Protection']), /and the witness log on .*; older mail is on/);
  await machine.untilItSays('has all mail');
  await machine.untilItSays(`${old} has replaced ${old}`);
  assert.deepEqual(await nodesOf(demo), { [active]: 'Up Counts', [old]: 'Up Counts' });
  await load.assertNothingLost();
});

test('join first: a node is dead: the witness keeps its vote, the new node is tested, and the old one gets its vote back', async (t) => {
  const { demo, load, active, old, join } = await degradedPair(t);
  const machine = await join({ WithCopies: true }, demo.hostFolder(NEW), PLACE);
  await machine.untilItSays('has all mail');
  await machine.untilItSays(`moved to ${NEW} and back without loss`);
  assert.deepEqual(await nodesOf(demo), { [active]: 'Up Counts', [NEW]: 'Up Counts', [old]: 'Down None' });
  await demo.startHost(old);
  const votes = async () => (await demo.cmdlet('Get-ClusterQuorum')).map((row) => String(row['Name'])).toSorted();
  const nodes = [active, old, NEW].toSorted().join();
  await waitFor('the three nodes vote', async () => (await votes()).join() === nodes || undefined);
  await load.assertNothingLost();
});

test('replace a node: the remaining node dies after the join, and the old one returns: it finds the new vote, and takes over', async (t) => {
  const { demo, load, active, old, join } = await degradedPair(t);
  const machine = await join({ Replace: old }, demo.hostFolder(NEW), PLACE);
  await machine.untilItSays(`${NEW} is a node`);
  await demo.kill(active);
  await demo.startHost(old);
  await load.progress();
  await load.assertNothingLost();
});
