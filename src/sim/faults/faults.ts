/**
 * The general faults of a storm. Each starts when it is called, and returns the function that ends it. nemesis.ts
 * decides which ones happen when.
 */
import { HOUR_MS } from '../../base/units.ts';
import {
  type MountPolicy,
  resumeCopy,
  setFailback,
  setMounted,
  setMountPolicy,
  startServer,
  stopServer,
  suspendCopy,
} from '../../cluster/register/configuration/configuration-changes.ts';
import { endMaintenance, markMaintenance } from '../../cluster/register/configuration/node-maintenance.ts';
import { member } from '../../cluster/register/register-document.ts';
import type { Administrator } from '../administrator.ts';
import type { SimulatedHost } from '../host/simulated-host.ts';
import { WireNoise } from '../machine/frame-faults.ts';
import { SERVER, STORAGE_GROUP } from '../simulated-cluster.ts';
import {
  anyHost,
  bothWays,
  cut,
  type Fault,
  isSparable,
  isSparableByLog,
  nothing,
  oneOf,
  otherEnds,
  removesCopy,
} from './fault.ts';
import { swizzle } from './swizzle.ts';

function setsMountPolicy(administrator: Administrator, policy: MountPolicy): () => void {
  const { autoDatabaseMountDial: dial, forcedDatabaseMountAfterHours: hours } = policy;
  administrator.change(`sets the dial to ${dial}, forced after ${hours ?? 'no'} h`, (document) =>
    setMountPolicy(document, SERVER, policy),
  );
  return () =>
    administrator.change('sets the dial back', (document) =>
      setMountPolicy(document, SERVER, { autoDatabaseMountDial: 'BestAvailability' }),
    );
}

/** From a small correction to a machine that is restored from a snapshot after 15 days or a year. */
const clockJumpsMs = [100, 1_000, HOUR_MS, 1_296_000_000, 31_536_000_000] as const;

const DISK_SLOW_MS = [200, 6_000] as const;
/** An operation that began on a slow disk may take this long to finish after the disk has recovered. */
export const SLOWEST_DISK_MS = 20 + Math.max(...DISK_SLOW_MS);

function lackOfRoom(flag: 'isFull' | 'isNearlyFull', words: string): Fault {
  return (cluster, random) => {
    const host = anyHost(cluster, random);
    cluster.story.tell(host.name, words);
    host.disk[flag] = true;
    return () => {
      host.disk[flag] = false;
    };
  };
}

