import assert from 'node:assert/strict';
import { test } from 'node:test';
import { DAY_MS, HOUR_MS, MINUTE_MS } from '../../../base/units.ts';
import { correctedTimes, hasJumpBack, type Reading } from './clock-corrections.ts';

const YEAR_MS = 365 * DAY_MS;
const START_MS = Date.UTC(2026, 0, 1);

/** One process sends a batch every minute, with a clock that is wrong by `errorMs`, after `downMs` without any. */
interface Stretch {
  readonly sender: number;
  readonly errorMs?: number;
  readonly downMs?: number;
  readonly batches?: number;
}

function archiveOf(stretches: readonly Stretch[]) {
  const trueTimes: number[] = [];
  const readings: Reading[] = [];
  let nowMs = START_MS;
  for (const { sender, errorMs = 0, downMs = 0, batches = 10 } of stretches) {
    nowMs += downMs;
    for (let count = 0; count < batches; count++) {
      nowMs += MINUTE_MS;
      const sentMs = nowMs + errorMs;
      trueTimes.push(nowMs);
      readings.push({ sentMs, clock: { sender, monotonicMs: nowMs - sender * DAY_MS, notBeforeMs: sentMs - 2_000 } });
    }
  }
  return { trueTimes, readings, nowMs: nowMs + MINUTE_MS };
}

/** For a time right after each batch: how many batches the restore has too many, or lacks if negative. */
function errorsOf(stretches: readonly Stretch[], laterMs = 0): number[] {
  const { trueTimes, readings, nowMs } = archiveOf(stretches);
  return trueTimes.map((trueMs, index) => {
    const times = correctedTimes(readings, trueMs + 10_000, nowMs + laterMs);
    return times.findLastIndex((ms) => ms <= trueMs + 10_000) - index;
  });
}

const exact = (errors: readonly number[]): boolean => errors.every((error) => error === 0);

for (const errorMs of [-10 * YEAR_MS, -3 * DAY_MS, -5 * MINUTE_MS, -30_000, 30_000, 5 * MINUTE_MS, DAY_MS, YEAR_MS]) {
  test(`clock corrections: a sender's clock is wrong by ${errorMs} ms: every restore point is exact`, () => {
    const [right, wrong] = [{ sender: 1 }, { sender: 1, errorMs }];
    for (const laterMs of [0, 40 * DAY_MS]) {
      assert.ok(exact(errorsOf([right, wrong, right], laterMs)), 'briefly');
      assert.ok(exact(errorsOf([right, { ...wrong, batches: 300 }, right], laterMs)), 'for long');
      assert.ok(exact(errorsOf([right, wrong, right, wrong, right], laterMs)), 'twice');
    }
    if (Math.abs(errorMs) > HOUR_MS) assert.ok(exact(errorsOf([right, wrong])), 'still');
    assert.ok(exact(errorsOf([right, wrong]).slice(0, 9)), 'still, for earlier points');
  });
}

test('clock corrections: the archive has only its first batch when a host starts with a clock that is behind: corrected', () => {
  const stretches = [{ sender: 1, batches: 1 }, { sender: 2, errorMs: -3 * DAY_MS }, { sender: 2 }];
  const { trueTimes, readings, nowMs } = archiveOf(stretches);
  readings[0] = { sentMs: trueTimes[0] ?? 0, clock: { sender: 1, monotonicMs: 0, notBeforeMs: 0 } };
  assert.ok(hasJumpBack(readings, nowMs));
  for (const trueMs of trueTimes) assert.deepEqual(correctedTimes(readings, trueMs, nowMs), trueTimes);
});

for (const errorMs of [-3 * DAY_MS, 3 * DAY_MS, YEAR_MS]) {
  test(`clock corrections: a host starts with a clock that is wrong by ${errorMs} ms: other points stay exact`, () => {
    const started = { sender: 2, errorMs };
    assert.ok(exact(errorsOf([{ sender: 1 }, { ...started, downMs: 5 * MINUTE_MS }, { sender: 2 }])), 'corrected');
    const errors = errorsOf([{ sender: 1 }, started, { sender: 1 }, started, { sender: 1 }]);
    assert.ok(exact([...errors.slice(0, 10), ...errors.slice(20, 30), ...errors.slice(40)]), 'senders take turns');
    assert.ok(
      errors.every((error) => Math.abs(error) <= 1),
      'its own batches are off by one pause at most',
    );
  });
}

test('clock corrections: the archive begins under a wrong clock: points after its correction are exact', () => {
  for (const errorMs of [-YEAR_MS, 30 * MINUTE_MS, YEAR_MS]) {
    const errors = errorsOf([
      { sender: 1, errorMs },
      { sender: 1, batches: 100 },
    ]);
    // Half an hour ahead, the first batches state times that come again. The first clock to show a time counts.
    assert.ok(exact([...errors.slice(10, 29), ...errors.slice(40)]), `${errorMs}`);
  }
});

