/**
 * Connects a logged-in client to its session in the active copy's process, and survives a failover. It knows neither
 * protocols nor sockets, so the simulator runs it too. Back-pressure applies in both directions.
 *
 * The session attaches a resume state to each complete response. When its channel closes or another copy becomes
 * active, the relay opens a session on the next copy with that state, and replays the input that has had no response.
 * The client notices only a delay. A client that has received part of a response cannot be resumed. It is disconnected
 * at once, so that it reconnects sooner.
 *
 * A session that opens a folder in another storage group moves there in the same way: its last state names that group.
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
import { type CopyHello, copyEndpoint, encodeHello } from '../../copy-api/copy-protocol.ts';
import { relayLimits } from '../limits.ts';
import type { FrontProtocol, LoginHandover, SessionOrigin, SessionRouter } from './protocol.ts';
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
  readonly protocol: Pick<FrontProtocol, 'name' | 'service' | 'router'>;
  readonly admission: Admission;
  readonly lanes: CopyLanes;
  readonly unanswered: ReplayBudget;
  readonly reading: ReadScheduler;
  readonly clock: Clock;
  readonly logger: Logger;
}

export interface RelayOptions extends RelayParts {
  readonly client: RelayedClient;
  /** The storage group of the mailbox. */
  readonly finder: CopyFinder;
  /** All storage groups. Without them, or without the mailbox's GUID, the session stays in its own. */
  readonly finders?: readonly CopyFinder[];
  readonly mailboxId: number;
  /** The mailbox's GUID and address. */
  readonly guid?: string | undefined;
  readonly address?: string;
  /** The user's GUID, if the user has opened another user's mailbox. */
  readonly delegateGuid?: string | undefined;
  readonly isReadOnly?: boolean | undefined;
  /** 32 unguessable hex digits. A frame that starts with them has a resume state as its first line. */
  readonly restMark: string;
}

/** The fields that the relay reads. ResumeState in sessions/session-protocol.ts explains them. */
type HeldState = { readonly compressed?: boolean; readonly moveTo?: string };

type Opened = { readonly copy: ActiveCopy; readonly channel: Channel };

