/** JMAP clients through failovers. At the end of each scenario, their caches and writes are compared with the store. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { present } from '../../src/base/assert.ts';
import { FOLLOWED_TYPES } from '../../src/jmap/testing/follower.ts';
import { JmapClients, WRITER_ADDRESS } from '../../src/sim/jmap/jmap-clients.ts';
import { type Stage, scenario } from '../../src/sim/scenario.ts';

async function startClients(stage: Stage) {
  const clients = new JmapClients(stage.cluster);
  await clients.begin();
  const followers = FOLLOWED_TYPES.map((type) => clients.follow(WRITER_ADDRESS, type));
  const catchUp = () => Promise.all(followers.map((follower) => follower.catchUp()));
  const create = async () => present(await clients.writer.create(), 'The email was created');
  await catchUp();
  return { clients, catchUp, create, emails: present(followers.at(-1), 'Email is the last type') };
}

async function failOver(stage: Stage): Promise<void> {
  const { active, passive } = stage;
  active.losePower();
  stage.heal();
  await stage.servesOn(passive, 8_000);
}

test('guarantee: A JMAP client that follows changes converges: after a lossy failover it reloads once, and lost mail returns', async () => {
  await scenario(
    async (stage) => {
      const { clients, catchUp, create, emails } = await startClients(stage);
      const { active, passive } = stage;
      const kept = await create();
      await stage.catchesUp(passive, 1_000);
      stage.cut(active.name, passive.name);
      const lost = await create();
      await clients.writer.change(kept, null);
      await catchUp();
      assert.deepEqual([...emails.records.keys()], [lost]);
      await failOver(stage);
      // The new change log grows past the position of the lost states.
      const added = [await create(), await create(), await create()];
      await catchUp();
      assert.deepEqual(new Set(emails.records.keys()), new Set([kept, ...added]));
      active.start();
      await stage.well();
      await stage.sleep(5_000);
      await catchUp();
      assert.deepEqual(new Set(emails.records.keys()), new Set([kept, lost, ...added]));
      assert.equal(clients.reloads, FOLLOWED_TYPES.length);
    },
    { mode: 'async' },
  );
});

test('M14: a client at a replicated state has fetched a change that is then lost: its cache drops the change', async () => {
  await scenario(
    async (stage) => {
      const { clients, create, emails } = await startClients(stage);
      const [first] = [await create(), await create()];
      await stage.catchesUp(stage.passive, 1_000);
      stage.cut(stage.active.name, stage.passive.name);
      await clients.writer.change(first, { keywords: { lost: true } });
      await emails.step(1);
      assert.equal(emails.records.get(first).keywords.lost, true);
      await failOver(stage);
      await emails.catchUp();
      assert.equal(emails.records.get(first).keywords.lost, undefined);
    },
    { mode: 'async' },
  );
});

test('M13: a write is replicated, and its copy dies before the response: it applies once, and states stay valid', async () => {
  await scenario(async (stage) => {
    const { clients, catchUp, create, emails } = await startClients(stage);
    const { active, passive } = stage;
    const beforeLsn = passive.view?.durableLsn ?? 0;
    stage.cluster.network.cut(passive.name, active.name);
    const creation = create();
    assert.equal(await Promise.race([creation, stage.sleep(100)]), undefined);
    assert((passive.view?.durableLsn ?? 0) > beforeLsn);
    await failOver(stage);
    const id = await creation;
    await catchUp();
    assert.deepEqual([[...emails.records.keys()], clients.reloads], [[id], 0]);
  });
});
