/**
 * Connects a logged-in client to its session in the active copy's process, and survives a failover. It knows neither
 * protocols nor sockets, so the simulator runs it too. Back-pressure applies in both directions.
 *
 * The session attaches a resume state to each complete response. When its channel closes or another copy becomes
 * active, the relay opens a session on the next copy with that state, and replays the input that has had no response.
 * The client notices only a delay. A client that has received part of a response cannot be resumed. It is disconnected
 * at once, so that it reconnects sooner.
 */
import { scaledMs, unscaledMs } from '../../base/async/timeout-scale.ts';
import { type Clock, sleep } from '../../base/clock.ts';
import type { Logger } from '../../base/logger.ts';
import { messageOf } from '../../base/problem.ts';
import type { Admission } from '../../base/wire/admission.ts';
import { type Channel, frameLength } from '../../base/wire/network.ts';
import type { ReadScheduler } from '../../base/wire/read-scheduler.ts';
import type { ActiveCopy } from '../../copy-api/client/active-copy.ts';
import { type CopyFinder, mayLackSince } from '../../copy-api/client/copy-finder.ts';
import type { CopyLanes } from '../../copy-api/client/copy-lanes.ts';
import { copyEndpoint, encodeHello } from '../../copy-api/copy-protocol.ts';
import { relayLimits } from '../limits.ts';
import type { FrontProtocol, LoginHandover } from './protocol.ts';
import { type ReplayBudget, ReplayBuffer } from './replay-buffer.ts';

export interface RelayedClient {
  /** Calls `taken` when the buffer may be reused. Returns false if the client lags, until `onDrained` is called. */
  send(bytes: Buffer, taken: () => void): boolean;
  pause(): void;
  resume(): void;
  close(reason: string): void;
  /** Compresses all further traffic with the client. Absent if the connection cannot do that. */
  compress?(): void;
}

/** Shared by all clients of a front end. */
export interface RelayParts {
  readonly protocol: Pick<FrontProtocol, 'name' | 'service'>;
  readonly admission: Admission;
  readonly lanes: CopyLanes;
  readonly unanswered: ReplayBudget;
  readonly reading: ReadScheduler;
  readonly clock: Clock;
  readonly logger: Logger;
}

export interface RelayOptions extends RelayParts {
  readonly client: RelayedClient;
  readonly finder: CopyFinder;
  readonly mailboxId: number;
  /** The mailbox's GUID. */
  readonly guid?: string | undefined;
  /** The user's GUID, if the user has opened another user's mailbox. */
  readonly delegateGuid?: string | undefined;
  /** 32 unguessable hex digits. A frame that starts with them has a resume state as its first line. */
  readonly restMark: string;
}

export class SessionRelay {
  readonly #options: RelayOptions;
  #channel: Channel | undefined;
  #stopWatching: (() => void) | undefined;
  /** The state that the session last reported. Undefined if it has sent a frame without one since. */
  #resumeState: { readonly compressed?: boolean } | undefined;
  #replay: ReplayBuffer;
  /** The number of continuation requests (`+`) that the client has received since the resume state. */
  #invited = 0;
  /** The deadline of a resume in progress. The new session's first frame clears it. */
  #resumeUntilMs: number | undefined;
  /** Set until the new session has sent its first frame (admission.ts). */
  #freePlace: (() => void) | undefined;
  #isCompressed = false;
  #isClosed = false;

  constructor(options: RelayOptions) {
    this.#options = options;
    this.#replay = new ReplayBuffer(options.unanswered);
  }

  /** True between two responses, if the session has reported its state. */
  get isResumable(): boolean {
    return this.#resumeState !== undefined;
  }

  /** Returns false if no copy is reachable. Otherwise it calls `handOver` and starts forwarding. */
  async begin(handOver: () => LoginHandover): Promise<boolean> {
    const opened = await this.#open();
    if (opened === undefined) return false;
    const { tag, rest } = handOver();
    this.#join(opened.channel, opened.copy.epoch, { tag });
    if (rest.length > 0) this.#sendToSession(opened.channel, rest);
    this.#options.client.resume();
    return true;
  }

