import assert from 'node:assert/strict';
import { type TestContext, test } from 'node:test';
import { ManualClock } from '../../../base/testing/manual-clock.ts';
import { refusalOf } from '../../parts/request.ts';
import { limits } from '../limits.ts';
import { Connection, type RequestHeaders } from './connection.ts';
import { EventStream } from './event-stream.ts';

const { pingSeconds, silenceMs } = limits.stream.visible;

/** A request that hangs until the test responds to it. */
class Attempt {
  readonly headers: RequestHeaders;
  readonly signal: AbortSignal;
  readonly response = Promise.withResolvers<Response>();
  body: ReadableStreamDefaultController<Uint8Array> | undefined;

  constructor(headers: RequestHeaders, signal: AbortSignal) {
    [this.headers, this.signal] = [headers, signal];
    signal.addEventListener('abort', () =>
      this.body ? this.body.error() : this.response.reject(new Error('aborted')),
    );
  }

  send(text = ':\n\n'): void {
    const start = (body: Attempt['body']): void => {
      this.body = body;
    };
    if (!this.body) this.response.resolve(new Response(new ReadableStream({ start })));
    this.body?.enqueue(new TextEncoder().encode(text));
  }
}

async function start(t: TestContext) {
  const clock = new ManualClock();
  const connection = new Connection({ clock, random: () => 1, token: async () => 'token', onExpired: assert.fail });
  const [streams, requests, changes] = [[] as Attempt[], [] as Attempt[], [] as unknown[]];
  const server: { refusal?: Error | undefined } = {};
  const receive = (all: Attempt[], headers: RequestHeaders, signal: AbortSignal) => {
    all.push(new Attempt(headers, signal));
    if (server.refusal) all.at(-1)!.response.reject(server.refusal);
    return all.at(-1)!.response.promise;
  };
  const stream = new EventStream({
    connection,
    silenceMs,
    open: (headers, signal) => receive(streams, headers, signal),
    onChange: (...change) => changes.push(change),
    onLoss: (timeMs) => connection.giveUpBefore(timeMs),
  });
  t.after(() => stream.close());
  const request = () =>
    connection.withRetries((headers) => connection.attempt({}, (signal) => receive(requests, headers, signal)));
  await clock.advance(0);
  streams[0]!.send('event: state\nid: first\ndata: {"changed":{"a":{"Email":"1"}}}\n\n:\n\n');
  await clock.advance(0);
  const aborted = () => streams.map(({ signal }) => signal.aborted);
  return { clock, connection, server, streams, requests, changes, request, aborted };
}

test('webmail stream: pings arrive: it stays, and a slow request is left alone', async (t) => {
  const { clock, streams, requests, changes, request } = await start(t);
  const response = request();
  for (let pings = 0; pings < 10; pings++) {
    await clock.advance(pingSeconds * 1_000);
    streams[0]!.send();
  }
  requests[0]!.send();
  await response;
  assert.deepEqual([streams.length, requests.length, changes], [1, 1, [[{ a: { Email: '1' } }, true]]]);
});

test('webmail stream: silence: resumes from the last event within five seconds, and repeats a hanging request', async (t) => {
  const { clock, connection, streams, requests, request, aborted } = await start(t);
  const response = request();
  await clock.advance(5_000);
  assert.equal(streams[1]?.headers['last-event-id'], 'first');
  assert.ok([...connection.delayed.value.values()].includes('retrying'));
  streams[1].send();
  await clock.advance(limits.quickRetryMs);
  requests[1]!.send();
  await response;
  assert.equal(requests[1]!.headers['idempotency-key'], requests[0]!.headers['idempotency-key']);
  assert.deepEqual([aborted(), connection.delayed.value.size], [[true, false], 0]);
});

test('webmail stream: silence after requests: passes over each idle connection within half a second', async (t) => {
  const { clock, streams, requests, request, aborted } = await start(t);
  const responses = [request(), request()];
  await clock.advance(0);
  for (const each of requests) each.send();
  await Promise.all(responses);
  await clock.advance(silenceMs + 1_000);
  assert.deepEqual(aborted(), [false, true, true, false]);
  await clock.advance(30_000);
  assert.equal(streams[3]!.signal.aborted, false);
});

test('webmail stream: silence during transfers: only the one that has stalled is given up', async (t) => {
  const { clock, connection } = await start(t);
  const transfers: { signal: AbortSignal; onProgress: () => void }[] = [];
  const end = Promise.withResolvers<void>();
  t.after(() => end.resolve());
  for (let count = 0; count < 2; count++)
    void connection.attempt({}, (signal, onProgress) => {
      transfers.push({ signal, onProgress });
      onProgress();
      return end.promise;
    });
  for (let second = 0; second < 10; second++) await clock.advance(1_000).then(transfers[0]!.onProgress);
  assert.deepEqual([transfers[0]!.signal.aborted, transfers[1]!.signal.aborted], [false, true]);
});

test('webmail stream: an overloaded server is silent: gets few attempts, and the old stream is kept', async (t) => {
  const { clock, streams, aborted } = await start(t);
  await clock.advance(silenceMs + 30_000);
  assert.deepEqual(aborted(), Array(limits.streamAttempts).fill(false));
  streams[0]!.send();
  await clock.advance(0);
  assert.deepEqual(aborted(), [false, ...Array(limits.streamAttempts - 1).fill(true)]);
});

test('webmail stream: it is reset, before or after the silence is noticed: one attempt waits its turn', async (t) => {
  for (const resetMs of [3_000, silenceMs + 500]) {
    const { clock, streams, aborted } = await start(t);
    await clock.advance(resetMs);
    streams[0]!.body!.error(new Error('reset'));
    await clock.advance(30_000);
    assert.deepEqual(aborted(), [false, false]);
  }
});

test('webmail stream: attempts fail: twice a second for ten seconds, unless the front end itself refuses', async (t) => {
  const cases = [
    { refusal: new Error('refused'), isQuick: true },
    { refusal: refusalOf(502, null), isQuick: true },
    { refusal: refusalOf(503, { type: 'about:blank' }), isQuick: false },
  ];
  for (const { refusal, isQuick } of cases) {
    const { clock, server, streams } = await start(t);
    await clock.advance(3_000);
    server.refusal = refusal;
    streams[0]!.body!.error(new Error('reset'));
    await clock.advance(10_000);
    const early = streams.length;
    await clock.advance(20_000);
    assert.deepEqual([early > 20, streams.length - early <= 7], [isQuick, true]);
  }
});
