/** Push as server-sent events (RFC 8620 7.3). */
import type { FastifyRequest } from 'fastify';
import type { Cancel } from '../../../base/clock.ts';
import { SECOND_MS } from '../../../base/units.ts';
import { type Exchange, invalidVariable, urlVariable } from './exchange.ts';
import { httpLimits } from './limits.ts';

/** Resolves when the stream has ended. */
export async function streamEvents(exchange: Exchange): Promise<undefined> {
  const { request, user, front, watch, closed } = exchange;
  const { types, closesAfterState, pingSeconds } = parametersOf(request);
  const writer = new EventWriter(exchange, pingSeconds);
  const failed = Promise.withResolvers<never>();
  const stream = front.stateStream({
    user,
    types,
    lastEventId: request.headers['last-event-id']?.toString(),
    onChange: (changed, eventId) => {
      writer.send('state', { '@type': 'StateChange', changed }, eventId);
      if (closesAfterState) writer.end();
    },
    onFailure: failed.reject,
  });
  const stopWatching = watch(() => writer.end());
  try {
    // The headers tell the client that no later change will be missed.
    await Promise.race([stream.start(), failed.promise]);
    writer.keepAlive();
    await Promise.race([closed, failed.promise]);
  } finally {
    stopWatching();
    stream.close();
    writer.stopTimers();
  }
}

function parametersOf(request: FastifyRequest) {
  const [types, closeAfter, ping] = [
    urlVariable(request, 'types') || '*',
    urlVariable(request, 'closeafter') || 'no',
    urlVariable(request, 'ping'),
  ];
  if (!/^(\*|[\w,]{1,1000})$/.test(types)) throw invalidVariable('types', '* or a list of type names');
  if (closeAfter !== 'no' && closeAfter !== 'state') throw invalidVariable('closeafter', 'state or no');
  if (!/^\d*$/.test(ping)) throw invalidVariable('ping', 'a number of seconds');
  return {
    types: types === '*' ? null : types.split(','),
    closesAfterState: closeAfter === 'state',
    pingSeconds: Math.min(Number(ping), httpLimits.maxPingSeconds),
  };
}

class EventWriter {
  readonly #exchange: Exchange;
  readonly #pingSeconds: number;
  #cancelPing: Cancel | undefined;
  #cancelKeepAlive: Cancel | undefined;

  constructor(exchange: Exchange, pingSeconds: number) {
    this.#exchange = exchange;
    this.#pingSeconds = pingSeconds;
  }

  send(event: string, data: object, id?: string): void {
    this.#write(`event: ${event}\n${id === undefined ? '' : `id: ${id}\n`}data: ${JSON.stringify(data)}\n\n`);
    this.#schedulePing();
  }

  keepAlive(): void {
    this.#write(':\n\n');
    this.#cancelKeepAlive = this.#exchange.clock.after(httpLimits.keepAliveMs, () => this.keepAlive());
  }

  end(): void {
    this.#response().end();
  }

  stopTimers(): void {
    this.#cancelPing?.();
    this.#cancelKeepAlive?.();
  }

  #write(text: string): void {
    const response = this.#response();
    if (response.writableLength > httpLimits.unreadEventBytes) response.destroy();
    else if (!this.#exchange.isEnabled()) response.end();
    else if (!response.writableEnded) response.write(text);
  }

  #response() {
    const { raw } = this.#exchange.reply.hijack();
    if (raw.headersSent) return raw;
    this.#schedulePing();
    return raw.writeHead(200, {
      'content-type': 'text/event-stream',
      'cache-control': 'no-store',
      'x-accel-buffering': 'no',
    });
  }

  #schedulePing(): void {
    const interval = this.#pingSeconds;
    this.#cancelPing?.();
    if (interval > 0)
      this.#cancelPing = this.#exchange.clock.after(interval * SECOND_MS, () => this.send('ping', { interval }));
  }
}
