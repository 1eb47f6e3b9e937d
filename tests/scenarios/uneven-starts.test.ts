/** Hosts, copies and keepers that need different times to start: rule C19 and cases 36 to 38 of the protocol. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { present } from '../../src/base/assert.ts';
import { MAX_STARTING_PEER_WAIT_MS } from '../../src/cluster/limits.ts';
import { setMounted, setTraits } from '../../src/cluster/register/configuration/configuration-changes.ts';
import { setTakeoverTime, slowToObey } from '../../src/cluster/register/failover/takeover-times.ts';
import { countingLog } from '../../src/cluster/register/failover/witness-log.ts';
import { defaultTiming } from '../../src/cluster/timing.ts';
import type { ClusterOptions } from '../../src/sim/cluster-options.ts';
import { freezeDisk } from '../../src/sim/faults/hang-faults.ts';
import type { SimulatedHost } from '../../src/sim/host/simulated-host.ts';
import { type Stage, scenario } from '../../src/sim/scenario.ts';
import { STORAGE_GROUP } from '../../src/sim/simulated-cluster.ts';

/** Longer than the hint takes to catch up. */
const QUIET_MS = 3_000;
/** A grace period, a comparison and the activation. */
const TAKEOVER_MS = 5_000;

interface Delays {
  readonly hostMs?: number;
  /** After the start of its host. Infinity: the copy does not start. */
  readonly copyMs?: number;
}

async function start(stage: Stage, host: SimulatedHost, { hostMs = 0, copyMs = 0 }: Delays = {}): Promise<void> {
  host.endCopy();
  await stage.sleep(hostMs);
  host.start();
  if (copyMs === Number.POSITIVE_INFINITY) return;
  await stage.sleep(copyMs);
  host.beginCopy();
}

function killAll({ cluster }: Stage): void {
  for (const host of cluster.hosts) host.kill();
}

/** Each leaves the register in another state. */
const stops: Readonly<Record<string, (stage: Stage) => Promise<void>>> = {
  'all lose power': async ({ cluster }) => {
    for (const host of cluster.hosts) host.losePower();
  },
  'all stop at once': async (stage) => {
    await Promise.all(stage.cluster.hosts.map((host) => host.service?.stop() ?? assert.fail()));
    assert.equal(stage.cluster.group?.active, null);
    killAll(stage);
  },
  'the passive node stops first': async (stage) => {
    const { active, passive } = stage;
    passive.kill();
    await stage.deliver();
    await stage.sleep(QUIET_MS);
    await active.service?.stop();
    active.kill();
  },
};

const worlds = {
  sync: {},
  async: { mode: 'async' },
  witnessLog: { keeper: 'fails' },
  etcd: { etcd: 'has the register' },
} as const;

const lateStarts: readonly Delays[] = [{ copyMs: 700 }, { copyMs: 8_000 }, { hostMs: 1_000, copyMs: 4_000 }];

async function assertNoGap(stage: Stage): Promise<void> {
  await stage.well();
  await stage.deliver();
  const uids = (await stage.look()).messages.map(({ uid }) => uid);
  assert.equal(uids.at(-1), uids.length, 'no UID is skipped');
  assert.equal(stage.cluster.group?.lossy, undefined);
}

/** After each kind of stop, either node is late by each of `lateStarts`. */
async function restartUnevenly(options: Partial<ClusterOptions>): Promise<void> {
  for (const stop of Object.values(stops))
    for (const delays of lateStarts)
      for (const isActiveLate of [true, false])
        await scenario(async (stage) => {
          const [late, early] = isActiveLate ? [stage.active, stage.passive] : [stage.passive, stage.active];
          await stage.deliver(3);
          await stage.sleep(QUIET_MS);
          await stop(stage);
          await Promise.all([start(stage, early), start(stage, late, delays)]);
          await assertNoGap(stage);
        }, options);
}

test('guarantee: An ordinary restart skips no UIDs: either node is late', () => restartUnevenly(worlds.sync));
test('case 36: either node is late in async mode: no UID is skipped', () => restartUnevenly(worlds.async));
test('case 36: either node is late, with a witness log: no UID is skipped', () => restartUnevenly(worlds.witnessLog));
test('case 36: either node is late, with etcd: no UID is skipped', () => restartUnevenly(worlds.etcd));

test('uneven starts: three copies, each later than the one before: no UID is skipped', async () => {
  await scenario(
    async (stage) => {
      await stage.deliver(3);
      killAll(stage);
      await Promise.all(stage.cluster.hosts.map((host, at) => start(stage, host, { copyMs: 8_000 - at * 4_000 })));
      await assertNoGap(stage);
    },
    { nodes: ['node1', 'node2', 'node3'] },
  );
});

test('uneven starts: the late host stalls for longer than a lease: no UID is skipped', async () => {
  await scenario(async (stage) => {
    const { active, passive } = stage;
    await stage.deliver(3);
    await stops['all stop at once']?.(stage);
    const started = Promise.all([start(stage, active), start(stage, passive, { copyMs: 8_000 })]);
    await stage.sleep(2_000);
    passive.pause(false);
    await stage.sleep(3_000);
    passive.resume();
    await started;
    await assertNoGap(stage);
  });
});

