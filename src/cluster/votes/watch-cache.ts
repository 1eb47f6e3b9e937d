/**
 * Serves a watcher's polls from the last document that this host has read or decided, for as long as the heartbeats
 * show that only leases have changed (C18). It also makes this host's summary for the heartbeats. It does for votes
 * what etcd/key-watches.ts does for etcd.
 */
import { crc32 } from '../../base/checksum.ts';
import type { Clock } from '../../base/clock.ts';
import { reasonToRead, withAnnouncedRenewals } from '../decisions/watch.ts';
import type { Announced, Announcements } from '../heartbeat/announcements.ts';
import { type ClockReading, elapsedMs, readClock } from '../lease.ts';
import { MAX_BALLOT_LEAP } from '../limits.ts';
import { needsLift } from '../register/format-level.ts';
import { member, type RegisterDocument } from '../register/register-document.ts';
import type { WatchedAcceptor } from './watched-acceptor.ts';

export interface WatchCacheOptions {
  readonly announcements: Announcements;
  readonly acceptors: readonly WatchedAcceptor[];
  readonly clock: Clock;
}

interface Cached {
  readonly document: RegisterDocument;
  readonly checksum: number;
  readonly sent: ClockReading;
  readonly receivedMs: number;
}

export class WatchCache {
  readonly #options: WatchCacheOptions;
  #cached: Cached | undefined;
  /** The nodes as the last poll from the cache showed them. */
  #shown: RegisterDocument['nodes'] = {};
  /** The hosts that announced a renewal which the register lacked, with the counter that it had instead. */
  readonly #refuted = new Map<string, number>();

  constructor(options: WatchCacheOptions) {
    this.#options = options;
  }

  /** Undefined if the register must be read. */
  current(): RegisterDocument | undefined {
    const { announcements, acceptors, clock } = this.#options;
    const { hearsEveryPeer, timing } = announcements;
    if (this.#cached === undefined || this.#cached.sent.monotonicMs <= announcements.readDueMs) return undefined;
    const { document, checksum, sent } = this.#cached;
    const announced = this.#credible();
    const now = readClock(clock);
    const nowMs = now.monotonicMs;
    // A single vote has nothing to be compared with, so reading it would not restore the trust.
    const areVotesHealthy = acceptors.every(
      ({ trust, silentSinceMs = nowMs }) =>
        (trust.isTrusted || acceptors.length === 1) && nowMs - silentSinceMs < timing.watchMs,
    );
    const ageMs = elapsedMs(sent, now);
    const reason = reasonToRead(
      { document, checksum, ageMs, nowMs, announced, hearsEveryPeer, areVotesHealthy },
      timing,
    );
    if (reason !== undefined) return undefined;
    const shown = withAnnouncedRenewals(document, sent.monotonicMs, announced);
    this.#shown = shown.nodes;
    return shown;
  }

  /** Each false renewal would restart the grace period, so a refuted host is polled until its counter really moves. */
  #credible(): ReadonlyMap<string, Announced> {
    const { byHost } = this.#options.announcements;
    if (this.#refuted.size === 0) return byHost;
    const credible = (host: string, each: Announced): Announced =>
      this.#refuted.has(host) ? { ...each, lease: 0, isLate: true } : each;
    return new Map([...byHost].map(([host, each]) => [host, credible(host, each)]));
  }

  #noteRefuted({ nodes }: RegisterDocument): void {
    for (const [host, lease] of this.#refuted) if (member(nodes, host)?.lease !== lease) this.#refuted.delete(host);
    for (const [host, { incarnation, lease }] of Object.entries(nodes)) {
      const shown = member(this.#shown, host);
      if (shown?.incarnation === incarnation && shown.lease > lease) this.#refuted.set(host, lease);
    }
    this.#shown = {};
  }

  /** Each announced version has used a ballot. A ballot that ignored them would be refused. */
  get unreadVersions(): number {
    const known = this.#cached?.document.version ?? Number.POSITIVE_INFINITY;
    const unread = [...this.#options.announcements.byHost.values()].map(({ version }) => version - known);
    return Math.min(Math.max(0, ...unread), MAX_BALLOT_LEAP);
  }

  /** `sent`: when the request was sent. */
  noteRead(document: RegisterDocument, sent: ClockReading): void {
    const cached = this.#store(document, sent);
    if (cached !== undefined) this.#options.announcements.noteRead(document, cached.checksum);
  }

  noteDecided(document: RegisterDocument, sent: ClockReading): void {
    const cached = this.#store(document, sent);
    if (cached !== undefined) this.#options.announcements.noteDecided(document, cached.checksum);
  }

  /** A request has found no majority, so the next poll must not report one. */
  noteFailure(): void {
    this.#options.announcements.requestRead();
  }

  #store(document: RegisterDocument, sent: ClockReading): Cached | undefined {
    const known = this.#cached;
    // Responses may overtake each other. An older version in response to a later request is a rollback.
    const isOvertaken = known && sent.monotonicMs < known.receivedMs && document.version < known.document.version;
    if (isOvertaken === true) return undefined;
    // Before the lift, a peer may discard heartbeats with a summary, and take the network for lost.
    if (needsLift(document)) return undefined;
    this.#noteRefuted(document);
    const checksum = document === known?.document ? known.checksum : checksumOf(document);
    this.#cached = { document, checksum, sent, receivedMs: this.#options.clock.monotonicMs() };
    return this.#cached;
  }
}

/** `document` is as the parser returned it, so its keys have the same order on every host. */
function checksumOf({ version: _version, nodes, ...rest }: RegisterDocument): number {
  const steady = Object.entries(nodes).map(([host, { lease: _lease, ...node }]) => [host, node]);
  return crc32(Buffer.from(JSON.stringify([rest, steady])));
}
