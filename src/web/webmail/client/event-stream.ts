/**
 * Keeps an event stream open (RFC 8620 7.3), and notices when its connection is dead. It needs no DOM.
 *
 * Silence means that the server has lost power, or that it is overloaded, and a browser cannot tell whether an attempt
 * is lost or waits for its turn. So a silent stream stays open while further attempts join it at growing intervals, and
 * the first that delivers anything is kept. A stream that the server closes or resets gets one attempt at a time.
 */
import type { Cancel } from '../../../base/clock.ts';
import { EventReader } from '../../parts/event-reader.ts';
import { chunksOf } from '../../parts/request.ts';
import { limits } from '../limits.ts';
import type { Connection, RequestHeaders } from './connection.ts';

/** By account and type. */
export type ChangedStates = Readonly<Record<string, Readonly<Record<string, string>>>>;

export interface StreamOptions {
  readonly connection: Connection;
  readonly open: (headers: RequestHeaders, signal: AbortSignal) => Promise<Response>;
  /** The time without a ping after which the connection may be dead. */
  readonly silenceMs: number;
  /** `isComplete`: the event has all states that the server pushes. */
  readonly onChange: (changed: ChangedStates, isComplete: boolean) => void;
  /** Requests from before this time are probably on dead connections. */
  readonly onLoss: (timeMs: number) => void;
}

const DELAY_KEY = 'event stream';

export class EventStream {
  readonly #options: StreamOptions;
  /** The open stream, and the attempts to replace it. */
  readonly #attempts = new Set<AbortController>();
  /** The server responds to an outdated id with all states, so the first stream gets them too. */
  #lastEventId = 'none';
  #heardMs = Number.NEGATIVE_INFINITY;
  #isSilent = false;
  #cancelTimer: Cancel | undefined;

  constructor(options: StreamOptions) {
    this.#options = options;
    this.#connect();
  }

  close(): void {
    this.#keepOnly(undefined);
  }

  #connect(): AbortController {
    const attempt = new AbortController();
    this.#attempts.add(attempt);
    void this.#run(attempt);
    return attempt;
  }

  async #run(attempt: AbortController): Promise<void> {
    const { connection, onLoss } = this.#options;
    const { clock, random } = connection.ports;
    const opened = await this.#open(attempt.signal).catch(() => undefined);
    const openedMs = clock.wallMs();
    if (opened !== undefined && this.#isSilent && !attempt.signal.aborted) onLoss(opened.startMs);
    const isBroken =
      opened &&
      (await this.#read(opened.response, attempt).then(
        () => false,
        () => true,
      ));
    if (attempt.signal.aborted) return;
    if (isBroken) onLoss(clock.wallMs());
    this.#attempts.delete(attempt);
    // The other side has acted, so the address is served. The oldest attempt keeps its place in the server's queue.
    const [waiting] = opened === undefined ? [] : this.#attempts;
    this.#keepOnly(waiting);
    if (waiting !== undefined) return;
    const wasBrief = clock.wallMs() - openedMs < limits.briefStreamMs;
    const pauseMs = wasBrief ? limits.longestRetryMs : limits.firstRetryMs;
    this.#after(pauseMs * (0.5 + random() / 2), () => this.#connect());
  }

  #open(signal: AbortSignal) {
    const { connection, open } = this.#options;
    const { clock } = connection.ports;
    const attempt = async (headers: RequestHeaders) => {
      const [startMs, timeout] = [clock.wallMs(), new AbortController()];
      const cancel = clock.after(limits.attemptMs, () => timeout.abort());
      const ending = AbortSignal.any([signal, timeout.signal]);
      return {
        startMs,
        response: await open({ ...headers, 'last-event-id': this.#lastEventId }, ending).finally(cancel),
      };
    };
    return connection.withRetries(attempt, { signal });
  }

  /** The server sends the states that were missed together with its headers. */
  async #read(response: Response, attempt: AbortController): Promise<void> {
    const [decoder, reader] = [new TextDecoder(), new EventReader()];
    let isFirst = true;
    // A proxy may hold back the body, and the stream must not be replaced every few seconds for that.
    this.#onHeard(attempt, limits.attemptMs);
    for await (const chunk of chunksOf(response, () => this.#onHeard(attempt, this.#options.silenceMs))) {
      for (const { kind, data } of reader.read(decoder.decode(chunk, { stream: true })))
        if (kind === 'state') this.#options.onChange((JSON.parse(data) as { changed: ChangedStates }).changed, isFirst);
      this.#lastEventId = reader.lastId ?? this.#lastEventId;
      isFirst = false;
    }
  }

  #onHeard(attempt: AbortController, silenceMs: number): void {
    attempt.signal.throwIfAborted();
    this.#heardMs = this.#options.connection.ports.clock.wallMs();
    this.#keepOnly(attempt);
    this.#after(silenceMs, () => this.#onSilence());
  }

  #onSilence(): void {
    const { connection, onLoss } = this.#options;
    this.#isSilent = true;
    connection.reportDelay(DELAY_KEY, 'retrying');
    // Requests that hang would also take the few connections that the browser allows.
    onLoss(connection.ports.clock.wallMs());
    this.#addAttempt(connection.pooledAt(this.#heardMs), limits.furtherAttemptMs);
  }

  /** The first attempts go to the `pooled` connections, which are as dead as the stream. Aborting one closes it. */
  #addAttempt(pooled: number, pauseMs: number): void {
    const attempt = this.#connect();
    if (pooled > 0)
      this.#after(limits.quickRetryMs, () => {
        this.#abort(attempt);
        this.#addAttempt(pooled - 1, pauseMs);
      });
    else if (this.#attempts.size < limits.streamAttempts) this.#after(pauseMs, () => this.#addAttempt(0, 2 * pauseMs));
  }

  #keepOnly(kept: AbortController | undefined): void {
    for (const attempt of this.#attempts) if (attempt !== kept) this.#abort(attempt);
    this.#cancelTimer?.();
    this.#isSilent = false;
    this.#options.connection.reportDelay(DELAY_KEY, undefined);
  }

  #abort(attempt: AbortController): void {
    this.#attempts.delete(attempt);
    attempt.abort();
  }

  #after(delayMs: number, fire: () => void): void {
    this.#cancelTimer = this.#options.connection.ports.clock.after(delayMs, fire);
  }
}