export class SessionRelay {
  readonly #options: RelayOptions;
  /** The storage group in which the session is. */
  #finder: CopyFinder;
  #router: SessionRouter | undefined;
  #channel: Channel | undefined;
  /** The channel on which the session sends requests for other storage groups. */
  #requests: Channel | undefined;
  #stopWatching: (() => void) | undefined;
  /** The state that the session last reported. Undefined if it has sent a frame without one since. */
  #resumeState: HeldState | undefined;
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
    this.#finder = options.finder;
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
    this.#join(opened, { tag });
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
    this.#letGo(reason);
    this.#channel?.close(reason);
    this.#replay.clear();
    this.#options.client.close(reason);
  }

  /** Waits for the session's turn, and opens a channel to the copy that is active then. */
  async #open(): Promise<Opened | undefined> {
    const { admission, mailboxId } = this.#options;
    const finder = this.#finder;
    this.#freePlace = await admission.session(finder.storageGroup, mailboxId);
    const copy = this.#isClosed ? undefined : finder.active();
    const channel = copy && (await this.#connect(copy));
    if (copy !== undefined && channel !== undefined) return { copy, channel };
    this.#leavePlace();
    return undefined;
  }

  async #connect({ host }: ActiveCopy): Promise<Channel | undefined> {
    const { lanes, logger, protocol } = this.#options;
    try {
      const channel = await lanes.open(copyEndpoint(host, this.#finder.storageGroup), relayLimits.connectTimeoutMs);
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

  /** `input` is replayed to the new session. The previous copy may already have executed its first `repeatedBytes`. */
  #join(
    { channel, copy }: Opened,
    how: { tag: string; resume?: HeldState; repeatedBytes?: number },
    input: readonly Buffer[] = [],
  ): void {
    const { restMark, unanswered, client } = this.#options;
    const { epoch } = copy;
    this.#channel = channel;
    this.#resumeState = how.resume;
    channel.onClose((reason) => this.#leave(channel, epoch, reason));
    channel.onFrame((frame) => {
      const isAsking = frame.length === restMark.length + 1 && frame.toString('latin1') === `${restMark}\n`;
      if (isAsking) void this.#openForRequests({ channel, copy });
      else this.#onFrame(channel, frame);
    });
    this.#stopWatching = this.#finder.onChange((active) => {
      if (active !== undefined && active.epoch > epoch) this.#leave(channel, epoch, 'another copy became active');
    });
    const abilities = { ...(client.compress && { compresses: true }), ...(this.#origin() && { routes: true }) };
    const hello = { ...this.#helloFor(this.#finder), restMark, ...abilities, ...how, invited: this.#invited };
    channel.send(encodeHello(hello));
    this.#replay.clear();
    this.#replay = new ReplayBuffer(unanswered);
    for (const bytes of input) this.#sendToSession(channel, bytes);
  }

  #helloFor(finder: CopyFinder): CopyHello {
    const { protocol, mailboxId, guid, address, delegateGuid, isReadOnly } = this.#options;
    if (finder !== this.#options.finder) return { service: protocol.service, visitor: { guid, address } };
    const delegate = delegateGuid !== undefined && { isDelegate: true, delegateGuid, isReadOnly };
    return { service: protocol.service, mailboxId, guid, ...delegate };
  }

  /** Undefined if the session stays in its storage group. A delegate sees only the mailbox that she has opened. */
  #origin(): SessionOrigin | undefined {
    const { protocol, finder: home, finders, guid, delegateGuid, lanes, clock, logger } = this.#options;
    if (!protocol.router || finders === undefined || guid === undefined || delegateGuid !== undefined) return undefined;
    const helloFor = (finder: CopyFinder): CopyHello => this.#helloFor(finder);
    return { guid, finders, home, current: () => this.#finder, helloFor, lanes, clock, logger };
  }

  /** A session asks for this channel when it needs another storage group, and closes it afterwards. */
  async #openForRequests({ channel: session, copy }: Opened): Promise<void> {
    const { protocol, restMark } = this.#options;
    const origin = this.#origin();
    this.#router ??= origin && protocol.router?.(origin);
    const channel = await this.#connect(copy);
    if (channel === undefined || this.#router === undefined || this.#channel !== session) {
      channel?.close('the session has left');
      return session.close('there is no channel for its requests');
    }
    this.#router.serve(channel);
    this.#requests = channel;
    channel.send(encodeHello({ service: protocol.service, requestsOf: restMark }));
  }

  #leave(channel: Channel, epoch: number, reason: string): void {
    if (this.#channel !== channel) return;
    this.#channel = undefined;
    this.#letGo(reason);
    channel.close(reason);
    const input = this.#replay.pieces;
    if (this.#resumeState === undefined || input === undefined || this.#isClosed) return this.close(reason);
    const { moveTo, ...state } = this.#resumeState;
    const finder = this.#options.finders?.find(({ storageGroup }) => storageGroup === moveTo);
    if (moveTo !== undefined && finder === undefined) return this.close('the storage group was removed');
    this.#finder = finder ?? this.#finder;
    this.#resume(finder ? undefined : epoch, state, input).catch((error: unknown) => this.close(messageOf(error)));
  }

  #letGo(reason: string): void {
    this.#stopWatching?.();
    this.#leavePlace();
    this.#requests?.close(reason);
    this.#requests = undefined;
  }

  /**
   * Resumes on the next active copy, unless a lossy failover may have dropped what the client has seen in `epoch`.
   * After a move there is no such epoch, and no copy has executed any of the input.
   */
  async #resume(epoch: number | undefined, resume: HeldState, input: readonly Buffer[]): Promise<void> {
    const { clock, client } = this.#options;
    const mayLack = (copy: ActiveCopy): boolean => epoch !== undefined && mayLackSince(copy, epoch);
    const repeatedBytes = epoch === undefined ? 0 : frameLength(input);
    // Stay paused until the new session responds: a copy that is just dying would lose the client's input.
    client.pause();
    const deadlineMs = this.#resumeUntilMs ?? clock.monotonicMs() + scaledMs(clock, relayLimits.resumeTimeoutMs);
    this.#resumeUntilMs = deadlineMs;
    while (!this.#isClosed && clock.monotonicMs() < deadlineMs) {
      const copy = await this.#finder.whenActive(unscaledMs(clock, deadlineMs - clock.monotonicMs()));
      if (copy === undefined || mayLack(copy)) break;
      // This may be the copy that has just failed, if the failure is not known yet.
      if (copy.epoch <= (epoch ?? 0)) await sleep(clock, relayLimits.resumePauseMs);
      const opened = await this.#open();
      if (opened === undefined) await sleep(clock, relayLimits.resumePauseMs);
      // Another failover may have happened while the session waited for its turn.
      else if (mayLack(opened.copy)) opened.channel.close('the copy may lack what the client has seen');
      else return this.#join(opened, { tag: '*', resume, ...(repeatedBytes > 0 && { repeatedBytes }) }, input);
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
