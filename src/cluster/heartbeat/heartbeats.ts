/**
 * Heartbeats between the hosts, on every network that is not for clients only. They show which network works between
 * which hosts. That serves to choose a connection's network, to drop connections over a lost one early, and for the
 * status. They also carry each host's summary of the register (announcements.ts). They decide nothing about ownership:
 * a lost packet never causes a failover.
 */
import { nextTickMs, onNextTick } from '../../base/async/ticks.ts';
import type { Cancel, Clock } from '../../base/clock.ts';
import type { Logger } from '../../base/logger.ts';
import type { Random } from '../../base/random.ts';
import { addressOn, type ClusterNetwork, type HeartbeatSettings } from '../networks/cluster-network.ts';
import type { LinkState, LinkStatus } from '../networks/network-status.ts';
import type { Announcements, Announcer } from './announcements.ts';
import type { Datagrams } from './datagrams.ts';
import { encodeBeat, type HeartbeatSecret, parseBeat } from './heartbeat-codec.ts';
import { HeartbeatLink } from './heartbeat-link.ts';

export interface HeartbeatsOptions {
  readonly host: string;
  /** Called again when hosts have been added or removed. */
  readonly networks: () => readonly ClusterNetwork[];
  readonly secret: HeartbeatSecret;
  readonly datagrams: Datagrams;
  readonly announcements?: Pick<Announcements, 'own' | 'receive' | 'sendThrough'> | undefined;
  readonly clock: Clock;
  readonly random: Random;
  readonly logger: Logger;
  readonly onChange: (peer: string, network: string, state: LinkState, before: LinkState) => void;
}

/**
 * Hosts receive new settings at different times. For this long each uses the shorter interval and the longer timeout of
 * the old and new settings, so that a change does not make a network seem lost.
 */
const CHANGE_MS = 60_000;

interface HeartbeatRoute {
  readonly network: ClusterNetwork;
  readonly peer: string;
  readonly link: HeartbeatLink;
}

export class Heartbeats implements Announcer {
  readonly #options: HeartbeatsOptions;
  readonly #run: string;
  #ways: readonly HeartbeatRoute[];
  /** All other hosts, including those that share no network with heartbeats. */
  #peers: readonly string[];
  #cancels: Cancel[] = [];
  /** The settings in use, for each network on which heartbeats are sent. */
  readonly #settings = new Map<string, HeartbeatSettings>();
  readonly #changing = new Map<string, { readonly wanted: HeartbeatSettings; readonly cancel: Cancel }>();
  #refused = 0;
  #isStarted = false;
  #isStopped = false;

