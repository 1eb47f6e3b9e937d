/** Machines that are reverted to a snapshot: cases 22 to 26 of docs/internals/failover-protocol.md. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { present } from '../../src/base/assert.ts';
import { DAY_MS } from '../../src/base/units.ts';
import type { Channel } from '../../src/base/wire/network.ts';
import { UNVERIFIED_EPOCH_SKIP } from '../../src/cluster/limits.ts';
import { formatRange } from '../../src/cluster/register/format-level.ts';
import { logBounds } from '../../src/replication/maintenance/log-retention.ts';
import { emptyHello } from '../../src/replication/testing/empty-hello.ts';
import { allCheckers } from '../../src/sim/checkers/all.ts';
import { snapshotMachine, snapshotMajority } from '../../src/sim/faults/rollback-faults.ts';
import type { SimulatedHost } from '../../src/sim/host/simulated-host.ts';
import { type Stage, scenario } from '../../src/sim/scenario.ts';

const TAKEOVER_MS = 10_000;
const MERGE_MS = 30_000;
/** Longer than the hint and the databases take to catch up. */
const QUIET_MS = 5_000;
/** Long enough for a database commit to survive a loss of power. */
const CHECKPOINT_MS = 60_000;
const SHORT_LOG = { circularLogging: true, fileSizeBytes: 12_288, logBounds: { ...logBounds, keptLogFiles: 1 } };
const NO_LOG_FOR_THE_ABSENT = { ...SHORT_LOG, logBounds: { ...SHORT_LOG.logBounds, absentLogBytes: 0 } };

const uidsOf = async (stage: Stage) => (await stage.look()).messages.map(({ uid }) => uid);
const groupOf = ({ cluster }: Stage) => present(cluster.group, 'The register has the storage group');
const forksOf = (stage: Stage) => (groupOf(stage).forks ?? []).map(({ holder, evidence }) => [holder, evidence]);

/** Three messages, a snapshot, and two more messages that the hint does not cover yet. */
async function snapshotWithinHint(stage: Stage, host: SimulatedHost): Promise<() => void> {
  await stage.deliver(3);
  await stage.sleep(QUIET_MS);
  const revert = snapshotMachine(stage.cluster, host);
  const { hint } = groupOf(stage);
  await stage.deliver(2);
  assert.deepEqual(groupOf(stage).hint, hint);
  return revert;
}

/** A snapshot of `hosts` and the share after three messages, then two more. Returns what a client saw. */
async function revertMajority(stage: Stage, hosts: readonly SimulatedHost[], later = () => stage.deliver(2)) {
  await stage.deliver(3);
  await stage.sleep(QUIET_MS);
  const revert = snapshotMajority(stage.cluster, hosts);
  await later();
  await stage.sleep(QUIET_MS);
  const seen = await stage.look();
  revert();
  return seen;
}

async function revertsActive(stage: Stage): Promise<void> {
  const { active } = stage;
  const revert = await snapshotWithinHint(stage, active);
  if (stage.cluster.mode === 'async') await stage.sleep(100);
  revert();
  active.start();
  await stage.servesOn(active, TAKEOVER_MS);
  await stage.deliver();
  assert.deepEqual(await uidsOf(stage), [1, 2, 3, 4, 5, 6]);
  const { unverified, forks, lossy } = groupOf(stage);
  assert.deepEqual([unverified, forks, lossy], [undefined, undefined, undefined]);
}

/** 150 messages, after which `host` no longer has the beginning of its log. */
async function outgrowLog(stage: Stage, host: SimulatedHost): Promise<void> {
  await stage.deliver(150);
  const isTruncated = (): boolean => !stage.files(host, 'copy/log').includes('E0000000005.log');
  await stage.becomes('the beginning of the log is deleted', isTruncated, 5 * CHECKPOINT_MS);
}

async function hasMessages(stage: Stage, count: number): Promise<void> {
  for (const endMs = stage.cluster.time.nowMs + MERGE_MS; stage.cluster.time.nowMs < endMs; await stage.sleep(500)) {
    if (stage.cluster.isWell() && (await uidsOf(stage)).length >= count) break;
  }
  assert.equal((await uidsOf(stage)).length, count);
}

