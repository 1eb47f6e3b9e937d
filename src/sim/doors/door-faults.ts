/** What befalls doors, and the ways between people, doors and copies. Nothing of it where there are no doors. */
import type { Random } from '../../base/random.ts';
import { bothWays, cut, type Fault, nothing, oneOf } from '../fault.ts';
import { CLIENTS } from '../simulated-cluster.ts';
import type { Doors } from './doors.ts';
import type { SimulatedDoor } from './simulated-door.ts';

function anyDoor({ all, address }: Doors, random: Random): SimulatedDoor {
  // Mostly the one that people use.
  const used = random.below(4) > 0 ? all.find(({ host }) => host === address.host) : undefined;
  return used ?? oneOf(random, all);
}

/** For so long at most the other copies get nothing before the active one is lost. */
const BEHIND_MS = 800;

export const doorFaults = {
  /**
   * The other copies are behind, and the hubs are not. Once in a run the hub's disk is gone for good, if its status
   * says that nothing lies there alone.
   */
  'active lost with its hub': ({ doors, serving: host, hosts, time }, random) => {
    const hub = host?.door?.hub;
    if (doors === undefined || host === undefined || hub === undefined) return nothing;
    const behind = hosts.filter((other) => other !== host).map(({ home }) => home.disk);
    for (const disk of behind) disk.hang();
    let isOver = false;
    time.after(random.below(BEHIND_MS), () => {
      const isSparable = hub.isOpen && hub.exposedMessages === 0 && !doors.all.some((door) => door.hub.hasLostDisk);
      if (!isOver) host.losePower();
      if (!isOver && isSparable) hub.loseDisk();
      for (const disk of behind) disk.release();
    });
    return () => {
      isOver = true;
      host.start();
    };
  },
  'door closed': ({ doors }, random) => {
    if (doors === undefined) return nothing;
    const door = anyDoor(doors, random);
    door.hub.kill('and not started again');
    return () => door.reopen();
  },
  'door stopped': ({ doors }, random) => {
    if (doors === undefined) return nothing;
    const { hub } = anyDoor(doors, random);
    hub.pause();
    return () => hub.resume();
  },
  /** The card of the network that people come by, and the witness with them; the nodes have another network. */
  "clients' cable out": (cluster, random) => {
    const { doors, hosts, hub, network, share, story } = cluster;
    if (doors === undefined) return nothing;
    const door = anyDoor(doors, random);
    const others = hosts.filter(({ name }) => name !== door.host).map(({ name }) => name);
    const card = network.names.at(-1) ?? '';
    story.tell(door.host, `the cable of ${card} is out`);
    door.isCableOut = true;
    for (const other of others) network.cutNetwork(card, door.host, other);
    const heal = cut(cluster, bothWays(door.host, [CLIENTS, hub.name, share]));
    return () => {
      door.isCableOut = false;
      for (const other of others) network.healNetwork(card, door.host, other);
      heal();
    };
  },
  /** One door is closed, and between the other one and the copy that serves is a filter. */
  'doors lose the active copy': ({ doors, group, story }) => {
    const active = group?.active;
    if (doors === undefined || active === undefined || active === null) return nothing;
    for (const { host, hub, filter } of doors.all) {
      if (host === active) hub.kill('and not started again');
      else filter.block(active);
    }
    story.tell('network', `no door reaches the copy on ${active}`);
    return () => {
      for (const door of doors.all) {
        door.filter.clear();
        door.reopen();
      }
    };
  },
} as const satisfies Record<string, Fault>;
