import assert from 'node:assert/strict';
import { test } from 'node:test';
import { livenessTimeoutMs } from './front-end-process.ts';

const LIMIT_MS = 3_000;

test('front end liveness: pulses arrive on time: no request is sent', () => {
  for (const ageMs of [0, 250, 500]) assert.equal(livenessTimeoutMs(ageMs, LIMIT_MS), undefined);
});

test('front end liveness: pulses stop: it is unresponsive 3.3 s after the last one, whenever the polls come', () => {
  for (let firstMs = 0; firstMs < 250; firstMs += 10) {
    let ageMs = firstMs;
    while (livenessTimeoutMs(ageMs, LIMIT_MS) === undefined) ageMs += 250;
    assert.equal(ageMs + (livenessTimeoutMs(ageMs, LIMIT_MS) ?? 0), 3_300);
  }
});

test('front end liveness: it is starting, or the service was stalled: it has time to respond', () => {
  assert.equal(livenessTimeoutMs(undefined, LIMIT_MS), LIMIT_MS);
  assert.equal(livenessTimeoutMs(60_000, LIMIT_MS), 2_300);
});
