/**
 * What a queue of 100,000 messages for other domains, half of which do not respond, costs everybody else. It reports
 * the time that a message to a responding domain takes from its first byte to the next server, and the longest waits of
 * another mailbox, first without and then with the queue. The deliverable half is sent meanwhile.
 */

import { createServer, type Server } from 'node:net';
import { join } from 'node:path';
import { silentLogger } from '../src/base/logger.ts';
import { MIB } from '../src/base/units.ts';
import { CopyFinder } from '../src/copy-api/client/copy-finder.ts';
import { parseMessage } from '../src/mail/message/mime.ts';
import { encodeStructure } from '../src/mail/message/structure/structure-codec.ts';
import { encodeDelivery } from '../src/mail/transit/delivery.ts';
import { identityFolders, readIdentity } from '../src/platform/certificates/identity.ts';
import { clusterFiles } from '../src/platform/config/cluster-files.ts';
import { loadConfig } from '../src/platform/config/config.ts';
import { copiesIn, locateEndpoint } from '../src/platform/network/channels/endpoints.ts';
import { TlsNetwork } from '../src/platform/network/channels/tls-network.ts';
import { machineClock, machineRandom } from '../src/platform/process/machine.ts';
import { AdminClient, findCluster } from '../src/tools/shell/admin-client.ts';
import { DeliveryClient } from '../src/transport/delivery/delivery-client.ts';
import { deliveryClientLimits } from '../src/transport/limits.ts';
import { SmtpClient } from '../tests/support/smtp-client.ts';
import { DemoCluster, pause } from './demo-cluster.ts';
import { deliver, logIn, type Place, placesOf } from './disturbances/place.ts';
import { DELIVERY_EVERY_MS, longest, NOOP_EVERY_MS, SMALL_MAIL } from './fairness.ts';
import { indexed } from './indexed.ts';
import type { PartOptions } from './part.ts';
import { percentiles } from './percentiles.ts';
import { residentBytes } from './processes.ts';
import { RelaySink } from './relay-sink.ts';
import { type Cell, milliseconds, printTable, whole } from './table.ts';

const MESSAGES = 100_000;
const QUICK_MESSAGES = 2_000;
const DOMAINS = 50;
const AT_ONCE = 256;
const HUB = 'hub1';
const MEASURE_MS = 20_000;
const PROBE_EVERY_MS = 100;

interface World {
  readonly cluster: DemoCluster;
  readonly sender: Place;
  readonly reader: Place;
  readonly receiver: Place;
  /** `sink` receives the queued messages, and `probed` those whose latency is measured. */
  readonly sink: RelaySink;
  readonly probed: RelaySink;
}

export async function benchOutbox({ folder, isQuick }: PartOptions): Promise<void> {
  const cluster = await DemoCluster.start(folder, 3);
  const [sink, probed, dead] = [new RelaySink(), new RelaySink(), await startSilent()];
  try {
    await cluster.settled();
    await openWays(cluster, {
      out: ['*', await sink.start()],
      probe: ['probe.test', await probed.start()],
      ...dead.way,
    });
    const [sender, reader, receiver] = placesOf(cluster);
    if (!sender || !reader || !receiver) throw new Error('The cluster has too few users');
    const world: World = { cluster, sender, reader, receiver, sink, probed };
    const rows = [await measure(world, 'no queue', 0)];
    const order = (verb: string) =>
      run(
        cluster,
        `${verb}-Queue`,
        Array.from({ length: DOMAINS }, (_, index) => `d${index}.living.test`),
      );
    await order('Suspend');
    const taken = await fill(world, isQuick ? QUICK_MESSAGES : MESSAGES);
    await indexed(cluster);
    await order('Resume');
    rows.push(await measure(world, 'half of it dead', taken));
    printTable(
      'outbox: what a long queue costs others',
      ['queue', 'messages', 'on the way p50 ms', 'p99 ms', 'NOOP ms', 'delivery ms', 'left/s', 'active copy MiB'],
      rows,
    );
  } finally {
    sink.stop();
    probed.stop();
    dead.server.close();
    await cluster.stop();
  }
}

/** A server that accepts every connection, and never responds. */
async function startSilent(): Promise<{ server: Server; way: Readonly<Record<string, [string, number]>> }> {
  const server = createServer((socket) => socket.on('error', () => socket.destroy()).resume());
  await new Promise<void>((resolve) => server.listen(0, '127.0.0.1', resolve));
  return { server, way: { dead: ['*.dead.test', (server.address() as { port: number }).port] } };
}

async function openWays(cluster: DemoCluster, ways: Readonly<Record<string, [string, number]>>): Promise<void> {
  const client = new AdminClient(findCluster(cluster.folder));
  // Recipients are counted as in production, and never refused.
  await client.run({
    command: 'Set-TransportConfig',
    parameters: { ExternalRecipientsPerHour: 1e9, ExternalRecipientsPerDay: 1e9 },
  });
  for (const [Name, [space, port]] of Object.entries(ways)) {
    const parameters = { Name, AddressSpaces: [space], SmartHosts: [`127.0.0.1:${port}`] };
    await client.run({ command: 'New-SendConnector', parameters });
  }
}

