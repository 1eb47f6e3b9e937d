/**
 * How long it takes after a takeover until every one of many idle mail programs is served again: those who came by a
 * front end that lives keep their connections, those whose front end died with the active copy come again where the
 * moving address leads them.
 */
import { type ChildProcess, fork } from 'node:child_process';
import { machineClock } from '../src/platform/process/machine.ts';
import { AdminClient, findCluster } from '../src/tools/shell/admin-client.ts';
import type { CrowdTask, CrowdWord } from './crowd-clients.ts';
import { DemoCluster, pause } from './demo-cluster.ts';
import { type Cell, oneDecimal, printTable, whole } from './table.ts';

const CLIENTS = new URL('./crowd-clients.ts', import.meta.url);
const USERS = 50;
/** Where the clustered mailbox server is reached in a demo, wherever it is active. */
const MOVING_ADDRESS = '127.0.0.10';
/** Front ends learn a setting within a few seconds. */
const LEARNED_MS = 4_000;
/** The last ones have just come. */
const AT_REST_MS = 1_000;
/** Nobody says anything in the very moment of the kill. */
const QUIET_MS = 300;
const LIMIT_MS = 120_000;

export async function benchCrowds(folder: string, sizes: readonly number[]): Promise<void> {
  const rows: Cell[][] = [];
  for (const frontEnds of ['hub', 'all'] as const) {
    const cluster = await DemoCluster.start(folder, USERS, frontEnds);
    try {
      await trustThisMachine(cluster);
      for (const clients of sizes) {
        const { seconds, cutOff } = await takeOver(cluster, clients, frontEnds === 'all' ? MOVING_ADDRESS : undefined);
        const way = frontEnds === 'all' ? 'the moving address' : 'a front end that lives';
        rows.push([way, whole(clients), oneDecimal(seconds), whole(cutOff)]);
      }
    } finally {
      await cluster.stop();
    }
  }
  const head = ['people come by', 'idle clients', 'all served after s', 'cut off'];
  printTable('failover: until everybody is served again', head, rows);
}

/** All of them come from one address. */
async function trustThisMachine(cluster: DemoCluster): Promise<void> {
  const parameters = { TrustedAddresses: ['127.0.0.0/8'] };
  await new AdminClient(findCluster(cluster.folder)).run({ command: 'Set-ImapSettings', parameters });
  await pause(LEARNED_MS);
}

async function takeOver(cluster: DemoCluster, clients: number, address = cluster.description.address) {
  const { activeHost } = await cluster.settled();
  const task: CrowdTask = { address, port: cluster.port('imap'), clients, users: cluster.description.users };
  const crowd = fork(CLIENTS, [JSON.stringify(task)], { stdio: ['ignore', 'inherit', 'inherit', 'ipc'] });
  try {
    await word(crowd, 'idle');
    await pause(AT_REST_MS);
    const killedMs = machineClock.monotonicMs();
    process.kill(-cluster.processGroup(activeHost), 'SIGKILL');
    await pause(QUIET_MS);
    crowd.send('ask');
    const { atMs, cutOff } = await word(crowd, 'served');
    return { seconds: (atMs - killedMs) / 1_000, cutOff };
  } finally {
    crowd.disconnect();
    await cluster.startHost(activeHost);
  }
}

function word<T extends CrowdWord['type']>(crowd: ChildProcess, type: T): Promise<Extract<CrowdWord, { type: T }>> {
  return new Promise((resolve, reject) => {
    const limit = setTimeout(() => reject(new Error(`Not all clients are ${type} after ${LIMIT_MS} ms`)), LIMIT_MS);
    crowd.on('message', (said: CrowdWord) => {
      if (said.type !== type) return;
      clearTimeout(limit);
      resolve(said as Extract<CrowdWord, { type: T }>);
    });
  });
}
