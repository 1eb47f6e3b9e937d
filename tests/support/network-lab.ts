/**
 * Machines with network cards of their own on this one: a network namespace for each, and one more for the switch that
 * their cables go to. Nothing of it reaches the network of the machine that it runs on. Linux, and root.
 */
import { execFileSync } from 'node:child_process';
import { existsSync } from 'node:fs';

export interface Cable {
  /** The network card that it is in, as the machine calls it. */
  readonly card: string;
  /** Of the switch: cables in one bridge reach each other. */
  readonly bridge: string;
  /** With the length of the subnet. */
  readonly addresses: readonly string[];
}

function ip(...words: readonly string[]): void {
  execFileSync('ip', words, { stdio: ['ignore', 'ignore', 'pipe'] });
}

/** Why there can be none here; false: there can. */
export function skipWithoutLab(): string | false {
  if (process.platform !== 'linux' || process.getuid?.() !== 0) return 'network namespaces need Linux and root';
  return existsSync('/sbin/ip') || existsSync('/usr/sbin/ip') || existsSync('/bin/ip') ? false : 'ip is not installed';
}

export class NetworkLab {
  readonly #prefix = `hf${process.pid}`;
  readonly #switch = this.space('switch');
  readonly #machines: string[] = [];
  readonly #ends = new Map<string, string>();

  constructor(bridges: readonly string[]) {
    ip('netns', 'add', this.#switch);
    for (const bridge of bridges) {
      ip('-n', this.#switch, 'link', 'add', bridge, 'type', 'bridge');
      ip('-n', this.#switch, 'link', 'set', bridge, 'up');
    }
  }

  addMachine(name: string, cables: readonly Cable[]): void {
    const space = this.space(name);
    ip('netns', 'add', space);
    this.#machines.push(space);
    ip('-n', space, 'link', 'set', 'lo', 'up');
    for (const { card, bridge, addresses } of cables) {
      const end = `port${this.#ends.size}`;
      this.#ends.set(`${name} ${card}`, end);
      ip('-n', this.#switch, 'link', 'add', end, 'type', 'veth', 'peer', 'name', card, 'netns', space);
      ip('-n', this.#switch, 'link', 'set', end, 'master', bridge, 'up');
      for (const address of addresses) this.giveAddress(name, card, address);
      ip('-n', space, 'link', 'set', card, 'up');
    }
  }

  /** A port of the switch for a virtual machine, whose emulator must run in `space('switch')`. */
  addTap(name: string, bridge: string): void {
    ip('-n', this.#switch, 'tuntap', 'add', name, 'mode', 'tap');
    ip('-n', this.#switch, 'link', 'set', name, 'master', bridge, 'up');
  }

  /** As when somebody types it on that machine. */
  giveAddress(machine: string, card: string, address: string): void {
    ip('-n', this.space(machine), 'addr', 'add', address, 'dev', card, ...withoutLooking(address));
  }

  takeAddress(machine: string, card: string, address: string): void {
    ip('-n', this.space(machine), 'addr', 'del', address, 'dev', card);
  }

  /** Has the effect of an announcement: the machine asks again who has an address. */
  forgetNeighbours(machine: string): void {
    ip('-n', this.space(machine), 'neigh', 'flush', 'all');
  }

  hardwareAddress(machine: string, card: string): string {
    const words = ['-n', this.space(machine), '-o', 'link', 'show', 'dev', card];
    return / link\/ether (\S+)/.exec(execFileSync('ip', words, { encoding: 'utf8' }))?.[1] ?? '';
  }

  /** For `ip netns exec`. */
  space(machine: string): string {
    return `${this.#prefix}-${machine}`;
  }

  /** The machine sees that its cable is out. */
  pull(machine: string, card: string): void {
    ip('-n', this.#switch, 'link', 'set', this.#end(machine, card), 'down');
  }

  plug(machine: string, card: string): void {
    ip('-n', this.#switch, 'link', 'set', this.#end(machine, card), 'up');
  }

  cardsOf(machine: string): readonly string[] {
    return [...this.#ends.keys()].flatMap((name) =>
      name.startsWith(`${machine} `) ? name.slice(machine.length + 1) : [],
    );
  }

  /** Whether the machine has the address, and an established connection there with a client's port. */
  serves(machine: string, address: string, clientPort: number): boolean {
    const shows = (program: string, ...words: readonly string[]): boolean =>
      execFileSync('ip', ['netns', 'exec', this.space(machine), program, ...words], { stdio: 'pipe' }).length > 0;
    const connection = ['state', 'established', 'src', `[${address}]`, 'dport', '=', `:${clientPort}`];
    return shows('ip', 'addr', 'show', 'to', address) && shows('ss', '-Htn', ...connection);
  }

  /** Nothing passes, and the card knows of nothing: a switch that has lost its mind. */
  isolate(machine: string, card: string): void {
    ip('-n', this.#switch, 'link', 'set', this.#end(machine, card), 'nomaster');
  }

  join(machine: string, card: string, bridge: string): void {
    ip('-n', this.#switch, 'link', 'set', this.#end(machine, card), 'master', bridge);
  }

  /** The machine is heard by the others on this network, and hears none of them. */
  deafen(machine: string, card: string): void {
    this.#setPort(machine, card, 'off');
  }

  undeafen(machine: string, card: string): void {
    this.#setPort(machine, card, 'on');
  }

  /** The machine hears the others on this network, and none of them hears it. */
  mute(machine: string, card: string): void {
    execFileSync('tc', ['-n', this.space(machine), 'qdisc', 'replace', 'dev', card, 'root', 'pfifo', 'limit', '0']);
  }

  unmute(machine: string, card: string): void {
    execFileSync('tc', ['-n', this.space(machine), 'qdisc', 'del', 'dev', card, 'root']);
  }

  /** A port that nobody is known to be at, and to which nothing is sent on trial. */
  #setPort(machine: string, card: string, to: 'on' | 'off'): void {
    const flags = ['learning', 'flood', 'mcast_flood', 'bcast_flood'].flatMap((flag) => [flag, to]);
    ip('-n', this.#switch, 'link', 'set', this.#end(machine, card), 'type', 'bridge_slave', ...flags, 'fdb_flush');
  }

  /** Those that still run there keep a namespace for themselves, out of everybody's reach. */
  remove(): void {
    for (const space of [...this.#machines, this.#switch]) ip('netns', 'del', space);
  }

  #end(machine: string, card: string): string {
    const end = this.#ends.get(`${machine} ${card}`);
    if (end === undefined) throw new Error(`${machine} has no card ${card}`);
    return end;
  }
}

/** An IPv6 address is usable at once. */
function withoutLooking(address: string): readonly string[] {
  return address.includes(':') ? ['nodad'] : [];
}
