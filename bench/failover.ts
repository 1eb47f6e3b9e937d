/**
 * How long clients wait when the active host dies: kill -9 of its whole process group under load. Two times are taken
 * from the kill. The first ends when a new IMAP client has logged in and selected its inbox. The second ends at the
 * first LMTP success for a message that was begun after the kill, which the hub may have queued until the failover.
 *
 * The killed host is restarted, and both copies are in sync, before the next round.
 */
import { machineClock } from '../src/platform/process/machine.ts';
import { benchCrowds, crowdNames } from './crowd.ts';
import { DemoCluster, pause } from './demo-cluster.ts';
import { ImapProbe } from './imap-probe.ts';
import { Load } from './load.ts';
import { checkSelection, type Figures, isSelected, type PartOptions } from './part.ts';
import { median } from './percentiles.ts';
import { type Cell, printTable, whole } from './table.ts';

interface Round {
  readonly killedHost: string;
  readonly imapMs: number;
  readonly deliveryMs: number;
}

const USERS = 8;
const ROUNDS = 10;
const QUICK_ROUNDS = 3;
/** Low enough to leave CPU time free, so that overload does not add to the wait. */
const RATE = 200;
const CONNECTIONS = 16;
const FIRST_CLIENT = 'first client';
/** Numbers of idle IMAP clients. */
const CROWDS = [1_000, 5_000];
const QUICK_CROWDS = [200];
const ROUND_LIMIT_MS = 60_000;
/** Longer than all rounds, after which the load is stopped. */
const LOAD_LIMIT_MS = 1_800_000;
/** A random delay keeps the kill from having a fixed phase to the lease's renewals. */
const MAX_PHASE_MS = 1_000;

export async function benchFailover(options: PartOptions): Promise<Figures> {
  const { isQuick, only } = options;
  checkSelection([FIRST_CLIENT, ...crowdNames], only);
  const first = isSelected(FIRST_CLIENT, only) ? await benchFirstClient(options) : {};
  return { ...first, ...(await benchCrowds(options, isQuick ? QUICK_CROWDS : CROWDS)) };
}

async function benchFirstClient(options: PartOptions): Promise<Figures> {
  const cluster = await DemoCluster.start(options, USERS);
  const { address, ports, users } = cluster.description;
  const load = new Load({
    address,
    port: ports['lmtp'] ?? 0,
    connections: CONNECTIONS,
    messageBytes: 5_000,
    recipients: users.map((user) => user.address),
    warmUpMs: 0,
    measureMs: LOAD_LIMIT_MS,
    rate: RATE,
  });
  try {
    const rounds: Round[] = [];
    while (rounds.length < (options.isQuick ? QUICK_ROUNDS : ROUNDS)) rounds.push(await failOver(cluster, load));
    const { acknowledged, failed, firstFailure } = await load.stop();
    print(rounds);
    process.stdout.write(
      `\nload: ${whole(acknowledged)} messages acknowledged, ${failed} transactions failed (first: ${firstFailure ?? 'none'})\n`,
    );
    return {
      [`${FIRST_CLIENT}: IMAP served, p50 ms`]: median(rounds.map((round) => round.imapMs)),
      [`${FIRST_CLIENT}: LMTP success, p50 ms`]: median(rounds.map((round) => round.deliveryMs)),
    };
  } finally {
    await cluster.stop();
  }
}

async function failOver(cluster: DemoCluster, load: Load): Promise<Round> {
  const { activeHost } = await cluster.settled();
  const { address, ports, users } = cluster.description;
  await pause(Math.random() * MAX_PHASE_MS);
  const probe = new ImapProbe({
    address,
    port: ports['imap'] ?? 0,
    user: users[0]?.address ?? '',
    password: users[0]?.password ?? '',
  });
  const killedMs = machineClock.monotonicMs();
  process.kill(-cluster.processGroup(activeHost), 'SIGKILL');
  const [imapAtMs, deliveryAtMs] = await within(
    ROUND_LIMIT_MS,
    Promise.all([probe.firstServed().then(() => machineClock.monotonicMs()), load.firstSuccess(killedMs)]),
  );
  await cluster.startHost(activeHost);
  return { killedHost: activeHost, imapMs: imapAtMs - killedMs, deliveryMs: deliveryAtMs - killedMs };
}

async function within<T>(limitMs: number, work: Promise<T>): Promise<T> {
  const { promise, reject } = Promise.withResolvers<never>();
  const timer = setTimeout(() => reject(new Error(`No client was served within ${limitMs} ms of the kill`)), limitMs);
  try {
    return await Promise.race([work, promise]);
  } finally {
    clearTimeout(timer);
  }
}

function print(rounds: readonly Round[]): void {
  const rows = rounds.map(({ killedHost, imapMs, deliveryMs }, index): Cell[] => [
    String(index + 1),
    killedHost,
    whole(imapMs),
    whole(deliveryMs),
  ]);
  const imap = rounds.map((round) => round.imapMs);
  const delivery = rounds.map((round) => round.deliveryMs);
  rows.push(['p50', '', whole(median(imap)), whole(median(delivery))]);
  rows.push(['max', '', whole(Math.max(...imap)), whole(Math.max(...delivery))]);
  const what = `kill -9 of the active host under ${RATE} messages/s of 5 KB`;
  printTable(`failover: ${what}`, ['round', 'killed', 'IMAP served ms', 'LMTP success ms'], rows);
}
