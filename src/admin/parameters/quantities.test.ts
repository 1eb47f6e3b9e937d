import assert from 'node:assert/strict';
import { test } from 'node:test';
import * as fc from 'fast-check';
import { DAY_MS } from '../../base/units.ts';
import { parseDuration, parseSize, parseTime, printDuration, printSize } from './quantities.ts';

test('quantities: sizes: as people and other programs write them', () => {
  const sizes = { '15M': 15, '15MB': 15, '15 mb': 15, '15MiB': 15, '1.5GB': 1536, '0.5G': 512, '1TB': 2 ** 20 };
  for (const [text, megabytes] of Object.entries(sizes)) assert.equal(parseSize(text), megabytes * 2 ** 20, text);
  assert.equal(parseSize('4096'), 4096);
  assert.equal(parseSize('4096B'), 4096);
  for (const text of ['', 'MB', '1,5GB', '-1', '1e3', '15 apples', '999999999999TB']) {
    assert.equal(parseSize(text), undefined, text);
  }
});

test('quantities: sizes: what we print can be typed back', async () => {
  await fc.assert(
    fc.property(fc.maxSafeNat(), (sizeBytes) => {
      const [shown, bytes] = [printSize(sizeBytes) ?? '', sizeBytes];
      if (sizeBytes < 10 ** 12) assert.equal(parseSize(shown), bytes, shown);
    }),
  );
});

test('quantities: durations: what is printed is read back', () => {
  for (const text of ['7.00:00:00', '1.02:30:05', '00:02:00', '00:00:00']) {
    assert.equal(printDuration(parseDuration(text, 1) ?? -1), text);
  }
});

test('quantities: durations: days, hours, and the time spans of Exchange', () => {
  const days = { 7: 7, '7d': 7, '7 days': 7, '1w': 7, '12h': 0.5, '7.00:00:00': 7, '12:00:00': 0.5, '0': 0 };
  for (const [text, count] of Object.entries(days)) assert.equal(parseDuration(text, DAY_MS), count * DAY_MS, text);
  for (const text of ['', 'd', '-7', '7x', '7.25:00:00', '1:60:00']) {
    assert.equal(parseDuration(text, DAY_MS), undefined, text);
  }
});

test('quantities: times: ISO 8601 and what our tables print; without a zone it could be anybody’s', () => {
  const timeMs = Date.parse('2026-11-22T01:48:45Z');
  for (const text of [
    '2026-11-22T01:48:45Z',
    '2026-11-22 01:48:45Z',
    '2026-11-22T03:48:45+02:00',
    '2026-11-22 01:48:45 UTC',
  ]) {
    assert.equal(parseTime(text), timeMs, text);
  }
  for (const text of ['2026-11-22T01:48:45', '2026-11-22', '22.11.2026', '2026-13-01T00:00Z', 'now', '']) {
    assert.equal(parseTime(text), undefined, text);
  }
});