export const faults = {
  kill: (cluster, random) => {
    const host = anyHost(cluster, random);
    host.kill();
    return () => host.start();
  },
  'power loss': (cluster, random) => {
    const host = anyHost(cluster, random);
    host.losePower();
    return () => host.start();
  },
  'power loss of all': (cluster, random) => {
    for (const host of cluster.hosts) host.losePower();
    const laterMs = cluster.hosts.map(() => random.below(6_000));
    return () => {
      for (const [index, host] of cluster.hosts.entries()) cluster.time.after(laterMs[index] ?? 0, () => host.start());
    };
  },
  /** The next commit syncs a seed's files, so a random power loss would hardly ever hit the moment before it. */
  'power loss after a seed': ({ hosts, time }, random) => {
    let isOver = false;
    const watch = (host: SimulatedHost, wasSeeding: boolean): void => {
      if (isOver) return;
      const isSeeding = host.liveView?.seeding;
      if (!wasSeeding || isSeeding !== false) return void time.after(10, () => watch(host, isSeeding === true));
      host.losePower();
      time.after(random.below(1_000), () => host.start());
    };
    for (const host of hosts) watch(host, false);
    return () => {
      isOver = true;
    };
  },
  'copy killed': (cluster, random) => {
    anyHost(cluster, random).killCopy('by the nemesis');
    return nothing;
  },
  /** A passive copy is off or unreachable for the whole fault, while the others continue. */
  'passive copy away': (cluster, random) => {
    const { group, hosts } = cluster;
    const host = oneOf(
      random,
      hosts.filter(({ name }) => name !== group?.active),
    );
    if (random.below(3) === 0) return cut(cluster, bothWays(host.name, [...otherEnds(cluster, host), 'client']));
    if (random.below(2) === 0) host.losePower();
    else host.kill();
    return () => host.start();
  },
  stop: (cluster, random) => {
    const host = anyHost(cluster, random);
    host.pause(false);
    return () => host.resume();
  },
  /**
   * The owner is paused until another copy is active. That copy then restarts, and may follow the old owner as it
   * wakes.
   */
  'old owner wakes': (cluster, random) => {
    const host = cluster.serving;
    if (host === undefined) return nothing;
    const { time } = cluster;
    let isOver = false;
    host.pause(false);
    const wake = (other: SimulatedHost): void => {
      if (isOver) return;
      if (other.liveView?.state === 'passive') time.after(random.below(100), () => host.resume());
      else time.after(20, () => wake(other));
    };
    const disturb = (other: SimulatedHost): void => {
      if (isOver) return;
      other.killCopy('before the old owner wakes');
      wake(other);
    };
    const watch = (): void => {
      const { serving } = cluster;
      if (isOver) return;
      if (serving === undefined || serving === host) time.after(50, watch);
      else time.after(random.below(1_500), () => disturb(serving));
    };
    watch();
    return () => {
      isOver = true;
      host.resume();
    };
  },
  freeze: (cluster, random) => {
    const host = anyHost(cluster, random);
    host.pause(true);
    return () => host.resume();
  },
  'link between nodes cut': (cluster, random) => {
    const host = oneOf(random, cluster.hosts);
    return cut(
      cluster,
      bothWays(
        host.name,
        cluster.hosts.filter((other) => other !== host).map(({ name }) => name),
      ),
    );
  },
  /**
   * The active copy is cut off, so that the others fall behind or the set shrinks. Then that only complete copy is
   * lost.
   */
  'active lost behind a cut': (cluster, random) => {
    const host = cluster.serving;
    if (host === undefined) return nothing;
    const others = cluster.hosts.filter((other) => other !== host).map(({ name }) => name);
    const heal = cut(cluster, bothWays(host.name, others));
    let isOver = false;
    cluster.time.after(cluster.timing.abstainMs * random.below(5), () => {
      if (!isOver && host === cluster.serving) host.losePower();
    });
    return () => {
      isOver = true;
      heal();
      host.start();
    };
  },
  'one network lost': (cluster, random) => {
    const [one, ...others] = cluster.hosts;
    const { names } = cluster.network;
    if (one === undefined || names.length === 1) return nothing;
    const network = oneOf(random, names);
    cluster.story.tell('network', `${network} is lost between the nodes`);
    for (const other of others) cluster.network.cutNetwork(network, one.name, other.name);
    return () => {
      cluster.story.tell('network', `${network} is back`);
      for (const other of others) cluster.network.healNetwork(network, one.name, other.name);
    };
  },
  'node cut off': (cluster, random) => {
    const host = anyHost(cluster, random);
    const others = otherEnds(cluster, host);
    return cut(cluster, bothWays(host.name, random.below(2) === 0 ? others : [...others, 'client']));
  },
  'one way cut': (cluster, random) => {
    const host = anyHost(cluster, random);
    const other = oneOf(random, otherEnds(cluster, host));
    return cut(cluster, [random.below(2) === 0 ? [host.name, other] : [other, host.name]]);
  },
  'share lost': (cluster) =>
    cut(
      cluster,
      bothWays(
        'share',
        cluster.hosts.map(({ name }) => name),
      ),
    ),
  'clients cut off': (cluster, random) => cut(cluster, bothWays('client', [oneOf(random, cluster.hosts).name])),
  flapping: (cluster, random) => {
    const host = anyHost(cluster, random);
    const pairs = bothWays(host.name, [oneOf(random, otherEnds(cluster, host))]);
    let isOver = false;
    let heal = nothing;
    const flap = (): void => {
      if (isOver) return;
      heal = cut(cluster, pairs);
      cluster.time.after(100 + random.below(2_000), () => {
        // After the fault has ended, this could heal a cut that another fault has made.
        if (isOver) return;
        heal();
        heal = nothing;
        cluster.time.after(100 + random.below(2_000), flap);
      });
    };
    flap();
    return () => {
      isOver = true;
      heal();
    };
  },
  swizzle,
  'connections broken': (cluster, random) => {
    const host = anyHost(cluster, random);
    const other = oneOf(random, [...otherEnds(cluster, host), 'client']);
    cluster.story.tell('network', `connections between ${host.name} and ${other} break`);
    cluster.network.breakChannels(host.name, other);
    return nothing;
  },
  'slow link': (cluster, random) => {
    const host = oneOf(random, cluster.hosts);
    const other = oneOf(random, otherEnds(cluster, host));
    const extraMs = 20 + random.below(800);
    cluster.story.tell('network', `slow by up to ${extraMs} ms: ${host.name}>${other}`);
    cluster.network.slow(host.name, other, extraMs);
    return () => cluster.network.slow(host.name, other, 0);
  },
  'slow node': (cluster, random) => {
    const host = anyHost(cluster, random);
    const extraMs = 50 + random.below(450);
    const pairs = bothWays(host.name, otherEnds(cluster, host));
    cluster.story.tell('network', `slow by up to ${extraMs} ms: everything from and to ${host.name}`);
    for (const [from, to] of pairs) cluster.network.slow(from, to, extraMs);
    return () => {
      for (const [from, to] of pairs) cluster.network.slow(from, to, 0);
    };
  },
  /** N9: frames arrive altered, duplicated or out of order. */
  'noisy link': (cluster, random) => {
    const host = anyHost(cluster, random);
    const other = oneOf(random, [...otherEnds(cluster, host), 'client', cluster.hub.name]);
    const oneIn = oneOf(random, [10, 50, 250]);
    const pairs = bothWays(host.name, [other]);
    cluster.story.tell(
      'network',
      `one frame in ${oneIn} is altered, doubled or overtaken between ${host.name} and ${other}`,
    );
    for (const [from, to] of pairs) cluster.network.disturb(from, to, new WireNoise(random, oneIn));
    return () => {
      for (const [from, to] of pairs) cluster.network.disturb(from, to, undefined);
    };
  },
  'slow disk': (cluster, random) => {
    const host = anyHost(cluster, random);
    host.disk.slowMs = 20 + random.below(oneOf(random, DISK_SLOW_MS));
    cluster.story.tell(host.name, `its disk is slow: ${host.disk.slowMs} ms`);
    return () => {
      host.disk.slowMs = 0;
    };
  },
  'failing disk': (cluster, random) => {
    const host = anyHost(cluster, random);
    cluster.story.tell(host.name, 'its disk fails (EIO at every sync)');
    host.disk.isFailing = true;
    return () => {
      cluster.story.tell(host.name, 'its disk is well again');
      host.disk.isFailing = false;
    };
  },
  'hung disk': (cluster, random) => {
    const host = anyHost(cluster, random);
    cluster.story.tell(host.name, 'its disk hangs');
    host.disk.hang();
    return () => {
      cluster.story.tell(host.name, 'its disk answers again');
      host.disk.release();
    };
  },
  'full disk': lackOfRoom('isFull', 'its disk is full'),
  'disk nearly full': lackOfRoom('isNearlyFull', 'its disk is nearly full'),
  'clock set': (cluster, random) => {
    const host = anyHost(cluster, random);
    const byMs = (random.below(2) === 0 ? 1 : -1) * oneOf(random, clockJumpsMs);
    cluster.story.tell(host.name, `its wall clock jumps by ${byMs} ms`);
    host.clock.jumpWall(byMs);
    return nothing;
  },
  'copy disk lost': (cluster, random) => {
    const host = anyHost(cluster, random);
    if (!isSparable(cluster, host) && !isSparableByLog(cluster, host)) return nothing;
    host.loseCopyDisk();
    return () => host.start();
  },
  'log rotten': (cluster, random) => {
    const host = anyHost(cluster, random);
    if (!isSparable(cluster, host)) return nothing;
    host.rotLog();
    return () => host.start();
  },
  'vote lost': (cluster, random) => {
    const host = anyHost(cluster, random);
    // Once per run, because a cluster cannot survive two empty votes out of three.
    if (cluster.hosts.some(({ losses }) => losses.votes > 0)) return nothing;
    host.loseVote();
    return () => host.start();
  },
  'hub killed': ({ hub }) => {
    hub.kill();
    return () => hub.start();
  },
  'hub power loss': ({ hub }) => {
    hub.losePower();
    return () => hub.start();
  },
  'hub stopped': ({ hub }) => {
    hub.pause();
    return () => hub.resume();
  },
  'hub cut off': (cluster, random) => {
    const everybody = [...cluster.hosts.map(({ name }) => name), 'client'];
    return cut(cluster, bothWays(cluster.hub.name, random.below(2) === 0 ? everybody : [oneOf(random, everybody)]));
  },
  "hub's disk": ({ hub, story }, random) => {
    const fault = oneOf(random, ['isFull', 'isFailing'] as const);
    story.tell(hub.name, fault === 'isFull' ? 'its disk is full' : 'its disk fails (EIO at every sync)');
    hub.disk[fault] = true;
    return () => {
      hub.disk[fault] = false;
    };
  },
  'database rotten': (cluster, random) => {
    const host = anyHost(cluster, random);
    if (!isSparable(cluster, host)) return nothing;
    host.rotDatabase();
    return () => host.start();
  },
  move: (cluster, random) => {
    const from = cluster.serving;
    const target = oneOf(random, cluster.hosts);
    if (from?.service === undefined || from === target || from.isPaused) return nothing;
    cluster.story.tell('admin', `moves the group from ${from.name} to ${target.name}`);
    cluster.administrator.move(from, target).then(
      (response) => cluster.story.tell('admin', `move: ${JSON.stringify(response)}`),
      (error: unknown) => cluster.unhandled(error),
    );
    return nothing;
  },
  'copy suspended': (cluster, random) => {
    const { administrator, group } = cluster;
    const idle = cluster.hosts.filter(({ name }) => name !== group?.active);
    const { name } = oneOf(random, idle.length > 0 ? idle : cluster.hosts);
    administrator.change(`suspends the copy on ${name}`, (document) =>
      suspendCopy(document, STORAGE_GROUP, name, 'for a while'),
    );
    return () =>
      administrator.change(`resumes the copy on ${name}`, (document) => resumeCopy(document, STORAGE_GROUP, name));
  },
  /** Not in sync-strict mode, where no copy is added, nor in async mode, where a returning copy might need a seed. */
  'copy removed': (cluster, random) => {
    const { group, mode, hosts } = cluster;
    if (mode !== 'sync') return nothing;
    const idle = hosts.filter(({ name }) => name !== group?.active);
    return removesCopy(cluster, oneOf(random, idle), random.below(2_000));
  },
  'failback allowed': ({ administrator }, random) => {
    const hours = { policy: 'window', fromHour: random.below(24), toHour: random.below(24) } as const;
    const failback = random.below(2) === 0 ? { policy: 'immediate' as const } : hours;
    administrator.change(`allows failback: ${failback.policy}`, (document) => setFailback(document, SERVER, failback));
    return () =>
      administrator.change('prevents failback', (document) => setFailback(document, SERVER, { policy: 'prevent' }));
  },
  /** An interrupted Start-NodeMaintenance: the node is marked, and must move its storage group away by itself. */
  'node in maintenance': (cluster, random) => {
    const { administrator } = cluster;
    const { name } = anyHost(cluster, random);
    const mark = { sinceMs: 0, comment: '', served: [] };
    administrator.change(`starts the maintenance of ${name}`, (document) =>
      member(document.nodes, name) === undefined ? undefined : markMaintenance(document, name, mark),
    );
    return () => administrator.change(`ends the maintenance of ${name}`, (document) => endMaintenance(document, name));
  },
  'database dismounted': ({ administrator }) => {
    administrator.change('dismounts the database', (document) => setMounted(document, STORAGE_GROUP, false));
    return () => administrator.change('mounts the database', (document) => setMounted(document, STORAGE_GROUP, true));
  },
  'server stopped': ({ administrator }) => {
    administrator.change('stops the server', (document) => stopServer(document, SERVER, 'for a while'));
    return () => administrator.change('starts the server', (document) => startServer(document, SERVER));
  },
  /** Matters only in async mode. If no copy is within the dial, the owner returns at the latest when all faults end. */
  'mount policy set': ({ administrator }, random) => {
    const autoDatabaseMountDial = oneOf(random, ['Lossless', 'GoodAvailability', 'BestAvailability'] as const);
    const forcedDatabaseMountAfterHours = random.below(2) === 0 ? null : 1;
    return setsMountPolicy(administrator, { autoDatabaseMountDial, forcedDatabaseMountAfterHours });
  },
  /** The dial allows no known loss, but after an hour a copy must serve anyway. */
  'forced mount after an hour': ({ administrator }) =>
    setsMountPolicy(administrator, { autoDatabaseMountDial: 'Lossless', forcedDatabaseMountAfterHours: 1 }),
} as const satisfies Record<string, Fault>;
