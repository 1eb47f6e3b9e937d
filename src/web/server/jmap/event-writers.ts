/** Writes event streams, and keeps them alive. One timer serves the pings of all streams, so a ping costs one write. */
import type { FastifyReply } from 'fastify';
import { onEveryTick } from '../../../base/async/ticks.ts';
import type { Cancel, Clock } from '../../../base/clock.ts';
import { SECOND_MS } from '../../../base/units.ts';
import { httpLimits } from './limits.ts';

const COMMENT = ':\n\n';

export class EventWriters {
  readonly isEnabled: () => boolean;
  readonly #clock: Clock;
  readonly #open = new Set<EventWriter>();
  #stopTicks: Cancel | undefined;

  constructor(clock: Clock, isEnabled: () => boolean) {
    this.#clock = clock;
    this.isEnabled = isEnabled;
  }

  /** `pingSeconds`: 0 for no pings. */
  create(reply: FastifyReply, pingSeconds: number): EventWriter {
    return new EventWriter(this, reply, pingSeconds);
  }

  add(writer: EventWriter): void {
    this.#open.add(writer);
    this.#stopTicks ??= onEveryTick(this.#clock, { intervalMs: SECOND_MS }, () => {
      const isEnabled = this.isEnabled();
      for (const each of this.#open) {
        if (isEnabled) each.tick();
        else each.end();
      }
    });
  }

  remove(writer: EventWriter): void {
    this.#open.delete(writer);
    if (this.#open.size > 0) return;
    this.#stopTicks?.();
    this.#stopTicks = undefined;
  }
}

class EventWriter {
  readonly #all: EventWriters;
  readonly #reply: FastifyReply;
  readonly #pingSeconds: number;
  #ticksSinceEvent = 0;
  #ticksSinceWrite = 0;

  constructor(all: EventWriters, reply: FastifyReply, pingSeconds: number) {
    this.#all = all;
    this.#reply = reply;
    this.#pingSeconds = pingSeconds;
  }

  /** Sends the headers, unless an event has done so. */
  begin(): void {
    this.#write(COMMENT);
    this.#all.add(this);
  }

  sendState(data: object, id: string): void {
    if (this.#all.isEnabled()) this.#send(`event: state\nid: ${id}\ndata: ${JSON.stringify(data)}\n\n`);
    else this.end();
  }

  tick(): void {
    const interval = this.#pingSeconds;
    if (++this.#ticksSinceEvent === interval) this.#send(`event: ping\ndata: {"interval":${interval}}\n\n`);
    else if (++this.#ticksSinceWrite * SECOND_MS >= httpLimits.keepAliveMs) this.#write(COMMENT);
  }

  end(): void {
    this.#response().end();
  }

  stop(): void {
    this.#all.remove(this);
  }

  #send(event: string): void {
    this.#ticksSinceEvent = 0;
    this.#write(event);
  }

  #write(text: string): void {
    const response = this.#response();
    this.#ticksSinceWrite = 0;
    if (response.writableLength > httpLimits.unreadEventBytes) response.destroy();
    else if (!response.writableEnded) response.write(text);
  }

  #response() {
    const { raw } = this.#reply;
    if (raw.headersSent) return raw;
    this.#reply.hijack();
    return raw.writeHead(200, {
      'content-type': 'text/event-stream',
      'cache-control': 'no-store',
      'x-accel-buffering': 'no',
    });
  }
}
