/**
 * The worker thread of content-index.ts. It indexes in slices, pauses after each to leave the processor to serving
 * threads, and searches between slices. A much lower thread priority would delay the queries too.
 *
 * A file that is damaged, is of another version or belongs to another log is rebuilt (content-index-files.ts). After
 * other failures, such as a full disk, the thread retries later.
 */

import type { DatabaseSync } from 'node:sqlite';
import { parentPort, workerData } from 'node:worker_threads';
import { present } from '../../base/assert.ts';
import { isProblem, messageOf } from '../../base/problem.ts';
import { primaryCodeOf, sqliteCodes } from '../../base/sqlite-codes.ts';
import { MINUTE_MS } from '../../base/units.ts';
import { machineClock } from '../../platform/process/machine.ts';
import type { BodyPlace } from '../../store/bodies/pack-entry.ts';
import { openReader, readTally } from '../../store/database/database.ts';
import type { ContentIndexState } from '../../store/index/content-index.ts';
import { IndexRate } from '../../store/index/index-rate.ts';
import { SearchIndexer } from '../../store/index/search-indexer.ts';
import { AttachmentCrawler } from './attachment-crawler.ts';
import { BackgroundThrottle, beginBackgroundWork, SAMPLE_INTERVAL_MS } from './background-throttle.ts';
import type { ContentIndexThreadSettings, FromContentIndex, ToContentIndex } from './content-index.ts';
import { type OpenIndexes, openIndexes, removeIndexes, replaceFormer } from './content-index-files.ts';
import { IndexSearches } from './index-searches.ts';
import { PackReader } from './pack-reader.ts';

const STRETCH_MS = 15;
const MICROSECONDS = 1_000;
const NANOSECONDS = 1_000_000n;
const STATUS_INTERVAL_MS = 250;
const SWEEP_INTERVAL_MS = 10 * MINUTE_MS;
const RETRY_MS = 10_000;
/** After this many consecutive failures the file is no longer trusted, and is rebuilt. */
const FAILURES_BEFORE_REBUILD = 3;

const port = present(parentPort, 'This file runs as a thread');
const settings = workerData as ContentIndexThreadSettings;

interface Parts {
  readonly indexes: OpenIndexes;
  readonly reader: DatabaseSync;
  readonly packs: PackReader;
  readonly indexer: SearchIndexer;
  readonly pace: IndexRate;
}

class Crawler {
  #parts: Parts | undefined;
  #failure: string | null = null;
  #failures = 0;
  #timer: NodeJS.Timeout | undefined;
  #isBehind = true;
  #toldAtMs = Number.NEGATIVE_INFINITY;
  /** A resumed thread skips the comparison with the database, but only at its first opening of the index. */
  #isCompared = settings.isResumed;
  readonly #rest = new BackgroundThrottle(beginBackgroundWork());
  readonly searches = new IndexSearches({
    begin: ({ scope, questions }) => this.#parts?.indexer.search(scope, questions),
    send,
    onFailure: (error) => this.#fail(error),
    nowMs: () => performance.now(),
    soon: (work) => void setImmediate(work),
  });
  readonly attachments = new AttachmentCrawler({
    clock: machineClock,
    lockFolder: settings.extractorLock,
    packsFolder: settings.packsFolder,
    indexer: () => this.#parts?.indexer,
    onProgress: () => this.plan(),
    onFailure: (error) => {
      send({
        type: 'event',
        level: 'error',
        event: 'attachments are not indexed',
        fields: { reason: messageOf(error) },
      });
    },
  });

  /** A resumed thread may have been started for a query, so it opens the index before it handles that. */
  begin(): void {
    if (settings.isResumed) this.#stretch();
    else this.plan();
  }

