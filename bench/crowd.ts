/**
 * The time from a failover until all of many idle IMAP clients are served again. Clients of a surviving front end keep
 * their connections. Clients of the floating address lose their front end with the active copy, and log in again.
 */
import { type ChildProcess, fork } from 'node:child_process';
import { machineClock } from '../src/platform/process/machine.ts';
import { AdminClient, findCluster } from '../src/tools/shell/admin-client.ts';
import type { CrowdReport, CrowdTask } from './crowd-clients.ts';
import { DemoCluster, pause } from './demo-cluster.ts';
import { type Figures, isSelected, type PartOptions } from './part.ts';
import { type Cell, oneDecimal, printTable, whole } from './table.ts';

const CLIENTS = new URL('./crowd-clients.ts', import.meta.url);
const USERS = 50;
/** The demo's floating address. */
const FLOATING_ADDRESS = '127.0.0.10';
/** Front ends learn a setting within a few seconds. */
const LEARNED_MS = 4_000;
/** Lets the last logins finish. */
const AT_REST_MS = 1_000;
/** No client sends a command at the moment of the kill. */
const QUIET_MS = 300;
const LIMIT_MS = 120_000;

const LAYOUTS = [
  { name: 'surviving front end', frontEnds: 'hub', address: undefined },
  { name: 'floating address', frontEnds: 'all', address: FLOATING_ADDRESS },
] as const;

export const crowdNames = LAYOUTS.map(({ name }) => name);

export async function benchCrowds(options: PartOptions, sizes: readonly number[]): Promise<Figures> {
  const rows: Cell[][] = [];
  const figures: Record<string, number> = {};
  for (const { name, frontEnds, address } of LAYOUTS.filter((layout) => isSelected(layout.name, options.only))) {
    const cluster = await DemoCluster.start(options, USERS, frontEnds);
    try {
      await trustThisMachine(cluster);
      for (const clients of sizes) {
        const { seconds, cutOff } = await failOver(cluster, clients, address);
        rows.push([name, whole(clients), oneDecimal(seconds), whole(cutOff)]);
        figures[`${name}: ${whole(clients)} clients served, s`] = seconds;
      }
    } finally {
      await cluster.stop();
    }
  }
  const head = ['connected to', 'idle clients', 'all served after s', 'disconnected'];
  if (rows.length > 0) printTable('failover: until all clients are served again', head, rows);
  return figures;
}

/** Lifts the limit of connections per address, since all clients have the same one. */
async function trustThisMachine(cluster: DemoCluster): Promise<void> {
  const parameters = { TrustedAddresses: ['127.0.0.0/8'] };
  await new AdminClient(findCluster(cluster.folder)).run({ command: 'Set-ImapSettings', parameters });
  await pause(LEARNED_MS);
}

async function failOver(cluster: DemoCluster, clients: number, address = cluster.description.address) {
  const { activeHost } = await cluster.settled();
  const task: CrowdTask = { address, port: cluster.port('imap'), clients, users: cluster.description.users };
  const crowd = fork(CLIENTS, [JSON.stringify(task)], { stdio: ['ignore', 'inherit', 'inherit', 'ipc'] });
  try {
    await report(crowd, 'idle');
    await pause(AT_REST_MS);
    const killedMs = machineClock.monotonicMs();
    process.kill(-cluster.processGroup(activeHost), 'SIGKILL');
    await pause(QUIET_MS);
    crowd.send('ask');
    const { atMs, cutOff } = await report(crowd, 'served');
    return { seconds: (atMs - killedMs) / 1_000, cutOff };
  } finally {
    crowd.disconnect();
    await cluster.startHost(activeHost);
  }
}

function report<T extends CrowdReport['type']>(
  crowd: ChildProcess,
  type: T,
): Promise<Extract<CrowdReport, { type: T }>> {
  return new Promise((resolve, reject) => {
    const limit = setTimeout(() => reject(new Error(`Not all clients are ${type} after ${LIMIT_MS} ms`)), LIMIT_MS);
    crowd.on('message', (message: CrowdReport) => {
      if (message.type !== type) return;
      clearTimeout(limit);
      resolve(message as Extract<CrowdReport, { type: T }>);
    });
  });
}
