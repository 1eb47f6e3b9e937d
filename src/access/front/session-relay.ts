/**
 * Joins a client that has logged in to its session in the process of the active copy, and outlives a takeover. It knows
 * no protocol and no socket, so the simulation runs it too.
 *
 * It is a pipe with back-pressure: whoever reads slowly makes the other side wait. With its answers the session tells a
 * state by which another copy can go on. When its channel closes, or another copy becomes active, the client is joined
 * to the copy that serves next, and notices nothing. What it has said since and nobody has answered is said again
 * there, and answered late. A client that has half an answer is cut off at once: the sooner it comes again the sooner
 * it is served.
 */
import { type Clock, sleep } from '../../base/clock.ts';
import type { Logger } from '../../base/logger.ts';
import { messageOf } from '../../base/problem.ts';
import { type Channel, frameLength } from '../../base/wire/network.ts';
import type { ReadScheduler } from '../../base/wire/read-scheduler.ts';
import { type ActiveCopy, type CopyFinder, mayLackSince } from '../../copy-api/copy-finder.ts';
import type { CopyLanes } from '../../copy-api/copy-lanes.ts';
import { copyEndpoint, encodeHello } from '../../copy-api/copy-protocol.ts';
import { relayLimits } from '../limits.ts';
import type { FrontProtocol, LoginHandover } from './protocol.ts';
import { type ReplayBudget, ReplayBuffer } from './replay-buffer.ts';

export interface RelayedClient {
  /** `taken`: the bytes may change again. False: the client has too much to read; `onDrained` tells when it has not. */
  send(bytes: Buffer, taken: () => void): boolean;
  /** Nothing is forwarded until `resume`. */
  pause(): void;
  resume(): void;
  close(reason: string): void;
  /** All that is told or forwarded from now on is compressed on the wire. Absent: it cannot be. */
  compress?(): void;
}

/** One for all clients of a front end. */
export interface RelayParts {
  readonly protocol: Pick<FrontProtocol, 'name' | 'service'>;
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
  /** The GUID of that mailbox. Absent below format level 7. */
  readonly guid?: string | undefined;
  /** It is not his own. */
  readonly isDelegate?: boolean;
  /** 32 hex digits that nobody can guess. A frame that begins with them has a line for this side in front. */
  readonly restMark: string;
}

export class SessionRelay {
  readonly #options: RelayOptions;
  #channel: Channel | undefined;
  #stopWatching: (() => void) | undefined;
  /** The session's state, as it wrote it. Since it was told nothing was answered. */
  #resumeState: { readonly compressed?: boolean } | undefined;
  /** To the present session. */
  #replay: ReplayBuffer;
  /** Since the session was at rest, the client was told so often to go on with a literal. */
  #invited = 0;
  /** Until the next session has said something. */
  #resumeUntilMs: number | undefined;
  #isCompressed = false;
  #isClosed = false;

  constructor(options: RelayOptions) {
    this.#options = options;
    this.#replay = new ReplayBuffer(options.unanswered);
  }

  /** The client is between two answers. */
  get isResumable(): boolean {
    return this.#resumeState !== undefined;
  }

