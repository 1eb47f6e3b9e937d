import assert from 'node:assert/strict';
import { test } from 'node:test';
import { DAY_MS, HOUR_MS } from '../../base/units.ts';
import { FLAG_SEEN } from '../../mail/flags.ts';
import { UidSet } from '../../mail/uid-set.ts';
import { archiveLimits } from '../../replication/archive/limits.ts';
import { lsnAtTime } from '../../replication/archive/reading/find-time.ts';
import { listBases, streamOf } from '../../replication/archive/stream.ts';
import { CopyWithArchive } from '../testing/copy-with-archive.ts';

const YEAR_MS = 365 * DAY_MS;

/** A copy whose clock can be wrong, and the points to which it must be restorable. */
class Story {
  readonly #copy: CopyWithArchive;
  readonly #points: { timeMs: number; lsn: number }[] = [];
  #errorMs = 0;

  constructor(copy: CopyWithArchive) {
    this.#copy = copy;
  }

  setClock(errorMs: number): void {
    this.#copy.wallMs += errorMs - this.#errorMs;
    this.#errorMs = errorMs;
  }

  /** A quiet time, a restore point, a change that states no time, and mail that does. */
  async round(quietMs = 60_000, beforeSending = (): void => undefined): Promise<void> {
    const copy = this.#copy;
    copy.pass(quietMs);
    this.#points.push({ timeMs: copy.wallMs - this.#errorMs - 5_000, lsn: copy.files.endLsn });
    const inbox = copy.store.folderByName(1, 'INBOX')?.id ?? 0;
    const change = { operation: 'add', flags: FLAG_SEEN, keywords: [] } as const;
    await copy.store.changeFlags(inbox, UidSet.of(copy.store.uids(inbox)), change);
    await copy.work(this.#points.length);
    copy.pass(0);
    beforeSending();
    await copy.archive();
  }

  async checkPoints(): Promise<void> {
    const { history, files, wallMs } = this.#copy;
    const stream = await streamOf(history, files.signature);
    const bases = await listBases(stream);
    const points = this.#points;
    const found = points.map(({ timeMs }) => lsnAtTime(stream, bases, { timeMs, nowMs: wallMs - this.#errorMs }));
    assert.deepEqual(
      await Promise.all(found),
      points.map(({ lsn }) => lsn),
    );
  }
}

for (const errorMs of [-3 * DAY_MS, 10 * YEAR_MS]) {
  test(`guarantee: A wrong clock does not move restore points: it is wrong by ${errorMs} ms: before, during and after`, async (t) => {
    const copy = await CopyWithArchive.started(t);
    await copy.work(0);
    await copy.archive();
    const story = new Story(copy);
    await story.round();
    await story.round(60_000, () => story.setClock(errorMs));
    // Long enough for a base, which gets a wrong date.
    await story.round(8 * DAY_MS);
    await story.round();
    await story.checkPoints();
    story.setClock(0);
    await story.round();
    await story.round(60_000, () => {
      story.setClock(errorMs);
      copy.pass(500);
      story.setClock(0);
    });
    await story.checkPoints();
  });
}

test('guarantee: A wrong clock does not move restore points: it jumps ahead before the last batch of a process', async (t) => {
  const copy = await CopyWithArchive.started(t);
  await copy.work(0);
  await copy.archive();
  const story = new Story(copy);
  await story.round();
  await copy.work(20);
  story.setClock(2 * HOUR_MS);
  await copy.work(21);
  await copy.archive();
  story.setClock(0);
  await copy.restartArchiving();
  await story.round();
  await story.checkPoints();
});

test('guarantee: Nothing in the archive expires by the wall clock: it jumps a year ahead again and again', async (t) => {
  const copy = await CopyWithArchive.started(t);
  await copy.work(0);
  await copy.archive();
  const story = new Story(copy);
  const first = [...copy.names('bases'), ...copy.names('log')];
  for (let years = 1; years <= 4; years++) {
    await story.round(2 * archiveLimits.upkeepMs);
    story.setClock(years * YEAR_MS);
    await copy.archive(archiveLimits.upkeepMs);
    await copy.restartArchiving();
  }
  await copy.archive();
  await copy.archive(archiveLimits.upkeepMs);
  assert.equal(copy.names('bases').length, 5);
  assert.ok(first.every((name) => copy.bucket.objects.has(name)));
  story.setClock(0);
  // Dates in the future do not keep them either, and a restart does not begin the count again.
  for (const days of [15, 1, 1]) {
    await copy.restartArchiving();
    await story.round(days * DAY_MS);
    await copy.archive(archiveLimits.upkeepMs);
  }
  assert.equal(copy.names('bases').length, 3);
});
