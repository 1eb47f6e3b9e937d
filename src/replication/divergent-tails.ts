/**
 * The folders in `quarantine/` that hold divergent log tails. Whole files are quarantined, so `tail.json` names the
 * last record that the new history also has. It is written before any file is moved or cut. A folder without it
 * therefore holds something else: a database, or a log whose relation to the current one is unknown.
 */
import { decodeCheckedJson, encodeCheckedJson } from '../base/checked-json.ts';
import type { ForkFinding } from '../cluster/register/document-records.ts';
import { type Disk, joinName, readFile } from '../log/disk.ts';
import { type CutReport, truncateAfter } from '../log/divergence.ts';
import { listLogFiles } from '../log/folder.ts';
import { emptyLogFile } from '../log/log-file.ts';
import type { LogRecord } from '../log/record.ts';
import { scanRecords } from '../log/scan.ts';
import { GatheredPieces } from '../store/bodies/gathered-pieces.ts';
import type { TailRecord } from '../store/delivery/divergent-tail.ts';
import { type Fact, factIfKnown } from '../store/facts.ts';
import { filesWithEarlierPieces } from './earlier-pieces.ts';
import { readExport } from './history/branch-export.ts';

export const QUARANTINE = 'quarantine';
const TAIL_NOTE = 'tail.json';
const SETTLED_NOTE = 'settled.json';

/** The outcome for a settled tail. */
export interface TailCounts {
  readonly messages: number;
  /** Messages that were not returned because their id may have expired. */
  readonly tooOld: number;
  /** Messages that were not returned because their folder no longer exists. A stored note may lack this count. */
  readonly placeless?: number;
  /** Records that added no message. */
  readonly changes: number;
}

/** Describes a tail with acknowledged records that the served history lacks, although no loss is recorded (C17). */
export interface ForkNote {
  /** Where the records were found. */
  readonly fork?: ForkFinding['evidence'];
  /**
   * Absent: the served history may give the tail's UIDs to other messages. `skipped`: it began with a gap of UIDs.
   * `renewed`: the tail's folders have a new UIDVALIDITY.
   */
  readonly forkUids?: 'skipped' | 'renewed';
  /** The log did not reach back to the fork, so the mail up to this record was exported (history/branch-export.ts). */
  readonly exportedLsn?: number;
}

export interface TailNote extends ForkNote {
  /** The last record that the new history has too. */
  readonly behindLsn: number;
  /** The tail was cut off because of damage before it, so the new history may have its records too. */
  readonly isDamaged: boolean;
  /** Whether its mail is returned. For a tail that a seed quarantined, only an administrator turns this on. */
  readonly returns: boolean;
}

export interface Tail extends TailNote {
  /** Relative to the copy's folder. */
  readonly folder: string;
  readonly settled: TailCounts | undefined;
}

/** Call this before filling `folder`, with the log closed, so that a partial tail is never taken for a whole one. */
export async function saveTail(disk: Disk, folder: string, note: TailNote): Promise<void> {
  const { behindLsn, isDamaged, returns } = note;
  await disk.makeFolder(folder);
  await disk.remove(joinName(folder, SETTLED_NOTE));
  await disk.writeAtomically(
    joinName(folder, TAIL_NOTE),
    encodeCheckedJson({ behindLsn, isDamaged, returns, ...forkNoteOf(note) }),
  );
}

/**
 * Ends the log in `logFolder` at `tail.behindLsn`, and puts the rest into `tail.folder`, or into one with a number
 * appended to that name. No `TransactionLog` may be open. Problem('LogCutImpossible')
 */
export async function quarantineTail(
  disk: Disk,
  logFolder: string,
  tail: Omit<Tail, 'settled'>,
): Promise<CutReport & { readonly quarantineFolder: string }> {
  let quarantineFolder = tail.folder;
  for (let number = 2; await holdsAnotherTail(disk, quarantineFolder, logFolder); number++) {
    quarantineFolder = `${tail.folder}-${number}`;
  }
  await saveTail(disk, quarantineFolder, tail);
  // A damaged log may not be readable, and another copy has its tail.
  for (const name of tail.isDamaged ? [] : await filesWithEarlierPieces(disk, logFolder, tail.behindLsn)) {
    await disk.writeAtomically(joinName(quarantineFolder, name), await readFile(disk, joinName(logFolder, name)));
  }
  const report = await truncateAfter({ disk, folder: logFolder, lsn: tail.behindLsn, quarantineFolder });
  return { ...report, quarantineFolder };
}

