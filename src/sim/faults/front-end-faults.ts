/**
 * Faults of front ends, and of the paths between clients, front ends and copies. They do nothing without front ends.
 */
import type { Random } from '../../base/random.ts';
import type { FrontEnds } from '../front-ends/front-ends.ts';
import type { SimulatedFrontEnd } from '../front-ends/simulated-front-end.ts';
import { CLIENTS } from '../simulated-cluster.ts';
import { bothWays, cut, type Fault, nothing, oneOf } from './fault.ts';

function anyFrontEnd({ all, addresses, isSpread }: FrontEnds, random: Random): SimulatedFrontEnd {
  if (isSpread) return oneOf(random, all);
  // Mostly choose the front end that has the address.
  const used = random.below(4) > 0 ? all.find(({ host }) => host === addresses[0]?.host) : undefined;
  return used ?? oneOf(random, all);
}

/** The longest time for which the other copies receive nothing before the active one is lost. */
const BEHIND_MS = 800;

export const frontEndFaults = {
  /**
   * The other copies are behind, and the hubs are not. Once per run the hub's disk is destroyed too, if its status says
   * that it holds no mail alone.
   */
  'active lost with its hub': ({ frontEnds, serving: host, hosts, time }, random) => {
    const hub = host?.frontEnd?.hub;
    if (frontEnds === undefined || host === undefined || hub === undefined) return nothing;
    const behind = hosts.filter((other) => other !== host);
    for (const { home } of behind) home.disk.hang();
    let isOver = false;
    time.after(random.below(BEHIND_MS), () => {
      const isSparable =
        hub.isOpen && hub.exposedMessages === 0 && !frontEnds.all.some((frontEnd) => frontEnd.hub.hasLostDisk);
      if (!isOver) host.losePower();
      if (!isOver && isSparable) hub.loseDisk();
      for (const other of behind) {
        // Otherwise the copy would sync what it has received, and nothing would be lost.
        if (!isOver) other.killCopy('with the records that it has not synced');
        other.home.disk.release();
      }
    });
    return () => {
      isOver = true;
      host.start();
    };
  },
  'front end closed': ({ frontEnds }, random) => {
    if (frontEnds === undefined) return nothing;
    const frontEnd = anyFrontEnd(frontEnds, random);
    frontEnd.hub.kill('and not started again');
    return () => frontEnd.reopen();
  },
  'front end stopped': ({ frontEnds }, random) => {
    if (frontEnds === undefined) return nothing;
    const { hub } = anyFrontEnd(frontEnds, random);
    hub.pause();
    return () => hub.resume();
  },
  /** The host loses the network of the clients and the witness. The nodes still have another network between them. */
  "clients' cable out": (cluster, random) => {
    const { frontEnds, hosts, hub, network, share, story } = cluster;
    if (frontEnds === undefined) return nothing;
    const frontEnd = anyFrontEnd(frontEnds, random);
    const others = hosts.filter(({ name }) => name !== frontEnd.host).map(({ name }) => name);
    const card = network.names.at(-1) ?? '';
    story.tell(frontEnd.host, `the cable of ${card} is out`);
    frontEnd.isCableOut = true;
    // The cable may be back before the checkers' next regular sample.
    cluster.sample();
    for (const other of others) network.cutNetwork(card, frontEnd.host, other);
    const heal = cut(cluster, bothWays(frontEnd.host, [CLIENTS, hub.name, share]));
    return () => {
      frontEnd.isCableOut = false;
      for (const other of others) network.healNetwork(card, frontEnd.host, other);
      heal();
    };
  },
  /** A filter blocks one front end from the active copy on another node. */
  'front end loses the active copy': ({ frontEnds, group, story }, random) => {
    const others = frontEnds?.all.filter(({ host }) => host !== group?.active) ?? [];
    if (!group?.active || others.length === 0) return nothing;
    const { host, filter } = oneOf(random, others);
    filter.block(group.active);
    story.tell(host, `its front end does not reach the copy on ${group.active}`);
    return () => filter.clear();
  },
  /** One front end is closed, and a filter blocks the other one from the active copy. */
  'front ends lose the active copy': ({ frontEnds, group, story }) => {
    const active = group?.active;
    if (frontEnds === undefined || active === undefined || active === null) return nothing;
    for (const { host, hub, filter } of frontEnds.all) {
      if (host === active) hub.kill('and not started again');
      else filter.block(active);
    }
    story.tell('network', `no front end reaches the copy on ${active}`);
    return () => {
      for (const frontEnd of frontEnds.all) {
        frontEnd.filter.clear();
        frontEnd.reopen();
      }
    };
  },
} as const satisfies Record<string, Fault>;