test('clock corrections: days of downtime, and later a clock that is days behind: the downtime is no error', () => {
  for (const errorMs of [-3 * DAY_MS, -5 * DAY_MS]) {
    const back = { sender: 2, downMs: 5 * DAY_MS };
    assert.ok(exact(errorsOf([{ sender: 1 }, back, { sender: 2, errorMs }, { sender: 2 }])));
    assert.ok(exact(errorsOf([{ sender: 1 }, back, { sender: 2, errorMs }])));
  }
});

test('clock corrections: two jumps forward and one back: earlier and later points are exact', () => {
  const errors = errorsOf([0, YEAR_MS, 2 * YEAR_MS, 0].map((errorMs) => ({ sender: 1, errorMs })));
  assert.ok(exact([...errors.slice(0, 9), ...errors.slice(30)]));
});

test('clock corrections: senders take turns while the clock of one is wrong: its earlier batches tell the error', () => {
  for (const errorMs of [-3 * DAY_MS, 3 * DAY_MS])
    assert.ok(exact(errorsOf([{ sender: 2 }, { sender: 1 }, { sender: 2, errorMs }, { sender: 1 }])));
});

test('clock corrections: a machine is paused, and later a slower clock takes over: the time between stays', () => {
  const { readings, nowMs } = archiveOf([
    { sender: 1 },
    { sender: 1, downMs: 5 * MINUTE_MS },
    { sender: 2, errorMs: -6 * MINUTE_MS },
  ]);
  const paused = readings.map((reading, index) => {
    const { clock = assert.fail() } = reading;
    return index < 10 ? { ...reading, clock: { ...clock, monotonicMs: clock.monotonicMs + 5 * MINUTE_MS } } : reading;
  });
  const sent = paused.map(({ sentMs }) => sentMs);
  assert.deepEqual(correctedTimes(paused, START_MS, nowMs).slice(0, 20), sent.slice(0, 20));
});

test('clock corrections: two hosts have different errors at once: earlier points are exact', () => {
  const errors = errorsOf([
    { sender: 1 },
    { sender: 1, errorMs: HOUR_MS },
    { sender: 2 },
    { sender: 2, errorMs: -15 * DAY_MS },
    { sender: 2, errorMs: -15 * DAY_MS - HOUR_MS },
    { sender: 1, errorMs: HOUR_MS },
  ]);
  assert.ok(exact(errors.slice(0, 9)));
});

test('clock corrections: a batch that is sent again an hour later: is no sign of a wrong clock', () => {
  const { readings, nowMs } = archiveOf([{ sender: 1 }]);
  const late = { sentMs: nowMs + HOUR_MS, clock: { sender: 2, monotonicMs: 0, notBeforeMs: 0 } };
  assert.equal(hasJumpBack(readings.toSpliced(5, 0, late), nowMs + HOUR_MS), false);
});

test('clock corrections: a host starts minutes ahead and is corrected: a later pause of that length spoils no earlier point', () => {
  const corrected = [{ sender: 1 }, { sender: 2, errorMs: 10 * MINUTE_MS }, { sender: 2, batches: 100 }];
  const [repeatedUntil, inPause] = [30, 119];
  const handedOver = errorsOf([...corrected, { sender: 3, downMs: 9 * MINUTE_MS }]);
  for (const errors of [handedOver, errorsOf(corrected, 9 * MINUTE_MS)]) {
    assert.ok(exact(errors.toSpliced(inPause, 1).slice(repeatedUntil)));
    assert.ok(
      errors.every((error) => error <= 0 && error >= -10),
      'the other points are too early, by the error at most',
    );
  }
});

test('clock corrections: one clock is minutes behind, and the other sender pauses as long: its points stay exact', () => {
  const errors = errorsOf([
    { sender: 1 },
    { sender: 2, errorMs: -5 * MINUTE_MS },
    { sender: 1, downMs: HOUR_MS },
    { sender: 3, downMs: 5 * MINUTE_MS },
  ]);
  assert.ok(exact(errors.slice(20)));
});

test('clock corrections: a clock is briefly ahead, and a later downtime is as long: the shorter period is the wrong one', () => {
  const [brief, long] = [
    { sender: 2, errorMs: 3 * HOUR_MS, batches: 2 },
    { sender: 1, batches: 30 },
  ];
  const errors = errorsOf([{ sender: 1 }, brief, long, { sender: 3, downMs: 3 * HOUR_MS }]);
  assert.ok(exact(errors.slice(13)));
});

test('clock corrections: a clock is years behind for long, before a downtime: a downtime of years is not assumed', () => {
  const behind = { sender: 2, errorMs: -10 * YEAR_MS, batches: 30 };
  const errors = errorsOf([{ sender: 1 }, behind, { sender: 3, downMs: 2 * HOUR_MS }]);
  assert.ok(exact([...errors.slice(0, 10), ...errors.slice(40)]));
});