test('uneven starts: the keeper is later than both nodes: no UID is skipped', async () => {
  await scenario(
    async (stage) => {
      const keeper = present(stage.cluster.keeper, 'The cluster has a keeper');
      await stops['the passive node stops first']?.(stage);
      assert(stage.cluster.group && countingLog(stage.cluster.group), 'the witness log counts');
      keeper.kill();
      for (const host of stage.cluster.hosts) host.start();
      await stage.sleep(3_000);
      keeper.start();
      await assertNoGap(stage);
    },
    { keeper: 'fails' },
  );
});

test('uneven starts: ten times the takeover time: the wait is longer too', async () => {
  await scenario(async (stage) => {
    const { active, passive, cluster } = stage;
    await cluster.administrator.order((document) => setTakeoverTime(document, 10 * defaultTiming.graceMs));
    const isObeyed = () => slowToObey(present(cluster.register.chosen(), 'There is a register')).length === 0;
    await stage.becomes('every host obeys it', isObeyed, 5_000);
    await stage.deliver(3);
    killAll(stage);
    await Promise.all([start(stage, active), start(stage, passive, { hostMs: 20_000, copyMs: 60_000 })]);
    await assertNoGap(stage);
  });
});

test('uneven starts: a mount long after the hosts have started, while one copy is not ready: no UID is skipped', async () => {
  await scenario(async (stage) => {
    const { active, passive, cluster } = stage;
    const mount = (isMounted: boolean) =>
      cluster.administrator.order((document) => setMounted(document, STORAGE_GROUP, isMounted));
    await stage.deliver(3);
    await mount(false);
    await stage.sleep(QUIET_MS);
    killAll(stage);
    const started = Promise.all([start(stage, active), start(stage, passive, { copyMs: 26_000 })]);
    await stage.sleep(20_000);
    await Promise.all([mount(true), started]);
    await assertNoGap(stage);
  });
});

test('uneven starts: an administrator activates a copy while the other is not ready: no UID is skipped', async () => {
  await scenario(async (stage) => {
    const { active, passive, cluster } = stage;
    await stage.deliver(3);
    await cluster.administrator.order((document) =>
      setTraits(document, STORAGE_GROUP, passive.name, { isManual: true }),
    );
    killAll(stage);
    const started = Promise.all([start(stage, passive), start(stage, active, { copyMs: 8_000 })]);
    await stage.sleep(4_000);
    await Promise.all([cluster.administrator.activate(passive), started]);
    await assertNoGap(stage);
  });
});

test('case 37: a host is up, and its copy never starts: the other says why it waits, and serves after the bound', async () => {
  for (const options of Object.values(worlds))
    for (const isActiveBroken of [true, false])
      await scenario(async (stage) => {
        const [broken, sound] = isActiveBroken ? [stage.active, stage.passive] : [stage.passive, stage.active];
        await stage.deliver(3);
        await stage.sleep(QUIET_MS);
        killAll(stage);
        await Promise.all([start(stage, sound), start(stage, broken, { copyMs: Number.POSITIVE_INFINITY })]);
        await stage.sleep(TAKEOVER_MS);
        const { waitReason = '' } = sound.service?.status().resources.get(STORAGE_GROUP) ?? {};
        assert.match(waitReason, new RegExp(`waits for ${broken.name}`));
        await stage.servesOn(sound, MAX_STARTING_PEER_WAIT_MS);
        broken.beginCopy();
      }, options);
});

test('case 37: the missing copy hangs, so that each comparison times out: the bound includes the first one', async () => {
  for (const options of Object.values(worlds))
    await scenario(async (stage) => {
      const { active: broken, passive: sound, cluster } = stage;
      await stage.deliver(3);
      const thaw = freezeDisk(cluster, broken);
      void cluster.client.deliver();
      await stage.servesOn(sound, 2 * TAKEOVER_MS);
      await stage.sleep(QUIET_MS);
      sound.kill();
      sound.start();
      await stage.servesOn(sound, MAX_STARTING_PEER_WAIT_MS + defaultTiming.leaseMs);
      thaw();
    }, options);
});

test('case 37: the owner renews its lease for the floating address: the bound includes its time as owner', async () => {
  for (const options of Object.values(worlds))
    await scenario(
      async (stage) => {
        const { active: broken, passive: sound, cluster } = stage;
        await stage.deliver(3);
        await stage.sleep(QUIET_MS);
        const thaw = freezeDisk(cluster, broken);
        killAll(stage);
        for (const host of [broken, sound]) host.start();
        await stage.stays('it is the owner', () => cluster.group?.active === broken.name, TAKEOVER_MS);
        await stage.servesOn(sound, MAX_STARTING_PEER_WAIT_MS);
        thaw();
      },
      { ...options, frontEnds: true },
    );
});

test('case 38: the active host dies just after the other has started: the failover does not wait for it', async () => {
  await scenario(async (stage) => {
    const { active, passive } = stage;
    await stage.deliver(3);
    passive.kill();
    await start(stage, passive, { copyMs: Number.POSITIVE_INFINITY });
    await stage.sleep(600);
    active.kill();
    assert.equal(stage.cluster.group?.inSync.length, 2);
    passive.beginCopy();
    await stage.servesOn(passive, defaultTiming.graceMs + 500);
  });
});
