/** Standby copies (SCR) and the log: when each of them replays and removes it, and how much their source keeps. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { closedGeneration } from '../../src/log/log-file.ts';
import { replicationLimits } from '../../src/replication/limits.ts';
import type { SimulatedHost } from '../../src/sim/host/simulated-host.ts';
import { LOG_FOLDER } from '../../src/sim/machine/read-log.ts';
import { type Stage, scenario } from '../../src/sim/scenario.ts';

const logBounds = { keptLogFiles: 2, absentLogBytes: 100_000, marginBytes: 0 };
const SMALL_LOG = { circularLogging: true, fileSizeBytes: 8_192, logBounds, nodes: ['node1', 'node2', 'node3'] };
/** Files go when the database has been carried over, which readers disturb now and then. */
const TRUNCATED_MS = 100_000;

function late(replayLagMs: number, truncationLagMs = 0) {
  return { standby: { replayLagMs, truncationLagMs } };
}

async function fillLog(stage: Stage, files: number): Promise<void> {
  const generation = (): number => stage.active.view?.generation ?? 0;
  for (const wanted = generation() + files; generation() < wanted;) await stage.deliver();
}

function closedFiles({ disk }: SimulatedHost): readonly string[] {
  return disk.list(LOG_FOLDER).filter((name) => closedGeneration(name) !== undefined);
}

function keptBytes(host: SimulatedHost): number {
  return closedFiles(host).reduce((sum, name) => sum + (host.disk.size(`${LOG_FOLDER}/${name}`) ?? 0), 0);
}

function hasFirstFile(host: SimulatedHost): boolean {
  return closedFiles(host).some((name) => closedGeneration(name) === 1);
}

/**
 * In async the database waits for a copy that is away, for ten log files each time, so it moves only while mail comes.
 * On a small disk each of its commits is carried over, which spares the story hundreds of files.
 */
async function mailUntilTruncated(stage: Stage): Promise<void> {
  const { active } = stage;
  active.disk.sizeBytes = replicationLimits.roomyBytes;
  for (let round = 0; round < 20 && keptBytes(active) > logBounds.absentLogBytes; round++) {
    await fillLog(stage, replicationLimits.lostLogResilienceDepth + 1);
    await stage.sleep(2_000);
  }
}

function wasSeeded({ cluster }: Stage): boolean {
  return cluster.story.lines.some((line) => line.includes('this copy was reseeded'));
}

test('standby: three of one source, each with its lag: all have the log at once and replay it in their time; the latest leads, the others follow', async () => {
  const traits = { node2: late(0), node3: late(30_000), node4: late(3_600_000) };
  await scenario(
    async (stage) => {
      const { active, cluster } = stage;
      const [prompt, later, latest] = [cluster.host('node2'), cluster.host('node3'), cluster.host('node4')];
      await stage.deliver(3);
      const { durableLsn } = active;
      const hasReplayed = ({ database }: SimulatedHost): boolean => (database?.appliedLsn ?? 0) >= durableLsn;
      await fillLog(stage, 15);
      for (const host of [prompt, later, latest]) await stage.catchesUp(host, 1_000);
      await stage.stays('the second one waits', () => !hasReplayed(later), 25_000);
      assert.ok(hasReplayed(prompt));
      await stage.becomes('the second one replays', () => hasReplayed(later), 20_000);
      await stage.becomes('the source keeps nothing for a lag', () => !hasFirstFile(active), TRUNCATED_MS);
      assert.ok(!hasReplayed(latest));
      const { length } = (await stage.look()).messages;
      active.losePower();
      await stage.stays('none leads by itself', () => cluster.serving === undefined, 10_000);
      await stage.activate(latest);
      await stage.servesOn(latest, 2_000);
      await stage.deliver();
      assert.equal((await stage.look()).messages.length, length + 1);
      for (const host of [prompt, later]) await stage.catchesUp(host, 10_000);
      assert.ok(cluster.isStandby(prompt) && cluster.isStandby(later) && !wasSeeded(stage));
    },
    { ...SMALL_LOG, nodes: ['node1', ...Object.keys(traits)], traits },
  );
});

test('standby: a lag of truncation: it keeps log files for so long after their replay, and then they go', async () => {
  await scenario(
    async (stage) => {
      const [other, keeper] = [stage.cluster.host('node2'), stage.cluster.host('node3')];
      await fillLog(stage, 15);
      await stage.stays('it keeps them', () => hasFirstFile(keeper), 135_000);
      assert.ok(!hasFirstFile(other), 'one without that lag has removed them');
      await stage.becomes('they go', () => !hasFirstFile(keeper), TRUNCATED_MS);
    },
    { ...SMALL_LOG, traits: { node2: late(20_000), node3: late(20_000, 120_000) } },
  );
});

for (const mode of ['sync', 'async'] as const) {
  for (const how of ['away', 'suspended']) {
    test(`standby: ${mode}, it is ${how}: the others keep log for it up to the bound and no more, and then it is reseeded`, async () => {
      await scenario(
        async (stage) => {
          const { active, passive, cluster } = stage;
          const standby = cluster.host('node3');
          if (how === 'away') standby.losePower();
          else await stage.suspend(standby);
          await fillLog(stage, 40);
          const isBound = (host: SimulatedHost): boolean => keptBytes(host) <= logBounds.absentLogBytes;
          if (mode === 'async') await mailUntilTruncated(stage);
          await stage.becomes('the bound holds', () => [active, passive].every(isBound), TRUNCATED_MS);
          assert.ok(keptBytes(active) > logBounds.absentLogBytes / 2, 'what the bound allows is kept');
          if (how === 'away') standby.start();
          else await stage.resume(standby);
          await stage.catchesUp(standby, 30_000);
          await stage.well();
          assert.ok(wasSeeded(stage) && cluster.isStandby(standby));
        },
        { ...SMALL_LOG, mode, traits: { node3: late(60_000) } },
      );
    });
  }
}

const YEAR_MS = 365 * 24 * 3_600_000;

for (const [wrong, jumpMs] of [
  ['node3', 5 * YEAR_MS],
  ['node3', -YEAR_MS],
  ['node1', YEAR_MS],
  ['node1', -YEAR_MS],
] as const) {
  test(`N18: the clock of ${wrong} is off by ${jumpMs / YEAR_MS} years: the standby copy on node3 keeps its lag, also across a restart`, async () => {
    await scenario(
      async (stage) => {
        const standby = stage.cluster.host('node3');
        stage.cluster.host(wrong).clock.jumpWall(jumpMs);
        await stage.deliver();
        const { durableLsn } = stage.active;
        const isReplayed = (): boolean => (standby.database?.appliedLsn ?? 0) >= durableLsn;
        await fillLog(stage, 2);
        await stage.stays('it is not replayed', () => !isReplayed(), 25_000);
        standby.kill();
        standby.start();
        await stage.stays('it is not replayed', () => !isReplayed(), 12_000);
        await stage.becomes('it is replayed', isReplayed, 18_000);
      },
      { ...SMALL_LOG, traits: { node3: late(40_000) } },
    );
  });
}