  /** Schedules the next slice, unless one is already scheduled. */
  plan(delayMs = 0): void {
    this.#timer ??= setTimeout(() => {
      this.#timer = undefined;
      this.#stretch();
    }, delayMs);
  }

  rebuild(reason: string): void {
    send({ type: 'event', level: 'info', event: 'the content index is rebuilt', fields: { reason } });
    this.close();
    this.#isBehind = true;
    removeIndexes(settings.indexPath);
    this.plan();
  }

  close(): void {
    clearTimeout(this.#timer);
    this.#timer = undefined;
    this.#isCompared = false;
    this.searches.restart();
    const parts = this.#parts;
    this.#parts = undefined;
    parts?.packs.close();
    parts?.reader.close();
    parts?.indexes.connection.close();
    parts?.indexes.former?.connection.close();
  }

  #stretch(): void {
    const startedMs = performance.now();
    const processor = process.threadCpuUsage();
    try {
      if (this.#parts !== undefined && holdsErasedText(this.#parts)) this.#reopen();
      this.#parts ??= openParts(this.#isCompared);
      if (isSweepDue()) this.#parts.indexer.startSweep();
      do this.#isBehind = this.#parts.indexer.step();
      while (this.#isBehind && performance.now() - startedMs < STRETCH_MS);
      this.#parts.packs.letGo();
      settings.reading[0] = 0;
      this.#failure = null;
      this.#failures = 0;
      if (!this.#isBehind && this.#parts.indexes.former !== undefined) this.#replaceFormer();
      const { user, system } = process.threadCpuUsage(processor);
      const nowMs = performance.now();
      const stretch = { processorMs: (user + system) / MICROSECONDS, passedMs: nowMs - startedMs };
      if (this.#isBehind) this.#restFor(this.#rest.after(stretch, nowMs));
      this.#tell();
      this.attachments.wake();
    } catch (error) {
      this.#fail(error);
    }
  }

  #restFor(restMs: number): void {
    if (restMs <= SAMPLE_INTERVAL_MS) return this.plan(restMs);
    this.#timer = setTimeout(() => {
      this.#timer = undefined;
      this.#restFor(this.#rest.isQuiet(performance.now()) ? 0 : restMs - SAMPLE_INTERVAL_MS);
    }, SAMPLE_INTERVAL_MS);
  }

  /** Called when the new index is complete. */
  #replaceFormer(): void {
    this.#reopen(() => replaceFormer(settings.indexPath));
    this.#isBehind = true;
    send({ type: 'event', level: 'info', event: 'the content index with erased text is replaced', fields: {} });
  }

  /** Without a moment in which searches would have to read every message. */
  #reopen(whileClosed?: () => void): void {
    const isCompared = this.#parts?.indexer.isTrusted === true;
    this.close();
    whileClosed?.();
    this.#parts = openParts(isCompared);
    this.#parts.indexer.startSweep();
  }

  #fail(error: unknown): void {
    this.#failure = messageOf(error);
    this.#failures += 1;
    send({ type: 'event', level: 'error', event: 'the content index failed', fields: { reason: this.#failure } });
    if (isWorthless(error) || this.#failures >= FAILURES_BEFORE_REBUILD) {
      this.#failures = 0;
      this.rebuild(this.#failure);
    } else {
      this.close();
      this.plan(RETRY_MS);
    }
    this.#toldAtMs = Number.NEGATIVE_INFINITY;
    this.#tell();
  }

  #tell(): void {
    const nowMs = performance.now();
    if (this.#isBehind && nowMs - this.#toldAtMs < STATUS_INTERVAL_MS) return;
    this.#toldAtMs = nowMs;
    const { indexes, indexer, pace } = this.#parts ?? {};
    const state: ContentIndexState =
      this.#failure !== null ? 'Failed' : this.#isBehind || indexer?.isTrusted !== true ? 'Crawling' : 'Healthy';
    const backlog = indexer?.backlog() ?? 0;
    const attachmentBacklog = indexes?.index.attachments.countWaiting() ?? 0;
    const erasedLsn = (indexes?.former ?? indexes)?.index.erasedLsn ?? 0;
    send({
      type: 'status',
      status: {
        state,
        backlog,
        ...(attachmentBacklog > 0 && { attachmentBacklog }),
        secondsLeft: pace?.secondsLeft({ atMs: nowMs, indexed: indexer?.indexed ?? 0, backlog }) ?? null,
        indexedLsn: indexes?.index.indexedLsn ?? 0,
        databaseLsn: indexer?.databaseLsn() ?? 0,
        ...(erasedLsn > 0 && { erasedLsn }),
        failure: this.#failure,
      },
    });
  }
}

/** A replacement that has begun is finished first, so that frequent erasures cannot keep it from ending. */
function holdsErasedText({ indexes, reader }: Parts): boolean {
  return indexes.former === undefined && indexes.index.erasedLsn !== readTally(reader).erasedLsn;
}

/** A true result also records the sweep as begun. */
function isSweepDue(): boolean {
  const nowMs = Number(process.hrtime.bigint() / NANOSECONDS);
  settings.sweptAtMs[0] ||= nowMs;
  if (nowMs - settings.sweptAtMs[0] <= SWEEP_INTERVAL_MS) return false;
  settings.sweptAtMs[0] = nowMs;
  return true;
}

function openParts(isCompared: boolean): Parts {
  const reader = openReader(settings.databasePath);
  try {
    const indexes = openIndexes(
      settings.indexPath,
      Buffer.from(settings.signature, 'hex'),
      readTally(reader).erasedLsn,
    );
    const packs = new PackReader(settings.packsFolder);
    const readBody = (place: BodyPlace) => {
      settings.reading[0] = place.bodyId;
      return settings.tooLarge.includes(place.bodyId) ? undefined : packs.body(place);
    };
    const indexer = new SearchIndexer({
      index: indexes.index,
      former: indexes.former?.index,
      reader,
      readBody,
      isCompared,
    });
    return { indexes, reader, packs, indexer, pace: new IndexRate() };
  } catch (error) {
    reader.close();
    throw error;
  }
}

function isWorthless(error: unknown): boolean {
  const code = primaryCodeOf(error);
  return code === sqliteCodes.corrupt || code === sqliteCodes.notADatabase || isProblem(error, 'IndexUnusable');
}

function send(message: FromContentIndex): void {
  port.postMessage(message);
}

const crawler = new Crawler();
crawler.begin();
port.on('message', (message: ToContentIndex) => {
  switch (message.type) {
    case 'committed':
      return crawler.plan();
    case 'search':
      return crawler.searches.add(message);
    case 'rebuild':
      return crawler.rebuild('an administrator asked for it');
    case 'close':
      crawler.attachments.stop();
      crawler.close();
      return port.close();
  }
});