  constructor(options: HeartbeatsOptions) {
    this.#options = options;
    this.#run = options.random.bytes(8).toString('hex');
    this.#ways = waysOf(options, this.#run);
    this.#peers = peersOf(options);
    options.announcements?.sendThrough(this);
    options.datagrams.onDatagram((network, bytes) => this.#onDatagram(network, bytes));
  }

  start(): void {
    this.#isStarted = true;
    this.#startTicking();
  }

  /** Called when hosts have been added or removed. The state of the links to the other hosts is kept. */
  hostsChanged(): void {
    const before = this.#ways;
    this.#ways = waysOf(this.#options, this.#run).map((way) => {
      const known = before.find(({ network, peer }) => network.name === way.network.name && peer === way.peer);
      return known === undefined ? way : { ...way, link: known.link };
    });
    this.#peers = peersOf(this.#options);
    if (!this.#isStarted) return;
    for (const network of new Set(this.#ways.map((way) => way.network))) this.#changeSettings(network);
    this.#startTicking();
  }

  #startTicking(): void {
    for (const { network } of this.#ways) {
      if (this.#settings.has(network.name)) continue;
      this.#settings.set(network.name, network.heartbeat);
      this.#tick(network, this.#options.clock.monotonicMs());
    }
  }

  #changeSettings({ name, heartbeat }: ClusterNetwork): void {
    const inUse = this.#settings.get(name);
    if (inUse === undefined) return;
    const { wanted = inUse } = this.#changing.get(name) ?? {};
    if (isSame(wanted, heartbeat)) return this.#obey(name, inUse);
    this.#changing.get(name)?.cancel();
    this.#obey(name, mostTolerantOf(inUse, heartbeat));
    const cancel = this.#options.clock.after(CHANGE_MS, () => {
      this.#changing.delete(name);
      this.#obey(name, heartbeat);
    });
    this.#changing.set(name, { wanted: heartbeat, cancel });
  }

  #obey(name: string, settings: HeartbeatSettings): void {
    this.#settings.set(name, settings);
    for (const { network, link } of this.#ways) if (network.name === name) link.obey(settings);
  }

  stop(): void {
    this.#isStopped = true;
    for (const cancel of this.#cancels) cancel();
    for (const { cancel } of this.#changing.values()) cancel();
    this.#options.datagrams.close();
  }

  /** The number of datagrams that were rejected as forged, replayed, or from another cluster. */
  get refused(): number {
    return this.#refused;
  }

  status(): readonly LinkStatus[] {
    const nowMs = this.#options.clock.monotonicMs();
    return this.#ways.map(({ network, peer, link }) => ({
      network: network.name,
      peer,
      state: link.state,
      isLate: link.isLate(nowMs),
    }));
  }

  /** True only if that is known. A link without heartbeats does not count as down. */
  isDown(peer: string, network: string): boolean {
    const way = this.#wayTo(peer, network);
    return way !== undefined && (way.link.state === 'down' || way.link.state === 'one-way');
  }

  /** One network per peer is enough: the periodic heartbeats repeat the summary on all of them. */
  announce(): void {
    if (this.#isStopped) return;
    const nowMs = this.#options.clock.monotonicMs();
    for (const peer of this.#peers) {
      const route = this.#announcingRoute(peer, nowMs);
      if (route !== undefined) this.#send(route, nowMs);
    }
  }

  hearsEveryPeer(): boolean {
    const nowMs = this.#options.clock.monotonicMs();
    return this.#peers.every((peer) => this.#announcingRoute(peer, nowMs) !== undefined);
  }

  silentMs(host: string): number | undefined {
    const nowMs = this.#options.clock.monotonicMs();
    const times = this.#ways.flatMap(({ peer, link }) => (peer === host ? (link.silentMs(nowMs) ?? []) : []));
    return times.length === 0 ? undefined : Math.min(...times);
  }

  #announcingRoute(to: string, nowMs: number): HeartbeatRoute | undefined {
    return this.#ways.find(
      ({ peer, link }) => peer === to && link.state === 'up' && link.isAnnouncing && !link.isLate(nowMs),
    );
  }

  #wayTo(peer: string, network: string): HeartbeatRoute | undefined {
    return this.#ways.find((way) => way.peer === peer && way.network.name === network);
  }

  #tick(network: ClusterNetwork, dueMs: number): void {
    if (this.#isStopped) return;
    const { clock } = this.#options;
    const nowMs = clock.monotonicMs();
    const { intervalMs } = this.#settings.get(network.name) ?? network.heartbeat;
    for (const way of this.#ways) {
      if (way.network.name !== network.name) continue;
      if (nowMs - dueMs > intervalMs) way.link.stoodStill(nowMs - dueMs);
      this.#send(way, nowMs);
      this.#update(way, nowMs);
    }
    const nextMs = nextTickMs(nowMs, { intervalMs });
    const cancel = onNextTick(clock, { intervalMs }, () => {
      this.#cancels = this.#cancels.filter((other) => other !== cancel);
      this.#tick(network, nextMs);
    });
    this.#cancels.push(cancel);
  }

  #send({ network, peer, link }: HeartbeatRoute, nowMs: number): void {
    const { host, secret, datagrams, announcements } = this.#options;
    const summary = announcements?.own;
    const beat = { from: host, to: peer, network: network.name, run: this.#run, ...link.next(nowMs) };
    datagrams.send(network.name, peer, encodeBeat(summary === undefined ? beat : { ...beat, summary }, secret));
  }

  #update({ network, peer, link }: HeartbeatRoute, nowMs: number): void {
    const before = link.state;
    const state = link.update(nowMs);
    if (state === before) return;
    const { logger, onChange } = this.#options;
    if (state === 'up') logger.info({ network: network.name, peer, state }, 'a network is up');
    else logger.warn({ network: network.name, peer, state }, 'a network is lost');
    onChange(peer, network.name, state, before);
  }

  #onDatagram(network: string, bytes: Buffer): void {
    const { host, secret, clock, announcements } = this.#options;
    const beat = parseBeat(bytes, secret);
    const way = beat && beat.to === host && beat.network === network ? this.#wayTo(beat.from, network) : undefined;
    const received = (beat && way?.link.receive(beat, clock.monotonicMs())) ?? 'refused';
    if (received === 'refused') this.#refused += 1;
    if (received === 'counted' && beat?.summary !== undefined) announcements?.receive(beat.from, beat.summary);
  }
}

/** Whether the peer's heartbeats are missing on every network that has them. */
export function isUnheard(links: readonly LinkStatus[], to: string): boolean {
  const own = links.filter(({ peer }) => peer === to);
  return own.length > 0 && own.every(({ state }) => state === 'down');
}

function isSame(one: HeartbeatSettings, other: HeartbeatSettings): boolean {
  return one.intervalMs === other.intervalMs && one.toleratedMissed === other.toleratedMissed;
}

function mostTolerantOf(one: HeartbeatSettings, other: HeartbeatSettings): HeartbeatSettings {
  const intervalMs = Math.min(one.intervalMs, other.intervalMs);
  const toleranceMs = Math.max(one.intervalMs * one.toleratedMissed, other.intervalMs * other.toleratedMissed);
  return { intervalMs, toleratedMissed: Math.ceil(toleranceMs / intervalMs) };
}

function peersOf({ host, networks }: HeartbeatsOptions): readonly string[] {
  const hosts = new Set(networks().flatMap(({ addresses }) => Object.keys(addresses)));
  return [...hosts].filter((peer) => peer !== host);
}

function waysOf({ host, networks, clock }: HeartbeatsOptions, run: string): readonly HeartbeatRoute[] {
  const nowMs = clock.monotonicMs();
  return networks()
    .filter((network) => network.role !== 'public' && addressOn(network, host) !== undefined)
    .flatMap((network) =>
      Object.keys(network.addresses)
        .filter((peer) => peer !== host)
        .map((peer) => ({ network, peer, link: new HeartbeatLink(network.heartbeat, run, nowMs, clock) })),
    );
}