async function run(cluster: DemoCluster, command: string, queues: readonly string[]): Promise<void> {
  const client = new AdminClient(findCluster(cluster.folder));
  for (const Identity of queues) await client.run({ command, parameters: { Identity } });
}

/**
 * Submits the messages as a hub does, because real clients would take half an hour. Resolves to the number accepted.
 */
async function fill({ cluster, sender }: World, count: number): Promise<number> {
  const dataFolder = clusterFiles.host(cluster.folder, HUB);
  const config = loadConfig(dataFolder);
  const network = new TlsNetwork({
    identity: readIdentity(join(dataFolder, identityFolders.host)),
    locate: (endpoint) => locateEndpoint(config, endpoint),
    logger: silentLogger,
    onListenError: () => undefined,
  });
  const common = { clock: machineClock, logger: silentLogger };
  const [storageGroup = ''] = config.clusteredMailboxServer.storageGroups;
  const finder = new CopyFinder({ ...common, network, storageGroup, hosts: copiesIn(config, storageGroup) });
  const client = new DeliveryClient({ ...common, finder, limits: deliveryClientLimits });
  const bytes = Buffer.from(`From: ${sender.user}\r\nSubject: waits\r\n\r\n${'hello '.repeat(150)}\r\n`);
  const structure = encodeStructure(parseMessage(bytes));
  let left = count;
  const work = async (): Promise<void> => {
    while (left > 0) {
      const index = left--;
      const domain = `d${index % DOMAINS}.${index % (2 * DOMAINS) < DOMAINS ? 'dead' : 'living'}.test`;
      const whose = { sender: sender.user, recipients: [`bo@${domain}`], trace: '', isOutgoing: true } as const;
      const id = { deliveryId: machineRandom.bytes(16), acceptedMs: Date.now() };
      const outcome = await client.deliver(encodeDelivery({ ...id, ...whose, structure, bytes }));
      if (outcome.kind !== 'answered') throw new Error('The queue takes nothing');
    }
  };
  await Promise.all(Array.from({ length: AT_ONCE }, work));
  finder.close();
  return count;
}

function loginOf({ user, password }: Place): string {
  return Buffer.from(`\0${user}\0${password}`).toString('base64');
}

async function measure(world: World, name: string, count: number): Promise<Cell[]> {
  const { cluster, reader, receiver, sink } = world;
  const imap = await logIn(reader);
  const lmtp = new SmtpClient({ address: receiver.address, port: cluster.port('lmtp'), protocol: 'lmtp' });
  await deliver(lmtp, receiver.user, SMALL_MAIL);
  const endMs = performance.now() + MEASURE_MS;
  const isOver = (): boolean => performance.now() > endMs;
  const before = sink.messages;
  const [ways, noopMs, deliveryMs] = await Promise.all([
    waysOf(world, isOver),
    longest(isOver, NOOP_EVERY_MS, () => imap.ok('NOOP')),
    longest(isOver, DELIVERY_EVERY_MS, () => deliver(lmtp, receiver.user, SMALL_MAIL)),
  ]);
  const left = ((sink.messages - before) * 1_000) / MEASURE_MS;
  imap.close();
  lmtp.close();
  const { activeHost } = await cluster.state();
  const copy = cluster.processes().find(({ host, role }) => host === activeHost && role === 'copy');
  const [half = Number.NaN, most = Number.NaN] = percentiles(ways, [50, 99]);
  const times = [half, most, noopMs, deliveryMs].map(milliseconds);
  return [name, whole(count), ...times, whole(left), whole(residentBytes(copy?.pid ?? 0) / MIB)];
}

/** Sends one message at a time, and measures each from its first byte here to its last byte at the next server. */
async function waysOf({ cluster, sender, probed }: World, isOver: () => boolean): Promise<readonly number[]> {
  const port = cluster.port('submission');
  const client = new SmtpClient({ address: sender.address, port, protocol: 'smtp', login: loginOf(sender) });
  const mail = Buffer.from(`From: ${sender.user}\r\n${SMALL_MAIL}`);
  const ways: number[] = [];
  while (!isOver()) {
    const startMs = performance.now();
    const arrived = probed.next();
    const [outcome] = await client.send({ sender: sender.user, recipients: ['bo@probe.test'] }, mail);
    if (outcome !== 'acknowledged') throw new Error(`The message is ${outcome}`);
    ways.push((await arrived) - startMs);
    // A random pause: real users have no fixed rhythm into whose gaps a backlog could fit.
    await pause(machineRandom.below(2 * PROBE_EVERY_MS));
  }
  client.close();
  return ways;
}
