import assert from 'node:assert/strict';
import { test } from 'node:test';
import { eventsOf, refusalOf } from './request.ts';

test("requests: a Problem, problem details or a proxy's page: each becomes a refusal with its text", () => {
  const problem = refusalOf(409, { error: { code: 'Busy', message: 'Cannot save.' } });
  assert.deepEqual([problem.status, problem.code, problem.message], [409, 'Busy', 'Cannot save.']);
  const jmap = refusalOf(429, { detail: 'Too many.', limit: 'maxConcurrentUpload' });
  assert.deepEqual([jmap.code, jmap.message, jmap.details.limit], ['', 'Too many.', 'maxConcurrentUpload']);
  assert.match(refusalOf(502, null).message, /HTTP status 502/);
});

test('requests: events that are cut inside a character, and a reader that leaves early: whole text, closed stream', async () => {
  let isCancelled = false;
  const stream = new ReadableStream({
    start(controller) {
      for (const byte of new TextEncoder().encode('data: größe\n\n')) controller.enqueue(Uint8Array.of(byte));
    },
    cancel() {
      isCancelled = true;
    },
  });
  const events = eventsOf(new Response(stream), () => undefined);
  assert.deepEqual((await events.next()).value, { kind: 'message', data: 'größe' });
  await events.return(undefined);
  assert.ok(isCancelled);
});
