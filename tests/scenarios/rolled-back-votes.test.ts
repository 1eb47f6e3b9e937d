/** Case 13 of docs/internals/failover-protocol.md: votes are reverted to a snapshot, and the product is not told. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { SeededRandom } from '../../src/base/random.ts';
import { parseRegisterValue } from '../../src/cluster/register/register-value.ts';
import { snapshotVote } from '../../src/sim/faults/vote-faults.ts';
import {
  forkRegister,
  rollBackBesideStaleVote,
  rollBackToEarlierSet,
  storedVote,
} from '../../src/sim/faults/vote-rollbacks.ts';
import { type Stage, scenario } from '../../src/sim/scenario.ts';

function absentVotes({ cluster }: Stage): readonly string[] {
  return parseRegisterValue(storedVote(cluster, cluster.share)?.accepted?.value ?? '').absent ?? [];
}

function timesLogged({ cluster }: Stage, text: string): number {
  return cluster.story.lines.filter((line) => line.includes(text)).length;
}

for (const who of ['witness', 'passive', 'active'] as const) {
  test(`case 13: the ${who} vote is reverted with its memory: it heals, and the next fault is survived`, async () => {
    await scenario(async (stage) => {
      const { active, passive, cluster } = stage;
      const putBack = snapshotVote(cluster, who === 'witness' ? cluster.share : stage[who].name);
      await stage.sleep(2_000);
      putBack();
      await stage.stays('all is well', () => cluster.isWell(), 1_000);
      assert(timesLogged(stage, 'a vote was rolled back') > 0);
      const [dying, left] = who === 'active' ? [passive, active] : [active, passive];
      dying.losePower();
      await stage.servesOn(left, 2_500);
      await stage.deliver();
      assert.deepEqual(absentVotes(stage), [], 'the votes were compared before the fault');
    });
  });
}

test('case 13: a reverted witness and a node that missed decisions are the fastest majority: nothing is lost', async () => {
  for (const seed of [1, 2, 3])
    await scenario(({ cluster }) => rollBackBesideStaleVote(cluster, new SeededRandom(seed)));
});

test('case 13: two of three start after a power cut: they serve unverified until the third returns', async () => {
  await scenario(async (stage) => {
    const { active, passive } = stage;
    for (const host of [active, passive]) host.losePower();
    passive.start();
    await stage.servesOn(passive, 5_000);
    await stage.deliver();
    assert.deepEqual(absentVotes(stage), [active.name]);
    active.start();
    await stage.becomes('the votes are verified', () => absentVotes(stage).length === 0, 3_000);
    assert.equal(timesLogged(stage, 'the register has forked'), 0);
  });
});

for (const how of ['witness down', 'skipped further'] as const) {
  test(`case 13: a majority is reverted, and the third vote returns (${how}): the serving branch stays, and the fork is logged`, async () => {
    await scenario(async (stage) => {
      const { passive, cluster } = stage;
      await forkRegister(cluster, how);
      await stage.well();
      assert.equal(stage.active, passive);
      assert(timesLogged(stage, 'the register has forked') > 0);
      await stage.becomes('the votes are verified', () => absentVotes(stage).length === 0, 3_000);
    });
  });
}

test('case 13: a vote is reverted to before a change of the set: it is admitted again automatically', async () => {
  const story = async (stage: Stage): Promise<void> => {
    const { active, passive, cluster } = stage;
    await rollBackToEarlierSet(cluster, new SeededRandom(1));
    await stage.sleep(1_000);
    active.losePower();
    await stage.servesOn(passive, 5_000);
  };
  await scenario(story, { movesVotes: true });
});
