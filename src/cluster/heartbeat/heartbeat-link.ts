/**
 * Tracks whether the link to one other host over one network is up. Its inputs are received heartbeats, the time, and
 * pauses of this process.
 *
 * A heartbeat counts only when it echoes the run id that this process drew at its start. That proves that both
 * directions work, and that it is not a replay. Within a run the sequence must grow, and a peer's run that was followed
 * by another never counts again.
 *
 * A link that was down is up again only after several heartbeats in a row, because a flapping network is not worth
 * switching to while the others carry the traffic.
 */
import { type ScaledClock, scaledMs, timeoutScaleOf } from '../../base/async/timeout-scale.ts';
import { BoundedMap } from '../../base/bounded-map.ts';
import { defaultHeartbeat, type HeartbeatSettings } from '../networks/cluster-network.ts';
import type { LinkState } from '../networks/network-status.ts';
import { type Beat, NOBODY_HEARD } from './heartbeat-codec.ts';

export type Received = 'counted' | 'greeting' | 'refused';

/**
 * Whether connections over the link should be dropped. Not when a link that was down starts to work one way: it is
 * recovering, and a connection made since is better evidence than heartbeats.
 */
export function isLoss(before: LinkState, after: LinkState): boolean {
  const isLost = (state: LinkState): boolean => state === 'down' || state === 'one-way';
  return isLost(after) && !isLost(before);
}

/** Heartbeats in a row after which a network that was down is up again. */
const RECOVERY_BEATS = 4;
/** The earlier runs of one peer that are remembered, and so the peer's restarts that one run of ours can tell apart. */
const MAX_RETIRED_RUNS = 256;

export class HeartbeatLink {
  #settings: HeartbeatSettings;
  readonly #ownRun: string;
  readonly #clock: ScaledClock;
  #sequence = 0;
  #peerRun = NOBODY_HEARD;
  #peerSequence = 0;
  /** A run of the peer that has not yet proved that it receives this host's heartbeats. */
  #greetingRun = NOBODY_HEARD;
  #greetedAtMs = Number.NEGATIVE_INFINITY;
  readonly #retiredRuns = new BoundedMap<string, true>(MAX_RETIRED_RUNS);
  /** The last run of the peer that has sent a summary of the register. */
  #announcingRun: string | undefined;
  #heardAtMs: number;
  /** When a restarted peer first greeted, if none of its heartbeats has counted since. */
  #restartedAtMs: number | undefined;
  #beatsInRow = 0;
  #state: LinkState = 'starting';

  constructor(settings: HeartbeatSettings, ownRun: string, nowMs: number, clock: ScaledClock = {}) {
    this.#clock = clock;
    this.#settings = settings;
    this.#ownRun = ownRun;
    this.#heardAtMs = nowMs;
  }

  get state(): LinkState {
    return this.#state;
  }

  /** Whether the peer's present run sends summaries. */
  get isAnnouncing(): boolean {
    return this.#announcingRun === this.#peerRun;
  }

  /** Undefined until a heartbeat has counted. */
  silentMs(nowMs: number): number | undefined {
    return this.#peerRun === NOBODY_HEARD ? undefined : nowMs - this.#heardAtMs;
  }

  obey(settings: HeartbeatSettings): void {
    this.#settings = settings;
  }

  /**
   * The next datagram to the peer. A peer whose heartbeats no longer arrive is notified soon, because it may still
   * receive all heartbeats and assume that all is well.
   */
  next(nowMs: number): { readonly sequence: number; readonly echo: string } {
    this.#sequence += 1;
    if (this.#peerRun !== NOBODY_HEARD && !this.#isSilent(nowMs))
      return { sequence: this.#sequence, echo: this.#peerRun };
    const isGreeting = nowMs - this.#greetedAtMs <= this.#toleranceMs;
    return { sequence: this.#sequence, echo: isGreeting ? this.#greetingRun : NOBODY_HEARD };
  }

  receive(beat: Pick<Beat, 'run' | 'echo' | 'sequence' | 'summary'>, nowMs: number): Received {
    if (this.#retiredRuns.has(beat.run) || beat.run === NOBODY_HEARD) return 'refused';
    if (beat.run === this.#peerRun && beat.sequence <= this.#peerSequence) return 'refused';
    if (beat.echo !== this.#ownRun) {
      if (beat.run !== this.#peerRun) this.#restartedAtMs ??= nowMs;
      this.#greetingRun = beat.run;
      this.#greetedAtMs = nowMs;
      return 'greeting';
    }
    this.#adopt(beat.run);
    this.#peerSequence = beat.sequence;
    if (beat.summary !== undefined) this.#announcingRun = beat.run;
    this.#heardAtMs = nowMs;
    this.#restartedAtMs = undefined;
    this.#beatsInRow += 1;
    return 'counted';
  }

  #adopt(run: string): void {
    if (run === this.#peerRun) return;
    if (this.#peerRun !== NOBODY_HEARD) this.#retiredRuns.set(this.#peerRun, true);
    this.#peerRun = run;
  }

  /** This process was paused for that long, so the heartbeats that it missed say nothing about the network. */
  stoodStill(forMs: number): void {
    this.#heardAtMs += forMs;
  }

  update(nowMs: number): LinkState {
    const silentMs = nowMs - this.#heardAtMs;
    if (silentMs > this.#toleranceMs) {
      // The silence was that of the peer's earlier run. A verdict now would close the connections of its new one.
      if (this.#state === 'up' && nowMs - (this.#restartedAtMs ?? Number.NEGATIVE_INFINITY) < this.#toleranceMs / 2)
        return this.#state;
      this.#beatsInRow = 0;
      this.#state = nowMs - this.#greetedAtMs <= this.#toleranceMs ? 'one-way' : 'down';
    } else if (this.#beatsInRow > 0 && (this.#state === 'starting' || this.#beatsInRow >= RECOVERY_BEATS)) {
      this.#state = 'up';
    }
    return this.#state;
  }

  /**
   * Whether half of the tolerated heartbeats are missing, here or as the peer reports. That only causes a closer check.
   */
  isLate(nowMs: number): boolean {
    const isMissed = this.#greetingRun === this.#peerRun && this.#greetedAtMs > this.#heardAtMs;
    return isMissed || this.#isSilent(nowMs);
  }

  #isSilent(nowMs: number): boolean {
    return nowMs - this.#heardAtMs > this.#toleranceMs / 2;
  }

  /** With a longer takeover time, a slow peer gets at least the default tolerance, scaled. */
  get #toleranceMs(): number {
    const configuredMs = toleranceOf(this.#settings);
    if (timeoutScaleOf(this.#clock) === 1) return configuredMs;
    return Math.max(configuredMs, scaledMs(this.#clock, toleranceOf(defaultHeartbeat)));
  }
}

function toleranceOf({ intervalMs, toleratedMissed }: HeartbeatSettings): number {
  return intervalMs * toleratedMissed;
}
