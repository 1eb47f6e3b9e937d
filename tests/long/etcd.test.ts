/**
 * The register in three real members of etcd, under load and with the ledger: it moves there, members and nodes are
 * killed, stopped and cut off, etcd fills up and is restored from a snapshot, and the register moves back.
 */
import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'node:test';
import { parametersOf } from '../../src/admin/cluster/etcd.ts';
import { HANG_LIMIT_MS } from '../../src/base/testing/hang-limit.ts';
import { EtcdVote } from '../../src/cluster/etcd/etcd-vote.ts';
import { NO_BALLOT } from '../../src/cluster/votes/acceptor.ts';
import { EtcdGateway } from '../../src/integrations/etcd/etcd-gateway.ts';
import { Demo, otherNode, STORAGE_GROUP } from '../support/demo.ts';
import { EtcdCluster, withoutEtcd } from '../support/etcd.ts';
import { Load } from '../support/load.ts';
import { SEED } from '../support/seed.ts';
import { waitFor } from '../support/wait.ts';

const QUOTA_BYTES = 32 * 1024 * 1024;

interface World {
  readonly demo: Demo;
  readonly etcd: EtcdCluster;
  readonly load: Load;
}

/** Longer than any lease: so what is seen was served after the fault, and not on the strength of the time before. */
async function untilServed({ load }: World): Promise<void> {
  const fromMs = performance.now() + 2_000;
  await load.session.waitUntilServed(fromMs);
  await load.progress(3);
}

function untilEtcdCheck(world: World, words: RegExp | null): Promise<unknown> {
  return untilCheck(world, /^EtcdQuorum$/, words);
}

function untilCheck({ demo }: World, check: RegExp, words: RegExp | null, server?: string): Promise<unknown> {
  return waitFor(`${check} says ${words}`, async () => {
    const rows = (await demo.cmdlet('Test-ReplicationHealth')).filter((row) => check.test(String(row['Check'])));
    const error = rows.find((row) => server === undefined || row['Server'] === server)?.['Error'];
    if (words === null ? error === null : words.test(String(error))) return true;
    throw new Error(String(error));
  });
}

async function kinds(demo: Demo): Promise<unknown[]> {
  return (await demo.cmdlet('Get-ClusterQuorum')).map((row) => row['Kind']);
}