test('guarantee: In the sync modes, reverting one machine loses nothing while another in-sync copy responds: UIDs continue', async () => {
  for (const mode of ['sync', 'sync-strict'] as const) await scenario(revertsActive, { mode });
});

test('case 22: async, the active node is reverted: it fetches what the other copy knows to be committed', () =>
  scenario(revertsActive, { mode: 'async' }));

test('case 22: the peer is suspended and cannot lead: the reverted copy still fetches its records', () =>
  scenario(async (stage) => {
    const { active, passive } = stage;
    const revert = await snapshotWithinHint(stage, active);
    await passive.copy.setSuspended('by hand');
    revert();
    active.start();
    await stage.servesOn(active, TAKEOVER_MS);
    assert.deepEqual(await uidsOf(stage), [1, 2, 3, 4, 5]);
    await passive.copy.setSuspended(null);
  }));

test('case 22: the passive node is reverted, and the active copy is given up: the successor fetches what it lacks', () =>
  scenario(async (stage) => {
    const { active, passive } = stage;
    const revert = await snapshotWithinHint(stage, passive);
    await active.service?.giveUpLease('First Storage Group', groupOf(stage).epoch, 'by hand');
    await active.copy.stepDown(groupOf(stage).epoch, 'by hand');
    revert();
    passive.start();
    await stage.well();
    assert.deepEqual(await uidsOf(stage), [1, 2, 3, 4, 5]);
    assert.equal(groupOf(stage).unverified, undefined);
  }));

test('case 22: the active copy is reverted with its memory: a follower with more of its epoch makes it give up', () =>
  scenario(async (stage) => {
    const { active, passive } = stage;
    const { epochSeen: epoch, endLsn } = present(active.view, 'The copy runs');
    const channel = { remoteHost: passive.name, close: () => undefined } as unknown as Channel;
    active.copy.accept(channel, {
      ...emptyHello(epoch),
      formats: formatRange,
      ends: [{ epoch, lastLsn: endLsn + 100 }],
    });
    await stage.servesOn(passive, TAKEOVER_MS);
  }));

test('case 23: a power cut, and one node stays off: the other serves unverified, skips ahead once, and is settled later', () =>
  scenario(async (stage) => {
    const { active, passive } = stage;
    await stage.deliver();
    const { epoch } = groupOf(stage);
    for (const host of [active, passive]) host.losePower();
    active.start();
    await stage.servesOn(active, TAKEOVER_MS);
    await stage.deliver();
    assert.deepEqual(groupOf(stage).unverified?.absent, [passive.name]);
    assert.equal(groupOf(stage).epoch, epoch + UNVERIFIED_EPOCH_SKIP + 1);
    active.kill();
    active.start();
    await stage.servesOn(active, TAKEOVER_MS);
    await stage.deliver();
    assert.deepEqual(await uidsOf(stage), [1, 1_000_002, 1_000_003]);
    passive.start();
    await stage.inSync([active, passive], TAKEOVER_MS);
    const { unverified, forks, lossy } = groupOf(stage);
    assert.deepEqual([unverified, forks, lossy], [undefined, undefined, undefined]);
  }));

test('case 23: a power cut, and both nodes return a moment apart: nothing is skipped', () =>
  scenario(async (stage) => {
    const { active, passive } = stage;
    await stage.deliver();
    for (const host of [active, passive]) host.losePower();
    active.start();
    await stage.sleep(1_000);
    passive.start();
    await stage.deliver();
    assert.deepEqual(await uidsOf(stage), [1, 2]);
  }));

test('case 24: the passive node is reverted while the active one dies: no UID is reused, and the mail is merged back', () =>
  scenario(async (stage) => {
    const { active, passive } = stage;
    const revert = await snapshotWithinHint(stage, passive);
    const before = await stage.look();
    active.losePower();
    revert();
    passive.start();
    await stage.deliver();
    assert.deepEqual(await uidsOf(stage), [1, 2, 3, 1_000_004]);
    active.start();
    await hasMessages(stage, 6);
    assert.equal((await stage.look()).uidValidity, before.uidValidity);
  }));

test('case 24: the dead node returns after the log was dropped: mail of its last second is still merged back', () =>
  scenario(async (stage) => {
    const { active, passive } = stage;
    const revert = await snapshotWithinHint(stage, passive);
    active.losePower();
    revert();
    passive.start();
    await outgrowLog(stage, passive);
    active.start();
    await hasMessages(stage, 155);
  }, NO_LOG_FOR_THE_ABSENT));