  /** False: no copy can be reached now. `handOver` is called once one is; from then on the client is forwarded. */
  async begin(handOver: () => LoginHandover): Promise<boolean> {
    const copy = this.#options.finder.active();
    const channel = copy && (await this.#open(copy));
    if (copy === undefined || channel === undefined) return false;
    const { tag, rest } = handOver();
    this.#join(channel, copy.epoch, { tag });
    if (rest.length > 0) this.#sendToSession(channel, rest);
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
      // A channel that ends is drained too. What was read before there is another one would go nowhere.
      if (this.#channel === channel) client.resume();
    };
    void channel.drained(unsentBytes).then(() => reading.spend(bytes.length, readOn));
  }

  onDrained(): void {
    this.#channel?.resume?.();
  }

  /** Ends both sides. */
  close(reason: string): void {
    if (this.#isClosed) return;
    this.#isClosed = true;
    this.#stopWatching?.();
    this.#channel?.close(reason);
    this.#replay.clear();
    this.#options.client.close(reason);
  }

  async #open({ host }: ActiveCopy): Promise<Channel | undefined> {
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

  /** `input`: the copy before may have carried it out. */
  #join(channel: Channel, epoch: number, how: { tag: string; resume?: object }, input: readonly Buffer[] = []): void {
    const { finder, mailboxId, guid, isDelegate, restMark, protocol, unanswered, client } = this.#options;
    this.#channel = channel;
    this.#resumeState = how.resume;
    channel.onClose((reason) => this.#leave(channel, epoch, reason));
    channel.onFrame((bytes) => this.#onFrame(channel, bytes));
    this.#stopWatching = finder.onChange((active) => {
      if (active !== undefined && active.epoch > epoch) this.#leave(channel, epoch, 'another copy became active');
    });
    const repeatedBytes = frameLength(input);
    const again = { ...(repeatedBytes > 0 && { repeatedBytes }), invited: this.#invited };
    const opened = { mailboxId, guid, ...(isDelegate === true && { isDelegate }) };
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
    channel.close(reason);
    const input = this.#replay.pieces;
    if (this.#resumeState === undefined || input === undefined || this.#isClosed) return this.close(reason);
    this.#resume(epoch, this.#resumeState, input).catch((error: unknown) => this.close(messageOf(error)));
  }

  /** With the copy that serves next. One that lost something may lack what the client was told. */
  async #resume(epoch: number, atRest: object, input: readonly Buffer[]): Promise<void> {
    const { clock, finder, client } = this.#options;
    // Until the next session is heard: a copy that ends just now would take what the client says along.
    client.pause();
    const deadlineMs = this.#resumeUntilMs ?? clock.monotonicMs() + relayLimits.resumeTimeoutMs;
    this.#resumeUntilMs = deadlineMs;
    while (!this.#isClosed && clock.monotonicMs() < deadlineMs) {
      const copy = await finder.whenActive(deadlineMs - clock.monotonicMs());
      if (copy === undefined || mayLackSince(copy, epoch)) break;
      // It may be the one that has just ended, and nobody has heard of it yet.
      if (copy.epoch <= epoch) await sleep(clock, relayLimits.resumePauseMs);
      const channel = this.#isClosed ? undefined : await this.#open(copy);
      if (channel !== undefined) return this.#join(channel, copy.epoch, { tag: '*', resume: atRest }, input);
      await sleep(clock, relayLimits.resumePauseMs);
    }
    this.close('no copy could go on with the session');
  }

  #onFrame(channel: Channel, frame: Buffer): void {
    const { client, restMark } = this.#options;
    if (this.#resumeUntilMs !== undefined) client.resume();
    this.#resumeUntilMs = undefined;
    this.#resumeState = undefined;
    const input = frame.toString('latin1', 0, restMark.length) === restMark ? this.#takeState(frame) : frame;
    if (input.length === 0) channel.giveBack?.(frame);
    else if (!client.send(input, () => channel.giveBack?.(frame))) channel.pause?.();
    this.#compressIfAgreed();
  }

  /** The first frame whose state says so ends with the last byte that is not compressed. */
  #compressIfAgreed(): void {
    if (this.#isCompressed || this.#resumeState?.compressed !== true) return;
    this.#isCompressed = true;
    this.#options.client.compress?.();
  }

  /**
   * By the first line another copy can go on as soon as the client has the rest, which comes back. Both come in one
   * frame: a copy may die between any two.
   */
  #takeState(frame: Buffer): Buffer {
    const end = frame.indexOf('\n');
    const line = frame.toString('utf8', this.#options.restMark.length, end === -1 ? frame.length : end);
    // It comes from this cluster's own copy, as the session wrote it.
    const { heardBytes, invited = 0, ...atRest } = JSON.parse(line) as { heardBytes: number; invited?: number };
    this.#resumeState = atRest;
    this.#invited = invited;
    this.#replay.acknowledge(heardBytes);
    return frame.subarray(end === -1 ? frame.length : end + 1);
  }

  #sendToSession(channel: Channel, bytes: Buffer): void {
    this.#replay.add(bytes);
    channel.send(bytes);
  }
}
