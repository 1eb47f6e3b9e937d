/**
 * What the hosts announce about the register in their heartbeats (C18): this host's summary, and the last one of each
 * peer. It connects the register (votes/watch-cache.ts), the heartbeats and the cluster service, which are created
 * separately. An announcement saves a watcher a read. It is never the reason for a change.
 */
import type { Clock } from '../../base/clock.ts';
import { member, type RegisterDocument } from '../register/register-document.ts';
import type { ClusterTiming } from '../timing.ts';

export interface RegisterSummary {
  /** The version of the newest register document that the sender knows. */
  readonly version: number;
  /** That document's checksum. It omits the version and the lease counters, so a renewal alone does not change it. */
  readonly checksum: number;
  /** The sender's last renewal that the register confirmed. Both are 0 if there is none. */
  readonly incarnation: number;
  readonly lease: number;
}

export interface Announced extends RegisterSummary {
  /** When this lease counter first arrived, on the monotonic clock. */
  readonly renewedMs: number;
  /** A read had shown this counter before it arrived. A slow heartbeat says nothing about the present. */
  readonly isLate: boolean;
  readonly receivedMs: number;
}

type KnownDocument = Pick<RegisterDocument, 'version' | 'nodes'>;

export interface Announcer {
  /** Sends a heartbeat to every peer now. */
  announce(): void;
  /** Whether every other host of the cluster sends timely heartbeats with a summary. */
  hearsEveryPeer(): boolean;
  /** The time since that host's last heartbeat on any network; undefined if none has come. */
  silentMs(host: string): number | undefined;
}

export interface AnnouncementsOptions {
  readonly host: string;
  readonly clock: Pick<Clock, 'monotonicMs'>;
  readonly timing: Pick<ClusterTiming, 'renewalMs' | 'watchMs'>;
}

export class Announcements {
  readonly timing: AnnouncementsOptions['timing'];
  readonly #host: string;
  readonly #clock: AnnouncementsOptions['clock'];
  readonly #byHost = new Map<string, Announced>();
  #readNodes: RegisterDocument['nodes'] = {};
  #announcer: Announcer | undefined;
  #onNews: () => void = () => undefined;
  #readDueMs = Number.NEGATIVE_INFINITY;

  constructor({ host, clock, timing }: AnnouncementsOptions) {
    this.timing = timing;
    this.#host = host;
    this.#clock = clock;
  }

  /** This host is included, so its own failing renewals count like those of a peer. */
  get byHost(): ReadonlyMap<string, Announced> {
    return this.#byHost;
  }

  /** Undefined until this host has read a register that needs no lift. */
  get own(): RegisterSummary | undefined {
    return this.#byHost.get(this.#host);
  }

  get hearsEveryPeer(): boolean {
    return this.#announcer?.hearsEveryPeer() ?? false;
  }

  silentMs(host: string): number | undefined {
    return this.#announcer?.silentMs(host);
  }

  /** A read that was sent at or before this time must be repeated. */
  get readDueMs(): number {
    return this.#readDueMs;
  }

  requestRead(): void {
    this.#readDueMs = this.#clock.monotonicMs();
  }

  sendThrough(announcer: Announcer): void {
    this.#announcer = announcer;
  }

  /** One listener. It is called when a peer announces a renewal or a change. */
  onNews(listener: () => void): void {
    this.#onNews = listener;
  }

  /** This host has read the register. The next periodic heartbeat carries the result. */
  noteRead({ version, nodes }: KnownDocument, checksum: number): void {
    const { incarnation = 0, lease = 0 } = this.own ?? {};
    this.#store(this.#host, { version, checksum, incarnation, lease });
    this.#readNodes = nodes;
  }

  /** The register has confirmed a change of this host. */
  noteDecided({ version, nodes }: KnownDocument, checksum: number): void {
    const { incarnation = 0, lease = 0 } = member(nodes, this.#host) ?? {};
    if (this.#store(this.#host, { version, checksum, incarnation, lease })) this.#announcer?.announce();
    this.#readNodes = nodes;
  }

  /** A lower version was overtaken on another network. If it persists, the peer was restarted or rolled back. */
  receive(peer: string, summary: RegisterSummary): void {
    const known = this.#byHost.get(peer);
    const isRecent = known !== undefined && this.#clock.monotonicMs() - known.receivedMs < this.timing.renewalMs;
    if (isRecent && summary.version < known.version) return;
    if (this.#store(peer, summary)) this.#onNews();
  }

  /** True if the summary shows a renewal or a change. */
  #store(host: string, { version, checksum, incarnation, lease }: RegisterSummary): boolean {
    const receivedMs = this.#clock.monotonicMs();
    const known = this.#byHost.get(host);
    const isSameLease = known?.incarnation === incarnation && known.lease === lease;
    const read = member(this.#readNodes, host);
    const arrival = { renewedMs: receivedMs, isLate: read?.incarnation === incarnation && read.lease >= lease };
    const { renewedMs, isLate } = isSameLease ? known : arrival;
    this.#byHost.set(host, { version, checksum, incarnation, lease, renewedMs, isLate, receivedMs });
    return !isSameLease || known.checksum !== checksum;
  }
}
