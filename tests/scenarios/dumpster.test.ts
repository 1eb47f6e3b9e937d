/** Async: the disk of the active copy is lost for good, so what comes back comes from the dumpsters of the hubs. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { type Stage, scenario } from '../../src/sim/scenario.ts';

const LOCAL = 'node1:local';
const TWO_DISKS = {
  mode: 'async',
  nodes: ['node1'],
  locals: [LOCAL],
  traits: { [LOCAL]: { folder: '/disk2', isManual: true } },
} as const;

/** Both copies have two messages, and the passive one gets no more. */
async function fallBehind(stage: Stage): Promise<void> {
  await stage.send(2);
  await stage.catchesUp(stage.passive, 1_000);
  await stage.passive.copy.setSuspended('it is behind');
}

async function loseDisk(stage: Stage): Promise<void> {
  const { active, passive, cluster } = stage;
  await stage.sleep(1_000);
  active.failDisk();
  await passive.copy.setSuspended(null);
  await stage.stays('nobody serves', () => cluster.serving === undefined, 8_000);
  await stage.activate(passive);
  assert.equal(cluster.group?.lossy?.cause, 'administrator');
}

/** When the hubs that run have had the time to deliver. */
async function inbox(stage: Stage): Promise<readonly string[]> {
  await stage.sleep(3_000);
  return (await stage.look()).messages.map(({ sha256 }) => sha256);
}

test('dumpster: two disks, the one that serves is lost: mail that passed the hub comes back once, other mail does not', async () => {
  await scenario(async (stage) => {
    await fallBehind(stage);
    await stage.send(3);
    const throughHub = await inbox(stage);
    await stage.deliver();
    await loseDisk(stage);
    assert.equal(throughHub.length, 5);
    assert.deepEqual((await inbox(stage)).toSorted(), throughHub.toSorted());
  }, TWO_DISKS);
});

test('dumpster: the hub is away during the takeover, and during a restart after it: it gives the mail back when it returns', async () => {
  await scenario(async (stage) => {
    const { passive, cluster } = stage;
    await fallBehind(stage);
    await stage.send(3);
    cluster.hub.losePower();
    await loseDisk(stage);
    assert.equal((await inbox(stage)).length, 2);
    passive.kill();
    passive.start();
    await stage.well();
    cluster.hub.start();
    assert.equal((await inbox(stage)).length, 5);
  }, TWO_DISKS);
});

for (const [bound, hubLimits] of [
  ['size', { maxDumpsterBytes: 8_000 }],
  ['time', { maxDumpsterMs: 60_000 }],
] as const) {
  test(`dumpster: more is lost than its ${bound} allows: the newest mail comes back, and the oldest is gone`, async () => {
    await scenario(
      async (stage) => {
        await fallBehind(stage);
        await stage.send(30);
        await stage.sleep(130_000);
        await stage.send(2);
        const sent = (await inbox(stage)).slice(2);
        stage.cluster.isLossAccepted = true;
        await loseDisk(stage);
        const back = (await inbox(stage)).slice(2);
        assert.ok(back.length >= 2 && back.length < sent.length, `${back.length} are back`);
        assert.deepEqual(back.toSorted(), sent.slice(-back.length).toSorted());
      },
      { ...TWO_DISKS, ports: { hubLimits } },
    );
  });
}

test('dumpster: the lost mail came through two hubs: both give theirs back', async () => {
  await scenario(
    async (stage) => {
      const { active, passive } = stage;
      await fallBehind(stage);
      for (const { frontEnd } of [active, passive]) {
        assert.ok(frontEnd);
        frontEnd.hub.kill();
        await stage.sleep(8_000);
        await stage.send(2);
        frontEnd.hub.start();
        await stage.sleep(3_000);
      }
      await loseDisk(stage);
      assert.equal((await inbox(stage)).length, 6);
    },
    { mode: 'async', frontEnds: true, traits: { node2: { standby: { replayLagMs: 0, truncationLagMs: 0 } } } },
  );
});

const TWO_FRONT_ENDS = { mode: 'async', frontEnds: true } as const;

test('H6: the active node is lost for good with the disk of its hub: the other hub gives back all mail, once', async () => {
  await scenario(async (stage) => {
    const { active, passive, cluster } = stage;
    await stage.send(2);
    await stage.catchesUp(passive, 1_000);
    passive.home.disk.hang();
    await stage.send(8);
    const sent = (await stage.look()).messages.map(({ sha256 }) => sha256);
    active.losePower();
    active.frontEnd?.hub.loseDisk();
    passive.killCopy('with the records that it has not synced');
    passive.home.disk.release();
    await stage.servesOn(passive, 8_000);
    assert.ok(cluster.story.lines.some((line) => line.includes('how="dial"')));
    assert.deepEqual((await inbox(stage)).toSorted(), sent.toSorted());
    assert.equal(sent.length, 10);
  }, TWO_FRONT_ENDS);
});

test('H7: one hub is away: mail is taken and counted as lying on one disk, until that hub is back', async () => {
  await scenario(async (stage) => {
    const [here, away] = [stage.active.frontEnd?.hub, stage.passive.frontEnd?.hub];
    assert.ok(here && away);
    away.kill();
    await stage.send(3);
    assert.equal(here.exposedMessages, 3);
    away.start();
    await stage.becomes('it is on two disks', () => here.exposedMessages === 0, 8_000);
    assert.equal(away.queue?.dumpsterMessages, 3);
  }, TWO_FRONT_ENDS);
});