  forward(bytes: Buffer): void {
    const channel = this.#channel;
    if (channel === undefined || this.#isClosed) return;
    this.#sendToSession(channel, bytes);
    const { unsentBytes, shortChunkBytes } = relayLimits;
    if (bytes.length <= shortChunkBytes && channel.unsentBytes <= unsentBytes) return;
    const { client, reading } = this.#options;
    client.pause();
    const readOn = (): void => {
      // A closed channel also counts as drained. Input read before the next channel exists would be lost.
      if (this.#channel === channel) client.resume();
    };
    void channel.drained(unsentBytes).then(() => reading.spend(bytes.length, readOn));
  }

  onDrained(): void {
    this.#channel?.resume?.();
  }

  close(reason: string): void {
    if (this.#isClosed) return;
    this.#isClosed = true;
    this.#stopWatching?.();
    this.#leavePlace();
    this.#channel?.close(reason);
    this.#replay.clear();
    this.#options.client.close(reason);
  }

  /** Waits for the session's turn, and opens a channel to the copy that is active then. */
  async #open(): Promise<{ readonly copy: ActiveCopy; readonly channel: Channel } | undefined> {
    const { admission, finder, mailboxId } = this.#options;
    this.#freePlace = await admission.session(finder.storageGroup, mailboxId);
    const copy = this.#isClosed ? undefined : finder.active();
    const channel = copy && (await this.#connect(copy));
    if (copy !== undefined && channel !== undefined) return { copy, channel };
    this.#leavePlace();
    return undefined;
  }

  async #connect({ host }: ActiveCopy): Promise<Channel | undefined> {
    const { lanes, finder, logger, protocol } = this.#options;
    try {
      const channel = await lanes.open(copyEndpoint(host, finder.storageGroup), relayLimits.connectTimeoutMs);
      if (!this.#isClosed) return channel;
      channel.close('the client left');
    } catch (error) {
      logger.warn({ host, error: messageOf(error) }, `${protocol.name}: the active copy cannot be reached`);
    }
    return undefined;
  }

  #leavePlace(): void {
    this.#freePlace?.();
    this.#freePlace = undefined;
  }

  /** `input` is replayed to the new session. The previous copy may already have executed it. */
  #join(channel: Channel, epoch: number, how: { tag: string; resume?: object }, input: readonly Buffer[] = []): void {
    const { finder, mailboxId, guid, delegateGuid, restMark, protocol, unanswered, client } = this.#options;
    this.#channel = channel;
    this.#resumeState = how.resume;
    channel.onClose((reason) => this.#leave(channel, epoch, reason));
    channel.onFrame((bytes) => this.#onFrame(channel, bytes));
    this.#stopWatching = finder.onChange((active) => {
      if (active !== undefined && active.epoch > epoch) this.#leave(channel, epoch, 'another copy became active');
    });
    const repeatedBytes = frameLength(input);
    const again = { ...(repeatedBytes > 0 && { repeatedBytes }), invited: this.#invited };
    const opened = { mailboxId, guid, ...(delegateGuid !== undefined && { isDelegate: true, delegateGuid }) };
    const abilities = client.compress && { compresses: true };
    channel.send(encodeHello({ service: protocol.service, ...opened, restMark, ...abilities, ...how, ...again }));
    this.#replay.clear();
    this.#replay = new ReplayBuffer(unanswered);
    for (const bytes of input) this.#sendToSession(channel, bytes);
  }

  #leave(channel: Channel, epoch: number, reason: string): void {
    if (this.#channel !== channel) return;
    this.#channel = undefined;
    this.#stopWatching?.();
    this.#leavePlace();
    channel.close(reason);
    const input = this.#replay.pieces;
    if (this.#resumeState === undefined || input === undefined || this.#isClosed) return this.close(reason);
    this.#resume(epoch, this.#resumeState, input).catch((error: unknown) => this.close(messageOf(error)));
  }

  /** Resumes on the next active copy, unless a lossy failover may have dropped what the client has seen. */
  async #resume(epoch: number, state: object, input: readonly Buffer[]): Promise<void> {
    const { clock, finder, client } = this.#options;
    // Stay paused until the new session responds: a copy that is just dying would lose the client's input.
    client.pause();
    const deadlineMs = this.#resumeUntilMs ?? clock.monotonicMs() + scaledMs(clock, relayLimits.resumeTimeoutMs);
    this.#resumeUntilMs = deadlineMs;
    while (!this.#isClosed && clock.monotonicMs() < deadlineMs) {
      const copy = await finder.whenActive(unscaledMs(clock, deadlineMs - clock.monotonicMs()));
      if (copy === undefined || mayLackSince(copy, epoch)) break;
      // This may be the copy that has just failed, if the failure is not known yet.
      if (copy.epoch <= epoch) await sleep(clock, relayLimits.resumePauseMs);
      const opened = await this.#open();
      if (opened === undefined) await sleep(clock, relayLimits.resumePauseMs);
      // Another failover may have happened while the session waited for its turn.
      else if (mayLackSince(opened.copy, epoch)) opened.channel.close('the copy may lack what the client has seen');
      else return this.#join(opened.channel, opened.copy.epoch, { tag: '*', resume: state }, input);
      this.#leavePlace();
    }
    this.close('no copy could resume the session');
  }

  #onFrame(channel: Channel, frame: Buffer): void {
    const { client, restMark } = this.#options;
    this.#leavePlace();
    if (this.#resumeUntilMs !== undefined) client.resume();
    this.#resumeUntilMs = undefined;
    this.#resumeState = undefined;
    const input = frame.toString('latin1', 0, restMark.length) === restMark ? this.#takeState(frame) : frame;
    if (input.length === 0) channel.giveBack?.(frame);
    else if (!client.send(input, () => channel.giveBack?.(frame))) channel.pause?.();
    this.#compressIfAgreed();
  }

  /** Compression starts right after the first frame whose state has `compressed`. */
  #compressIfAgreed(): void {
    if (this.#isCompressed || this.#resumeState?.compressed !== true) return;
    this.#isCompressed = true;
    this.#options.client.compress?.();
  }

  /**
   * Stores the resume state in the frame's first line, and returns the remainder for the client. The state is valid
   * once the client has that remainder. Both share a frame because a copy may die between any two frames.
   */
  #takeState(frame: Buffer): Buffer {
    const end = frame.indexOf('\n');
    const line = frame.toString('utf8', this.#options.restMark.length, end === -1 ? frame.length : end);
    // The line is not validated, because a copy of this cluster wrote it.
    const { heardBytes, invited = 0, ...state } = JSON.parse(line) as { heardBytes: number; invited?: number };
    this.#resumeState = state;
    this.#invited = invited;
    this.#replay.acknowledge(heardBytes);
    return frame.subarray(end === -1 ? frame.length : end + 1);
  }

  #sendToSession(channel: Channel, bytes: Buffer): void {
    this.#replay.add(bytes);
    channel.send(bytes);
  }
}