test('case 25: the passive node and the witness are reverted and start first: the fork is recorded and merged', () =>
  scenario(async (stage) => {
    const { active, passive } = stage;
    const before = await revertMajority(stage, [passive]);
    passive.start();
    await stage.deliver();
    assert.deepEqual(await uidsOf(stage), [1, 2, 3, 1_000_004]);
    active.start();
    await hasMessages(stage, 6);
    assert.deepEqual(forksOf(stage), [[active.name, 'copy']]);
    assert.equal((await stage.look()).uidValidity, before.uidValidity);
    await stage.becomes('it is settled', () => groupOf(stage).unverified === undefined, TAKEOVER_MS);
  }));

test('case 25: the snapshot is from the absence of a copy, which returns with a longer log: the start is unverified', () =>
  scenario(async (stage) => {
    const { active, passive, cluster } = stage;
    passive.kill();
    await stage.deliver(3);
    await stage.sleep(QUIET_MS);
    const revert = snapshotMajority(cluster, [active]);
    passive.start();
    await stage.well();
    await stage.deliver(2);
    revert();
    active.start();
    // The reverted majority decides first, so the register goes back. The copy still waits for its peer (C19).
    await stage.sleep(2_800);
    passive.start();
    await stage.servesOn(active, TAKEOVER_MS);
    assert.ok(groupOf(stage).epoch > UNVERIFIED_EPOCH_SKIP, 'it skips ahead');
  }));

test('case 25: the abandoned history had skipped ahead too: its UIDs are reused until the fork changes the UIDVALIDITY', () =>
  scenario(async (stage) => {
    const { active, passive } = stage;
    const before = await revertMajority(stage, [active], async () => {
      for (const host of [active, passive]) host.losePower();
      active.start();
      await stage.deliver(2);
      passive.start();
      await stage.inSync([active, passive], TAKEOVER_MS);
    });
    active.start();
    await stage.deliver();
    assert.equal((await uidsOf(stage))[3], before.messages[3]?.uid);
    passive.start();
    await hasMessages(stage, 6);
    assert.deepEqual(forksOf(stage), [[passive.name, 'copy']]);
    assert((await stage.look()).uidValidity > before.uidValidity);
  }));

test('case 25: the reverted node has an old clock, and dies before the other returns: its decisions are lost, but no mail', () =>
  scenario(async (stage) => {
    const { active, passive, cluster } = stage;
    const before = await revertMajority(stage, [active], async () => {
      await stage.sleep(CHECKPOINT_MS * 3);
      for (const host of [active, passive]) host.losePower();
      active.start();
      await stage.deliver(2);
      passive.start();
      await stage.inSync([active, passive], TAKEOVER_MS);
    });
    active.clock.jumpWall(-DAY_MS);
    active.start();
    await stage.deliver();
    active.losePower();
    // Only the share responds for the new branch, and the returning vote has the higher ballot (V3).
    cluster.registerWentBack(() => allCheckers(cluster), true);
    cluster.revertedCopies.add(passive.name);
    passive.start();
    await stage.servesOn(passive, 2 * TAKEOVER_MS);
    assert.deepEqual(
      await uidsOf(stage),
      before.messages.map(({ uid }) => uid),
    );
    await stage.deliver();
    active.start();
    await hasMessages(stage, 7);
    assert.deepEqual(forksOf(stage), [[active.name, 'copy']]);
  }));

test('case 25: an epoch is granted twice, and the other copy knows of no commit in it: it is still a fork', () =>
  scenario(async (stage) => {
    const { active, passive, cluster } = stage;
    for (const host of [active, passive]) host.losePower();
    active.start();
    await stage.deliver();
    await stage.sleep(QUIET_MS);
    const revert = snapshotMajority(cluster, [active]);
    active.losePower();
    active.start();
    await stage.deliver(2);
    const before = await stage.look();
    passive.start();
    await stage.inSync([active, passive], TAKEOVER_MS);
    // The passive copy loses power before it has saved its commit marker.
    revert();
    active.start();
    // This makes the reverted log the longer one. Otherwise the active copy would step down when the other returns.
    await stage.deliver(60);
    passive.start();
    await hasMessages(stage, 63);
    assert.deepEqual(forksOf(stage), [[passive.name, 'copy']]);
    assert((await stage.look()).uidValidity > before.uidValidity);
  }));

