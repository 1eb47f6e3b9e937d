/** K7: how soon a witness log counts again, and that a stall of the active node itself does not stop it. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { HOUR_MS } from '../../src/base/units.ts';
import { stopProcess } from '../../src/sim/faults/hang-faults.ts';
import type { SimulatedHost } from '../../src/sim/host/simulated-host.ts';
import { type Stage, scenario } from '../../src/sim/scenario.ts';
import { degrade, failing, keeperOf, logOf } from '../support/witness-stage.ts';

function counts(stage: Stage, withinMs: number): Promise<void> {
  return stage.becomes('the log counts', () => logOf(stage) !== undefined, withinMs);
}

/** The witness's disks stand still for longer than a renewal may take, and the log stops counting. */
async function pauseWitness(stage: Stage): Promise<void> {
  const disks = [keeperOf(stage).disk, stage.cluster.shareDisk];
  const before = logOf(stage);
  for (const disk of disks) disk.hang();
  const delivery = stage.startDelivery();
  await stage.sleep(1_300);
  for (const disk of disks) disk.release();
  await delivery.ended;
  await stage.becomes('the claim is removed', () => logOf(stage)?.claim !== before?.claim, 2_000);
}

for (const [what, disturb] of [
  ['full', (stage) => Object.assign(keeperOf(stage).disk, { isNearlyFull: true })],
  ['off', (stage) => keeperOf(stage).losePower()],
] as const satisfies readonly (readonly [string, (stage: Stage) => unknown])[])
  test(`case 31: the keeper was ${what} for a minute, and then pauses once: the log counts again at once`, async () => {
    await scenario(async (stage) => {
      const { a, keeper } = await degrade(stage);
      disturb(stage);
      await stage.sleep(1_100);
      await stage.deliver(1);
      await stage.sleep(60_000);
      assert.equal(logOf(stage), undefined);
      keeper.mend();
      await counts(stage, 5_000);
      await pauseWitness(stage);
      await counts(stage, 1_500);
      assert.equal(a.view?.witnessAttemptMs, undefined);
    }, failing);
  });

test('case 33: the witness pauses twice a minute: the log counts again at once, every time', async () => {
  await scenario(async (stage) => {
    await degrade(stage);
    for (let count = 0; count < 8; count++) {
      await pauseWitness(stage);
      await counts(stage, 1_500);
      await stage.sleep(30_000);
    }
  }, failing);
});

test('case 33: the log keeps delaying renewals: the pauses grow, and each ends at the time that the status gave', async () => {
  await scenario(async (stage) => {
    const { a } = await degrade(stage);
    const pausesMs: number[] = [];
    for (let count = 0; count < 8; count++) {
      await pauseWitness(stage);
      const startMs = stage.cluster.time.nowMs;
      const dueMs = (a.view?.witnessAttemptMs ?? 0) - a.clock.wallMs();
      await counts(stage, 40_000);
      pausesMs.push(stage.cluster.time.nowMs - startMs);
      if (dueMs > 0)
        assert.ok(Math.abs(stage.cluster.time.nowMs - startMs - dueMs) < 1_000, `${dueMs}: ${pausesMs.join()}`);
      else assert.ok(count < 4, 'the status has the time');
    }
    assert.ok((pausesMs.at(-1) ?? 0) > 10_000, pausesMs.join());
  }, failing);
});

/** Starts a stall of the host, and returns the function that ends it. */
type Stall = (stage: Stage, host: SimulatedHost) => () => void;

function pausing(isFrozen: boolean): Stall {
  return (_stage, host) => {
    host.pause(isFrozen);
    return () => host.resume();
  };
}

const stalls: Readonly<Record<string, Stall>> = {
  'processes stand still': pausing(false),
  'machine is frozen': pausing(true),
  'copy stands still': ({ cluster }, host) => stopProcess(cluster, host, 'copy'),
  'service stands still': ({ cluster }, host) => stopProcess(cluster, host, 'service'),
  'disk hangs': (_stage, { disk }) => {
    disk.hang();
    return () => disk.release();
  },
  'clock is stepped': (_stage, { clock }) => {
    clock.jumpWall(HOUR_MS);
    return () => clock.jumpWall(-HOUR_MS);
  },
};

for (const [what, stall] of Object.entries(stalls))
  test(`case 40: the owner's ${what}, again and again: the log keeps counting`, async () => {
    await scenario(async (stage) => {
      const { a } = await degrade(stage);
      const before = logOf(stage);
      stage.startLoad();
      for (const forMs of [400, 800, 1_200, 2_500, 3_500]) {
        await stage.sleep(3_000);
        const end = stall(stage, a);
        await stage.sleep(forMs);
        end();
        await stage.deliver(1);
        assert.deepEqual(logOf(stage), before, `after ${forMs} ms`);
      }
    }, failing);
  });

test('case 40: the owner stalls all the time while the keeper hangs: the log still stops counting', async () => {
  await scenario(async (stage) => {
    const { a, keeper } = await degrade(stage);
    keeper.disk.hang();
    const delivery = stage.startDelivery();
    for (let count = 0; count < 8; count++) {
      await stage.sleep(500);
      const end = stopProcess(stage.cluster, a, 'copy');
      await stage.sleep(500);
      end();
    }
    assert.ok(delivery.isAnswered());
  }, failing);
});
