/** Real processes that stand still for seconds, as on an overbooked hypervisor (docs/operations/slow-machines.md). */
import assert from 'node:assert/strict';
import { after, test } from 'node:test';
import { setTimeout as sleep } from 'node:timers/promises';
import { Demo, otherNode } from '../support/demo.ts';
import { waitFor } from '../support/wait.ts';

/** Longer than the default limits of heartbeats, connections, reports and commits. */
const STALL_MS = 5_000;
const RUN_MS = 1_500;

const demo = await Demo.start({ witness: 'process', users: 1 });
after(() => demo.stop());
const active = await demo.waitUntilHealthy();
const passive = otherNode(active);
const others = demo.description.hosts.map(({ name }) => name).filter((name) => name !== active);

function signal(hosts: readonly string[], name: NodeJS.Signals): void {
  for (const host of hosts) process.kill(-demo.processGroup(host), name);
}

async function whileSlow(hosts: readonly string[], work: () => Promise<void>): Promise<void> {
  const state = { isOver: false };
  const stalls = (async () => {
    while (!state.isOver) {
      signal(hosts, 'SIGSTOP');
      await sleep(STALL_MS);
      signal(hosts, 'SIGCONT');
      await sleep(RUN_MS);
    }
  })();
  try {
    await work();
  } finally {
    state.isOver = true;
    await stalls;
  }
}

test('slow machines: the takeover time is too short, and the other hosts stand still: nothing advises force', async () => {
  signal(others, 'SIGSTOP');
  try {
    await assert.rejects(demo.cmdlet('Get-Mailbox'), { message: /may be slow.*-TakeoverTime(?!.*ForceQuorum)/ });
    const checks = JSON.stringify(await demo.cmdlet('Test-ReplicationHealth'));
    assert.match(checks, /may be slow/);
    assert.doesNotMatch(checks, /ForceQuorum/);
  } finally {
    signal(others, 'SIGCONT');
  }
});

test('slow machines: the takeover time allows for the stalls: commands and a move work, and no connection is dropped', async () => {
  await waitFor('the takeover time is set', () => demo.cmdlet('Set-Cluster', { TakeoverTime: '30s' }));
  const first = await demo.waitUntilHealthy();
  // Every process has the new time within a poll of the register and a pulse.
  await sleep(STALL_MS);
  const logged = [active, passive].map((host) => demo.hostLog(host).length);
  await whileSlow([otherNode(first), ...others.filter((host) => host !== passive)], async () => {
    await demo.cmdlet('New-Mailbox', { Identity: 'slow@example.test', Password: 'secret1' });
    const TargetMachine = otherNode(first);
    await demo.cmdlet('Move-ClusteredMailboxServer', { Identity: 'mbx01', TargetMachine, MoveComment: 'slow' });
    assert.equal(await demo.waitUntilHealthy(), TargetMachine);
  });
  const logs = [active, passive].map((host, at) => demo.hostLog(host).slice(logged[at]));
  assert.doesNotMatch(logs.join(''), /nothing was heard|a network is lost|has not acknowledged|hangs/);
});