const stories: Record<string, (world: World) => Promise<void>> = {
  'a wrong certificate, or another cluster under the prefix: refused, and the votes stay': async ({ demo, etcd }) => {
    const stranger = await etcd.makeCertificate('stranger', '/O=Stranger', false);
    await assert.rejects(
      demo.cmdlet('Set-ClusterQuorum', parametersOf({ ...etcd.settings, ...stranger })),
      /cannot use it.*certificate/,
    );
    const theirs = { ...etcd.settings, prefix: '/theirs/' };
    const gateway = new EtcdGateway(theirs);
    const vote = new EtcdVote({ kind: 'etcd', name: 'etcd', etcd: theirs, since: 1 }, gateway, { document: undefined });
    const identity = { clusterId: 'theirs', incarnation: 1 };
    await waitFor('their vote', () =>
      vote.ask({ kind: 'initialise', identity, promised: NO_BALLOT, accepted: undefined }),
    );
    gateway.close();
    await assert.rejects(demo.cmdlet('Set-ClusterQuorum', parametersOf(theirs)), /\/theirs\/ holds another cluster/);
    assert.deepEqual(await kinds(demo), ['Node', 'Node', 'FileShareWitness']);
  },

  'it moves there, and nobody takes over': async (world) => {
    const { demo, etcd } = world;
    const before = await demo.cmdlet('Get-FailoverHistory');
    await demo.cmdlet(
      'Set-ClusterQuorum',
      parametersOf({ ...etcd.settings, endpoints: etcd.settings.endpoints.slice(0, 1) }),
    );
    assert.deepEqual(await kinds(demo), ['Etcd']);
    demo.takeWitnessAway();
    await demo.cmdlet('Set-ClusterQuorum', parametersOf(etcd.settings));
    const [vote] = await demo.cmdlet('Get-ClusterQuorum');
    assert.equal(vote?.['Path'], `${etcd.settings.endpoints.join(',')} /holdfast/`);
    await assert.rejects(demo.cmdlet('Set-ClusterQuorum', parametersOf(etcd.settings)), /it is the current set/);
    await untilServed(world);
    assert.deepEqual(await demo.cmdlet('Get-FailoverHistory'), before);
  },

  'its leader is killed, stopped and cut off in turn: mail is served without it': async (world) => {
    const { etcd } = world;
    const killed = await etcd.leader();
    await killed.kill();
    await untilServed(world);
    await killed.start();
    await etcd.untilHealthy();
    const stopped = await etcd.leader();
    stopped.stop();
    await untilServed(world);
    stopped.continue();
    await etcd.untilHealthy();
    etcd.cut(await etcd.leader());
    await untilServed(world);
    etcd.heal();
    await etcd.untilHealthy();
  },

  'the active node is killed, stopped and cut off from etcd in turn: the other one serves': async (world) => {
    const { demo, etcd } = world;
    const takenOver = async (fault: (host: string) => unknown, mend: (host: string) => unknown): Promise<void> => {
      const active = await demo.waitUntilHealthy();
      await fault(active);
      await waitFor('a takeover', async () => (await demo.activeNode()) === otherNode(active) || undefined);
      await untilServed(world);
      await mend(active);
    };
    await takenOver(
      (host) => demo.kill(host),
      (host) => demo.startHost(host),
    );
    await takenOver(
      (host) => process.kill(-demo.processGroup(host), 'SIGSTOP'),
      (host) => process.kill(-demo.processGroup(host), 'SIGCONT'),
    );
    await takenOver(
      (host) => etcd.cut(demo.processGroup(host)),
      async (host) => {
        await untilCheck(world, /^Etcd(Access|Quorum)$/, /Cannot use etcd/, host);
        etcd.heal();
      },
    );
  },

  'it has no majority: status names it, and mail is served when it is back': async (world) => {
    const dead = world.etcd.members.slice(1);
    for (const member of dead) await member.kill();
    await untilEtcdCheck(world, /etcd/);
    await assert.rejects(world.demo.cmdlet('Get-StorageGroup'), /Bring etcd back/);
    await Promise.all(dead.map((member) => member.start()));
    await untilEtcdCheck(world, null);
    await untilServed(world);
  },

  'it is full: status says so, and mail is served when there is room': async (world) => {
    const { etcd } = world;
    const other = new EtcdGateway({ ...etcd.settings, prefix: '/other/' });
    const nothing = { expected: [], writes: [], reads: [], otherwise: [] };
    await waitFor('etcd is full', () =>
      other.transact({ ...nothing, writes: [['large', 'x'.repeat(1_000_000)]] }, HANG_LIMIT_MS).then(
        () => undefined,
        (error: Error) => /quota/.test(error.message) || undefined,
      ),
    );
    await untilEtcdCheck(world, /quota/);
    const { revision } = await other.transact(nothing, HANG_LIMIT_MS);
    other.close();
    await etcd.control(['compact', '--physical', String(revision)]);
    for (const member of etcd.members) await etcd.control(['defrag'], member);
    await etcd.control(['alarm', 'disarm']);
    await untilEtcdCheck(world, null);
    await untilServed(world);
  },

  'it is restored to a time when a copy that has fallen behind was in sync: that copy does not lead': async (world) => {
    const { demo, etcd, load } = world;
    const ahead = await demo.waitUntilHealthy();
    const behind = otherNode(ahead);
    const snapshot = await etcd.snapshot();
    await demo.kill(behind);
    await untilServed(world);
    await load.hold();
    // Nobody is left who has seen a later version.
    await demo.kill(ahead, 'hub1');
    await etcd.restore(snapshot);
    await demo.startHost(behind);
    await untilEtcdCheck(world, /restored from a snapshot.*Restore-ClusterVote etcd/);
    await demo.startHost('hub1');
    await assert.rejects(
      demo.cmdlet('Restore-ClusterVote', { Identity: 'etcd' }),
      new RegExp(`${ahead} may know a later decision`),
    );
    await demo.startHost(ahead);
    await demo.cmdlet('Restore-ClusterVote', { Identity: 'etcd' });
    assert.equal(await demo.waitUntilHealthy(), ahead);
    load.resume();
    await untilServed(world);
  },

  'its keys are deleted: the nodes write the register again': async (world) => {
    await world.etcd.control(['del', '--prefix', '/holdfast/']);
    await untilEtcdCheck(world, /holds no state/);
    await world.demo.cmdlet('Restore-ClusterVote', { Identity: 'etcd' });
    await untilServed(world);
  },

  'a node comes and goes, and the votes stay': async ({ demo }) => {
    const third = 'mbx01-node3';
    await demo.cmdlet('Add-ClusterNode', await demo.addHost(third));
    await demo.cmdlet('Enable-StorageGroupCopy', { Identity: STORAGE_GROUP, StandbyMachine: third });
    await demo.waitUntilHealthy(3);
    await demo.kill(third);
    await demo.cmdlet('Remove-ClusterNode', { Identity: third });
    assert.deepEqual(await kinds(demo), ['Etcd']);
  },

  'the register moves back while a front end is down, and etcd is switched off: all go on without it': async (
    world,
  ) => {
    const { demo, etcd, load } = world;
    const active = await demo.waitUntilHealthy();
    await load.hold();
    await demo.kill('hub1');
    demo.putWitnessBack();
    await demo.cmdlet('Set-ClusterQuorum', { WitnessShare: join(demo.folder, 'witness') });
    await etcd.killAll();
    await demo.startHost('hub1');
    load.resume();
    await demo.kill(active);
    await untilServed(world);
    await waitFor(
      'the front end knows the votes',
      async () =>
        readFileSync(join(demo.hostFolder('hub1'), 'votes.json'), 'utf8').includes('"places":[{"kind":"host"') ||
        undefined,
    );
    await demo.startHost(active);
    await demo.waitUntilHealthy();
  },

  'at the end nothing that was acknowledged is missing': async ({ load }) => {
    const verdict = await load.assertNothingLost();
    assert.ok(verdict.acknowledged > 0);
  },
};

test('etcd: three real members under load', { skip: withoutEtcd }, async (t) => {
  const words = [`--quota-backend-bytes=${QUOTA_BYTES}`];
  const etcd = await EtcdCluster.start(t, { members: 3, hasCertificates: true, isBehindProxies: true, words });
  const demo = await Demo.start({ users: 4 });
  const load = new Load(demo, SEED);
  t.after(() => load.end());
  t.after(() => demo.stop());
  await demo.waitUntilHealthy();
  load.start();
  // Each builds on the one before.
  for (const [name, story] of Object.entries(stories)) {
    const startMs = performance.now();
    await story({ demo, etcd, load }).catch((cause: unknown) => {
      throw new Error(`seed ${SEED}: ${name}: ${String(cause)}`, { cause });
    });
    const seconds = (ms: number): string => `${(ms / 1000).toFixed(1)} s`;
    const gapMs = load.session.longestGap(startMs, performance.now());
    console.log(`# ${name} (${seconds(performance.now() - startMs)}, longest pause ${seconds(gapMs)})`);
  }
});
