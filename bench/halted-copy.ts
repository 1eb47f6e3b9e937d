/**
 * Fills a storage group of a halted cluster. The mail goes straight into the store of one copy, with its log, and the
 * content index is built without pauses: by SMTP it would take an hour. The other copy is given the same files.
 */

import { linkSync, mkdirSync, readdirSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import { present } from '../src/base/assert.ts';
import { silentLogger } from '../src/base/logger.ts';
import { runJob } from '../src/base/testing/run-job.ts';
import { MIB } from '../src/base/units.ts';
import { parseMessage } from '../src/mail/message/mime.ts';
import { encodeStructure } from '../src/mail/message/structure/structure-codec.ts';
import { DATABASE_NAME } from '../src/platform/disk/database/seed-files.ts';
import { machineClock } from '../src/platform/process/machine.ts';
import { CONTENT_INDEX_NAME, ThreadContentIndex } from '../src/processes/copy/content-index.ts';
import type { StorageGroup } from '../src/store/storage-group.ts';
import { copyDurably, filesOf } from './copy-files.ts';
import { pause } from './demo-cluster.ts';
import { openLog } from './log.ts';
import type { MixedMail } from './size-mail.ts';
import { carryOver, closeParts, openParts, replayLog, storeOf } from './store-parts.ts';

const SYNC_BYTES = 8 * MIB;
const COMMIT_BYTES = 128 * MIB;
const INDEX_THREAD = new URL('../src/processes/copy/testing/restless-index-thread.ts', import.meta.url);
const INDEX_LOOK_MS = 100;

type Commit = () => Promise<unknown>;

export interface Delivery {
  /** Selects the message's text. */
  readonly number: number;
  readonly recipients: readonly string[];
}

/** Resolves when the change is in the database and in the content index. */
export async function changeHaltedCopy<T>(
  root: string,
  change: (store: StorageGroup, commit: Commit) => Promise<T>,
): Promise<T> {
  const { log, close } = await openLog(join(root, 'log'));
  const parts = openParts(root, log);
  await replayLog(parts, log);
  const store = storeOf(parts, log);
  const index = new ThreadContentIndex({ root, thread: INDEX_THREAD, clock: machineClock, logger: silentLogger });
  index.open(present(log.signature, 'The log has begun'));
  const commit = async (): Promise<number> => {
    const lsn = await store.commitDatabase(() => carryOver(parts));
    index.committed();
    return lsn;
  };
  try {
    const result = await change(store, commit);
    // An active copy would do this in the background, during the measurement.
    await runJob(store.messageIdentities);
    const lsn = await commit();
    while (index.status().state !== 'Healthy' || index.status().indexedLsn < lsn) {
      if (index.status().failure !== null) throw new Error(`the content index failed: ${index.status().failure}`);
      await pause(INDEX_LOOK_MS);
    }
    return result;
  } finally {
    await index.close();
    closeParts(parts);
    await close();
  }
}

/** Resolves to the number of messages. */
export async function deliverAll(store: StorageGroup, mail: MixedMail, deliveries: Iterable<Delivery>, commit: Commit) {
  let [messages, unsynced, uncommitted] = [0, 0, 0];
  let synced = store.settled();
  for (const { number, recipients } of deliveries) {
    const bytes = mail.message(number, recipients[0] ?? '');
    const deliveryId = Buffer.alloc(16);
    deliveryId.writeUInt32BE(++messages, 12);
    const envelope = { sender: 'somebody@mail.example', recipients, trace: 'from mail.example by hub' };
    const structure = encodeStructure(parseMessage(bytes));
    const results = await store.deliver({
      deliveryId,
      acceptedMs: machineClock.wallMs(),
      ...envelope,
      bytes,
      structure,
    });
    if (results.some(({ outcome }) => outcome !== 'delivered')) throw new Error(JSON.stringify(results));
    [unsynced, uncommitted] = [unsynced + bytes.length, uncommitted + bytes.length];
    if (unsynced < SYNC_BYTES) continue;
    // The log writes one batch while the next is built.
    await synced;
    [synced, unsynced] = [store.settled(), 0];
    if (uncommitted < COMMIT_BYTES) continue;
    await commit();
    uncommitted = 0;
  }
  await synced;
  return messages;
}

/** What a seed sends: the database and the packs. Relative to the copy's folder. */
export function storeFiles(root: string): readonly string[] {
  return [DATABASE_NAME, ...filesOf(join(root, 'packs')).map((path) => path.slice(root.length + 1))];
}

/**
 * Makes `to` a second copy of `from`. Closed log files never change, so both have the same ones on the disk.
 * Returns the seconds that the database and the packs took.
 */
export function cloneCopy(from: string, to: string): number {
  for (const name of readdirSync(to))
    if (/^(log|packs)$|\.sqlite/.test(name)) rmSync(join(to, name), { recursive: true });
  for (const name of ['log', 'packs']) mkdirSync(join(to, name));
  const copy = (name: string): void => copyDurably(join(from, name), join(to, name));
  const startMs = performance.now();
  for (const name of storeFiles(from)) copy(name);
  const seconds = (performance.now() - startMs) / 1_000;
  copy(CONTENT_INDEX_NAME);
  for (const name of readdirSync(join(from, 'log'))) {
    if (/^E00[0-9a-f]{8}\.log$/i.test(name)) linkSync(join(from, 'log', name), join(to, 'log', name));
    else copy(join('log', name));
  }
  return seconds;
}
