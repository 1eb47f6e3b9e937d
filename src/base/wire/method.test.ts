import assert from 'node:assert/strict';
import { test } from 'node:test';
import { setImmediate as nextTurn } from 'node:timers/promises';
import * as v from 'valibot';
import { HIGHEST_LEVEL } from '../format-levels.ts';
import { Problem } from '../problem.ts';
import { collectGarbage } from '../testing/collect-garbage.ts';
import { gateOf } from './callers.ts';
import { BYTES, call, defineMethod, handler, handlersOf, type Peer } from './method.ts';
import { count } from './schemas.ts';

const about = { callers: ['hub'], timeoutMs: 700 } as const;
const double = defineMethod('double', {
  ...about,
  level: HIGHEST_LEVEL,
  request: v.strictObject({ count }),
  response: count,
});
const reverse = defineMethod('reverse', { ...about, request: BYTES, response: BYTES });
const nudge = defineMethod('nudge', about);

function peerFor(caller: string, waits: number[] = []): Peer {
  const gate = gateOf(() => [
    { name: 'hub1', roles: ['hub'] },
    { name: 'node1', roles: ['mailbox'] },
  ]);
  const responses = [
    handler(double, (request) => request.count * 2),
    handler(reverse, (bytes, host: string) => Buffer.concat([bytes.reverse(), Buffer.from(host)])),
    handler(nudge, () => undefined),
  ];
  const handlers = handlersOf(responses, gate, (host) => host);
  return {
    ask: async (name, body, timeoutMs) => {
      waits.push(timeoutMs);
      return Buffer.from((await handlers[name]?.(Buffer.from(body), caller)) ?? assert.fail(name));
    },
  };
}

test('method: JSON, bytes and nothing go there and back, within its time or the one that is given', async () => {
  const waits: number[] = [];
  const peer = peerFor('hub1', waits);
  assert.equal(await call(peer, double, { count: 21 }), 42);
  assert.equal(String(await call(peer, reverse, Buffer.from(' ba'), 9)), 'ab hub1');
  assert.equal(await call(peer, nudge, undefined), undefined);
  assert.deepEqual(waits, [700, 9, 700]);
});

test('method: another role, a stranger, or a question that is not as declared: nothing is carried out', async () => {
  await assert.rejects(call(peerFor('node1'), double, { count: 1 }), { code: 'NotAllowed', message: /role hub/ });
  await assert.rejects(call(peerFor('nobody'), nudge, undefined), { code: 'NotAllowed' });
  await assert.rejects(call(peerFor('hub1'), double, { count: -1 }), {
    code: 'Malformed',
    message: /count is invalid/,
  });
});

test('method: a host of another version: the problem says so, and what to do', async () => {
  const odd = { ask: async () => Buffer.from('"many"') };
  await assert.rejects(call(odd, double, { count: 1 }), { code: 'AnswerInvalid', message: /different versions/ });
  const earlier = { ask: () => Promise.reject(new Problem('UnknownMethod', 'Cannot answer')) };
  await assert.rejects(call(earlier, double, { count: 1 }), { code: 'UnknownMethod', message: /level \d+. Update it/ });
});

test('method: a request that waits: neither end keeps its encoded bytes', async () => {
  const response = Promise.withResolvers<number>();
  const handlers = handlersOf(
    [handler(double, () => response.promise)],
    () => undefined,
    () => undefined,
  );
  const bodies: WeakRef<Uint8Array>[] = [];
  const peer: Peer = {
    ask(name, body) {
      bodies.push(new WeakRef(body));
      return handlers[name]?.(body as Buffer, 'hub1') as Promise<Buffer>;
    },
  };
  const waiting = call(peer, double, { count: 2 });
  await nextTurn();
  collectGarbage();
  assert.deepEqual(
    bodies.map((body) => body.deref()),
    [undefined],
  );
  response.resolve(4);
  assert.equal(await waiting, 4);
});
