import assert from 'node:assert/strict';
import { test } from 'node:test';
import { present } from '../../base/assert.ts';
import { isProblem } from '../../base/problem.ts';
import { ManualClock } from '../../base/testing/manual-clock.ts';
import { MemoryNetwork } from '../../base/testing/memory-network.ts';
import { Watchdog } from '../../base/watchdog.ts';
import type { Channel } from '../../base/wire/network.ts';
import type { CopyRequests } from '../../cluster/copy-control.ts';
import { type ControlledCopy, type ControlledMaintenance, RemoteCopy, ServiceLink } from './copy-ipc.ts';

const maintenance = { report: () => null, compare: async () => [] } as unknown as ControlledMaintenance;

/** The parts of a copy that these stories ask. */
function copyThatNotes(commands: string[]): ControlledCopy {
  const upkeep = { facts: () => null };
  return {
    upkeep,
    view: () => ({ state: 'passive' }),
    logMarks: () => null,
    fence: async (epoch: number) => {
      commands.push(`fence ${epoch}`);
      return true;
    },
    setSuspended: async (comment: string | null) => {
      commands.push(`suspend ${comment}`);
    },
    seed: async ({ source }: { source: string }) => {
      commands.push(`seed from ${source}`);
    },
  } as unknown as ControlledCopy;
}

async function pipe(lost: string[] = [], back: string[] = [], requests = {} as CopyRequests) {
  const network = new MemoryNetwork();
  const clock = new ManualClock();
  const accepted: Channel[] = [];
  network.host('copy').listen('copy/pipe', (channel) => accepted.push(channel));
  const channel = await network.host('service').connect('copy/pipe', 1_000);
  const watchdog = new Watchdog({ clock, limitMs: () => 5_000, onDead: () => undefined });
  const remote = new RemoteCopy({ channel, clock, storageGroup: 'g', folder: '/copy', requests, watchdog });
  const link = new ServiceLink({
    channel: present(accepted[0], 'the other end'),
    clock,
    onClose: () => undefined,
    onInternalError: (_method, error) => {
      throw error;
    },
    rereadSettings: () => undefined,
    onHostsChanged: () => undefined,
    onNetworkLost: (peer, network) => lost.push(`${network} to ${peer}`),
    onNetworkBack: (peer, network) => back.push(`${network} to ${peer}`),
  });
  return { remote, link };
}

test('copy pipe: a copy that is open: does what it is told', async () => {
  const { remote, link } = await pipe();
  const commands: string[] = [];
  link.connect(copyThatNotes(commands), maintenance, () => ['hub1']);
  assert.equal(await remote.fence(3), true);
  await remote.setSuspended('new disk');
  await remote.seed({ source: 'mbx01-node1', maxBytesPerSecond: null, keepLog: false }, () => undefined);
  assert.deepEqual(commands, ['fence 3', 'suspend new disk', 'seed from mbx01-node1']);
});

test('copy pipe: a network is lost, and back: the copy hears which, also while it is opening', async () => {
  const [lost, back]: [string[], string[]] = [[], []];
  const { remote } = await pipe(lost, back);
  remote.networkLost('mbx01-node2', 'Private');
  await remote.fence(3);
  assert.deepEqual(lost, ['Private to mbx01-node2']);
  remote.networkBack('mbx01-node2', 'Private');
  await remote.fence(3);
  assert.deepEqual(back, ['Private to mbx01-node2']);
});

test('copy pipe: a copy that is still opening: no order is lost', async () => {
  const { remote, link } = await pipe();
  const commands: string[] = [];
  const suspended = remote.setSuspended(null);
  assert.equal(await remote.fence(3), false, 'it has promised nothing');
  await assert.rejects(
    remote.seed({ source: 'mbx01-node1', maxBytesPerSecond: null, keepLog: false }, () => undefined),
    (error) => isProblem(error, 'CopyStarting'),
  );
  assert.deepEqual(commands, []);
  link.connect(copyThatNotes(commands), maintenance, () => ['hub1']);
  await suspended;
  assert.deepEqual(commands, ['suspend null']);
});

test('copy pipe: a hint is published between two status reports: the service never sees a log that ends before it', async () => {
  const seen: number[] = [];
  const publishHint = async () => void seen.push(remote.view().durableLsn);
  const { remote, link } = await pipe([], [], { publishHint } as unknown as CopyRequests);
  const view = { state: 'passive', durableLsn: 0 };
  link.connect(Object.assign(copyThatNotes([]), { view: () => view }), maintenance, () => []);
  for (const lsn of [1, 1, 7]) {
    view.durableLsn = lsn;
    await link.publishHint('g', 1, { lsn, generation: 1 });
  }
  assert.deepEqual(seen, [1, 1, 7]);
});
