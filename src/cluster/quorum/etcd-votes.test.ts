/** etcd goes back or is emptied, and is restored from what hosts have kept. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { silentLogger } from '../../base/logger.ts';
import { SeededRandom } from '../../base/random.ts';
import { OWNER } from '../etcd/register-keys.ts';
import { formCluster, next, renewLease, startNode } from '../register/failover/changes.ts';
import { formatRange } from '../register/format-level.ts';
import type { Decide } from '../register/register.ts';
import type { RegisterDocument } from '../register/register-document.ts';
import { HostClock, ManualClock } from '../testing/manual-clock.ts';
import { MemoryEtcd } from '../testing/memory-etcd.ts';
import { MemoryEtcdClient } from '../testing/memory-etcd-client.ts';
import { NO_BALLOT } from '../votes/acceptor.ts';
import { AcceptorSet } from './acceptor-set.ts';

const place = { kind: 'etcd', name: 'etcd', etcd: { endpoints: ['http://e:1'], prefix: '/' }, since: 1 } as const;
const anyChange: Decide = (document) => document && next(document);

async function formed() {
  const world = new ManualClock();
  const random = new SeededRandom(1);
  const etcd = new MemoryEtcd(world, random);
  const open = (proposer: string) => {
    const clock = new HostClock(world);
    const memory = {
      document: undefined as RegisterDocument | undefined,
      async keep(document: RegisterDocument) {
        if (document.version >= (this.document?.version ?? 0)) this.document = document;
      },
    };
    const set = new AcceptorSet({
      clusterId: 'c',
      proposer,
      clock,
      random,
      logger: silentLogger,
      first: { incarnation: 1, places: [place] },
      openVote: () => assert.fail('no node votes'),
      etcd: { connect: () => new MemoryEtcdClient(etcd, clock), memory, nodeVotes: () => [] },
    });
    return {
      clock,
      memory,
      change: (decide: Decide, isRenewal = false) => world.until(set.change(decide, { timeoutMs: 1_000, isRenewal })),
      check: () => world.until(Promise.all(set.acceptors.map((acceptor) => acceptor.peek()))),
      restore: (kept: RegisterDocument | undefined) => world.until(set.restoreEtcd(kept)),
      admit: () => world.until(Promise.all(set.acceptors.map((each) => each.initialise(NO_BALLOT, undefined)))),
    };
  };
  const [a, b] = [open('A'), open('B')];
  await a.admit();
  await a.change(formCluster('c'));
  await a.change((document) => document && startNode(document, 'A', { ...formatRange, software: 'any' }));
  await b.change(() => undefined);
  return { world, etcd, a, b };
}

function renewal(lease: number): Decide {
  return (document) => document && renewLease(document, { host: 'A', incarnation: 1, lease });
}

test('etcd: its files are put back, and only renewals are lost: every host says so, and the restore mends it', async () => {
  const { etcd, a, b } = await formed();
  const snapshot = etcd.snapshot();
  for (const lease of [1, 2, 3]) await a.change(renewal(lease), true);
  etcd.putFilesBack(snapshot);
  assert.match(JSON.stringify(await a.change(renewal(4), true)), /gone back.*Restore-ClusterVote/);
  await assert.rejects(b.check(), { code: 'EtcdWentBack' });
  await b.restore(a.memory.document);
  assert.equal((await a.change(renewal(5), true)).kind, 'changed');
});

test('etcd: somebody deletes the key that every transaction compares: its vote counts as lost, and can be restored', async () => {
  const { etcd, a } = await formed();
  etcd.apply({ expected: [], writes: [[OWNER, undefined]], reads: [], otherwise: [] });
  await assert.rejects(a.check(), { code: 'EtcdWentBack' });
  await a.restore(a.memory.document);
  assert.equal((await a.change(anyChange)).kind, 'changed');
});

test('etcd: it was only away, and a host decides something before the restore arrives: the restore is refused', async () => {
  const { a, b } = await formed();
  const kept = b.memory.document;
  await a.change(anyChange);
  await assert.rejects(b.restore(kept), { code: 'VoteCounts' });
});

test('etcd: two hosts restore it, and it is used in between: the second restore is refused', async () => {
  const { etcd, a, b } = await formed();
  etcd.empty();
  await a.restore(a.memory.document);
  await a.change(anyChange);
  const kept = a.memory.document;
  await a.change(anyChange);
  await assert.rejects(b.restore(kept), { code: 'VotesChanged' });
});

test('etcd: the write of a restore arrives after etcd was emptied again: the outdated register does not return', async (t) => {
  const { etcd, a } = await formed();
  etcd.empty();
  const { mock } = t.mock.method(etcd, 'apply');
  await a.restore(a.memory.document);
  const late = mock.calls.map((call) => call.arguments[0]).find(({ writes }) => writes.some(([key]) => key === OWNER));
  await a.change(anyChange);
  etcd.empty();
  etcd.apply(late ?? assert.fail());
  assert.equal(etcd.keys.size, 0);
  await a.restore(a.memory.document);
  assert.equal((await a.change(anyChange)).kind, 'changed');
});

test('etcd: it is restored without a host that knew later versions, and that host returns: the register goes on', async () => {
  const { etcd, a, b } = await formed();
  for (let count = 0; count < 5; count++) await a.change(anyChange);
  etcd.empty();
  await b.restore(b.memory.document);
  assert.equal((await a.change(anyChange)).kind, 'changed');
  assert.equal((await b.change(anyChange)).kind, 'changed');
});

test('etcd: it is restored from a snapshot while a machine is suspended: that host checks it before it decides', async () => {
  const { world, etcd, a, b } = await formed();
  const snapshot = etcd.snapshot();
  b.clock.freeze();
  await a.change(anyChange);
  etcd.restore(snapshot);
  await world.run(60_000);
  b.clock.wake('suspended machine');
  assert.match(JSON.stringify(await b.change(anyChange)), /unavailable.*restored from a snapshot/);
});