test('case 25: the log no longer reaches back to the fork: its mail is merged from the database, and the packs are kept', () =>
  scenario(async (stage) => {
    const { active, passive } = stage;
    await revertMajority(stage, [passive], () => outgrowLog(stage, active));
    passive.start();
    await stage.deliver();
    active.start();
    await hasMessages(stage, 154);
    assert.deepEqual(forksOf(stage), [[active.name, 'copy']]);
    const [folder] = stage.files(active, 'copy/quarantine');
    const kept = stage.files(active, `copy/quarantine/${folder}`);
    assert(kept.includes('mail-00000001.bin') && kept.includes('packs'), kept.join());
  }, SHORT_LOG));

test('case 25: the snapshot is taken while a large message arrives: its earlier pieces are quarantined too', () =>
  scenario(
    async (stage) => {
      const { active, passive, cluster } = stage;
      const { generation } = present(passive.view, 'The copy runs');
      const delivered = cluster.client.deliver(60_000);
      while ((passive.view?.generation ?? 0) < generation + 2) await stage.sleep(1);
      const revert = snapshotMajority(cluster, [passive]);
      await delivered;
      await stage.sleep(QUIET_MS);
      revert();
      passive.start();
      await stage.servesOn(passive, TAKEOVER_MS);
      assert.deepEqual(await uidsOf(stage), []);
      active.start();
      await hasMessages(stage, 1);
    },
    { fileSizeBytes: 12_288 },
  ));

test('case 25: async, where every failover records a loss: the fork is still recorded and merged', () =>
  scenario(
    async (stage) => {
      const { active, passive } = stage;
      const before = await revertMajority(stage, [passive], async () => {
        await stage.deliver(2);
        await stage.sleep(CHECKPOINT_MS);
      });
      passive.start();
      await stage.deliver();
      active.start();
      await hasMessages(stage, 6);
      assert.deepEqual(forksOf(stage), [[active.name, 'copy']]);
      assert.equal((await stage.look()).uidValidity, before.uidValidity);
    },
    { mode: 'async' },
  ));

const WITH_STANDBY = {
  nodes: ['node1', 'node2', 'node3'],
  traits: { node3: { standby: { replayLagMs: 0, truncationLagMs: 0 } } },
};

/** The two in-sync copies are reverted and reuse UID 4. Then the standby copy returns. */
async function revertBothInSync(stage: Stage, later?: () => Promise<void>) {
  const { cluster } = stage;
  const [third, ...inSync] = cluster.hosts.toReversed() as [SimulatedHost, ...SimulatedHost[]];
  const before = await revertMajority(stage, inSync, later);
  cluster.isLossAccepted = true;
  cluster.registerWentBack(() => []);
  for (const host of inSync) host.start();
  await stage.deliver();
  assert.deepEqual(await uidsOf(stage), [1, 2, 3, 4]);
  third.start();
  return { third, before };
}

test('case 26: both in-sync copies are reverted and reuse UIDs, a third copy proves it: the folder gets a new UIDVALIDITY', () =>
  scenario(async (stage) => {
    const { third, before } = await revertBothInSync(stage);
    await hasMessages(stage, 6);
    assert.deepEqual(forksOf(stage), [[third.name, 'copy']]);
    assert((await stage.look()).uidValidity > before.uidValidity);
  }, WITH_STANDBY));

test('case 26: the point of the fork is not known: the UIDVALIDITY changes at once, and the mail waits for an order', () =>
  scenario(
    async (stage) => {
      const { third, before } = await revertBothInSync(stage, () => outgrowLog(stage, stage.cluster.host('node3')));
      await stage.becomes('its mail is set aside', () => third.copy.quarantine.facts.aside === 153, MERGE_MS);
      const after = await stage.look();
      assert.deepEqual([after.messages.length, after.uidValidity > before.uidValidity], [4, true]);
      await third.copy.quarantine.returnAll();
      await hasMessages(stage, 154);
    },
    { ...WITH_STANDBY, ...SHORT_LOG },
  ));