/**
 * A log can be cut twice in one epoch, and both tails then have the same file names. An interrupted cut has only saved
 * files that the log still has. Its folder is reused, or each attempt on a full disk would leave another one.
 */
async function holdsAnotherTail(disk: Disk, folder: string, logFolder: string): Promise<boolean> {
  for (const { name } of await listLogFiles(disk, folder)) {
    const inLog = joinName(logFolder, name);
    if ((await disk.size(inLog)) === undefined) return true;
    if (!(await readFile(disk, inLog)).equals(await readFile(disk, joinName(folder, name)))) return true;
  }
  return false;
}

export async function markSettled(disk: Disk, { folder }: Tail, counts: TailCounts): Promise<void> {
  await disk.writeAtomically(joinName(folder, SETTLED_NOTE), encodeCheckedJson({ ...counts }));
}

/** Sorted by name. A folder whose `tail.json` is damaged is skipped, and left to the administrator. */
export async function listTails(disk: Disk): Promise<readonly Tail[]> {
  const tails: Tail[] = [];
  for (const name of (await disk.list(QUARANTINE)).sort()) {
    const folder = joinName(QUARANTINE, name);
    const note = (await readNote(disk, joinName(folder, TAIL_NOTE))) ?? {};
    const { behindLsn, isDamaged, returns } = note;
    if (typeof behindLsn !== 'number' || typeof isDamaged !== 'boolean' || typeof returns !== 'boolean') continue;
    tails.push({
      folder,
      behindLsn,
      isDamaged,
      returns,
      ...forkNoteOf(note),
      settled: countsOf(await readNote(disk, joinName(folder, SETTLED_NOTE))),
    });
  }
  return tails;
}

function forkNoteOf({ fork, forkUids, exportedLsn }: { readonly [K in keyof ForkNote]?: unknown }): ForkNote {
  if (fork !== 'copy' && fork !== 'archive') return {};
  return {
    fork,
    ...((forkUids === 'skipped' || forkUids === 'renewed') && { forkUids }),
    ...(typeof exportedLsn === 'number' && { exportedLsn }),
  };
}

/** A damaged file counts as missing. The tail is then processed again, which is harmless. */
function countsOf(note: Readonly<Record<string, unknown>> | undefined): TailCounts | undefined {
  const { messages, tooOld, placeless, changes } = note ?? {};
  if (typeof messages !== 'number' || typeof tooOld !== 'number' || typeof changes !== 'number') return undefined;
  return { messages, tooOld, changes, ...(typeof placeless === 'number' && { placeless }) };
}

async function readNote(disk: Disk, path: string): Promise<Readonly<Record<string, unknown>> | undefined> {
  const size = await disk.size(path);
  return size === undefined ? undefined : decodeCheckedJson(await disk.read(path, 0, size));
}

/**
 * Yields the intact records after `behindLsn`, with the pieces of large messages joined. Damage ends only the current
 * file. A message whose first pieces are not in the folder counts as damaged.
 */
export async function* readTail(disk: Disk, { folder, behindLsn, exportedLsn = 0 }: Tail): AsyncGenerator<TailRecord> {
  if (exportedLsn > 0) yield* readExport(disk, folder);
  const pieces = new GatheredPieces();
  for (const { name, header } of await listLogFiles(disk, folder)) {
    if (header === undefined) continue;
    const records: LogRecord[] = [];
    scanRecords(await readFile(disk, joinName(folder, name)), emptyLogFile(header, name), (record) =>
      records.push(record),
    );
    const { signature, createdMs: fileCreatedMs } = header;
    for (const record of records) {
      const fact = factIfKnown(record);
      if (fact?.type === 'MessagePiece') pieces.add(fact);
      else if (record.lsn <= behindLsn || (record.lsn <= exportedLsn && addsMessages(fact))) continue;
      else yield { lsn: record.lsn, fact: fact && pieces.whole(fact), signature, fileCreatedMs };
    }
  }
}

function addsMessages(fact: Fact | undefined): boolean {
  return fact?.type === 'MessageDelivered' || fact?.type === 'MessagesAppended' || fact?.type === 'MessagesMerged';
}
