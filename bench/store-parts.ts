/** A storage group's database and packs on the disk that is measured, without a host around them. */

import { mkdirSync } from 'node:fs';
import { join } from 'node:path';
import { present } from '../src/base/assert.ts';
import { readFrame } from '../src/log/record.ts';
import type { TransactionLog } from '../src/log/transaction-log.ts';
import { DatabaseCheckpoint } from '../src/platform/disk/database/database-checkpoint.ts';
import { FilePackDevice } from '../src/platform/disk/packs/pack-device.ts';
import { machineClock, machineRandom } from '../src/platform/process/machine.ts';
import { Packs } from '../src/store/bodies/packs.ts';
import { Database } from '../src/store/database/database.ts';
import { encodeFact } from '../src/store/facts.ts';
import type { ContentIndex } from '../src/store/index/content-index.ts';
import { Replayer } from '../src/store/replay.ts';
import type { StorageGroup } from '../src/store/storage-group.ts';
import { mountStore } from '../src/store/testing/mount-store.ts';
import { LogJournal } from './log-journal.ts';

const EPOCH = 1;

export interface Parts {
  readonly database: Database;
  readonly packs: Packs;
}

export function openParts(root: string, log: TransactionLog): Parts {
  mkdirSync(join(root, 'packs'), { recursive: true });
  const signature = present(log.signature, 'The log has begun');
  const database = new Database({ path: join(root, 'database.sqlite'), signature });
  return { database, packs: new Packs(new FilePackDevice(join(root, 'packs'))) };
}

export function closeParts({ database, packs }: Parts): void {
  packs.close();
  database.close();
}

/** Checkpoints the write-ahead log into the database, as a copy does. */
export async function carryOver({ database }: Parts): Promise<boolean> {
  return await new DatabaseCheckpoint(database.path).run();
}

/** Replays until the database has the whole log. Resolves to the number of records. */
export async function replayLog(parts: Parts, log: TransactionLog): Promise<number> {
  const replayer = new Replayer(parts);
  let count = 0;
  for await (const item of log.reader.readFile(log.firstGeneration)) {
    if (item.type !== 'record') continue;
    replayer.apply(readFrame(item.frame));
    count += 1;
  }
  await replayer.commitDatabase();
  return count;
}

/** Creates a store with the newest schema on a new log, whose first record starts the epoch, as in every log. */
export async function newStore(root: string, log: TransactionLog): Promise<{ parts: Parts; store: StorageGroup }> {
  const { kind, payload } = encodeFact({
    type: 'EpochStarted',
    epoch: EPOCH,
    previousEndLsn: 0,
    previousChain: 0,
    host: 'bench',
    incarnation: 1,
    timeMs: machineClock.wallMs(),
    uidJump: 0,
  });
  const journal = new LogJournal(log);
  const lsn = journal.startEpoch(EPOCH, kind, payload);
  const parts = openParts(root, log);
  new Replayer(parts).apply({ lsn, kind, payload });
  return { parts, store: storeOf(parts, log) };
}

export function storeOf(parts: Parts, log: TransactionLog, contentIndex?: ContentIndex): StorageGroup {
  return mountStore({
    ...parts,
    journal: new LogJournal(log),
    clock: machineClock,
    random: machineRandom,
    contentIndex,
  });
}

export function inboxOf(store: StorageGroup, mailboxId: number): number {
  return present(store.folderByName(mailboxId, 'INBOX'), 'Every mailbox has an inbox').id;
}