test('clock corrections: a quiet time hides most of the jump back from the future: later points are exact', () => {
  const ahead = { sender: 1, errorMs: 2 * HOUR_MS };
  assert.ok(exact(errorsOf([{ sender: 1 }, ahead, { sender: 2, downMs: 70 * MINUTE_MS, batches: 20 }])));
});

test('clock corrections: the first dated batch has a wrong time: it is corrected with the others of its sender', () => {
  const behind = { sender: 1, errorMs: -3 * DAY_MS, batches: 3 };
  const stretches = [{ sender: 1, batches: 1 }, { ...behind, batches: 1 }, { sender: 2 }, behind, { sender: 2 }];
  const { trueTimes, readings, nowMs } = archiveOf(stretches);
  const undated = readings.map((each, index) =>
    index > 0 ? each : { ...each, clock: { sender: 1, monotonicMs: each.sentMs - DAY_MS, notBeforeMs: 0 } },
  );
  assert.deepEqual(correctedTimes(undated, nowMs, nowMs), trueTimes);
});

test('clock corrections: a clock is set back to before the archive began: the time of the first base reaches nothing later', () => {
  const { readings, nowMs } = archiveOf([{ sender: 1 }, { sender: 1, errorMs: -30 * MINUTE_MS, batches: 40 }]);
  const base = { sentMs: START_MS, clock: { sender: 2, monotonicMs: 0, notBeforeMs: 0 } };
  const times = correctedTimes([base, ...readings], START_MS + 1_000, nowMs);
  assert.equal(
    times.findLastIndex((ms) => ms <= START_MS + 1_000),
    0,
  );
});

test('clock corrections: a process is one hour behind for all its life: earlier points do not reach its changes', () => {
  const { trueTimes, readings, nowMs } = archiveOf([
    { sender: 1 },
    { sender: 2, errorMs: -HOUR_MS, downMs: 5 * MINUTE_MS },
  ]);
  const timeMs = (trueTimes[9] ?? assert.fail()) + 3 * MINUTE_MS;
  assert.equal(
    correctedTimes(readings, timeMs, nowMs).findLastIndex((ms) => ms <= timeMs),
    9,
  );
});

test('clock corrections: the right periods would not fit between the wrong ones: they are not corrected', () => {
  const ahead = { sender: 1, errorMs: 2 * HOUR_MS, batches: 2 };
  const last = { sender: 3, downMs: 60 * MINUTE_MS, batches: 120 };
  assert.ok(exact(errorsOf([ahead, { sender: 2, batches: 2 }, ahead, last]).slice(6)));
});

test('clock corrections: both nodes are far behind, differently and to the end: earlier points are exact', () => {
  const both = [
    { sender: 1, errorMs: -30 * DAY_MS },
    { sender: 2, errorMs: -YEAR_MS },
  ];
  const errors = errorsOf([{ sender: 1 }, ...both, ...both, ...both, ...both]);
  assert.ok(exact(errors.slice(0, 9)));
});

test('clock corrections: a pause falsifies the measured error: the batches of other senders are not moved', () => {
  const { trueTimes, readings, nowMs } = archiveOf([
    { sender: 2 },
    { sender: 1, errorMs: -2 * HOUR_MS },
    { sender: 2 },
    { sender: 1 },
  ]);
  const paused = readings.map(({ sentMs, clock = assert.fail() }, index) => ({
    sentMs,
    clock: { ...clock, monotonicMs: clock.monotonicMs - (index >= 30 ? 5 * MINUTE_MS : 0) },
  }));
  assert.deepEqual(correctedTimes(paused, nowMs, nowMs).slice(20), trueTimes.slice(20));
});

test('clock corrections: a downtime hides most of an error: no later batch is dated before the records that precede it', () => {
  const [right, behind] = [
    { sender: 1, batches: 2 },
    { sender: 2, errorMs: -HOUR_MS, batches: 1 },
  ];
  const stretches = [{ sender: 3 }, { ...right, downMs: 45 * MINUTE_MS }, behind, right, { ...behind, batches: 60 }];
  const { readings, nowMs } = archiveOf(stretches);
  const committedMs = readings[9]?.clock?.notBeforeMs ?? assert.fail();
  assert.ok(
    correctedTimes(readings, committedMs - 1, nowMs)
      .slice(10)
      .every((ms) => ms >= committedMs),
  );
});

test('clock corrections: overlapping errors until just before the restore: the times before the first are unchanged', () => {
  const errors = [-3, -368, -365, -15, -365].map((days, index) => ({
    sender: index + 2,
    errorMs: days * DAY_MS,
    batches: 1,
  }));
  const { readings, trueTimes, nowMs } = archiveOf([{ sender: 1, batches: 3 }, ...errors]);
  assert.deepEqual(correctedTimes(readings, trueTimes[1] ?? 0, nowMs).slice(0, 3), trueTimes.slice(0, 3));
});
