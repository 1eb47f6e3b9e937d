/**
 * One storage group's folder in an archive. The names say what is where, so a list is enough to plan a restore and no
 * index has to be kept in step. Numbers are hex digits of fixed width, so names sort as the log does.
 *
 *   about/TIME-ID                       which storage group this is
 *   log/LA/S/T/LAST-AFTER-TIME-…-ID     a batch: the records after AFTER up to LAST, of one epoch
 *   bases/LSN-TIME-LOGFROM-SIZE-…-ID    a base: the database as of LSN with its packs, as a list of chunks
 *   chunks/XX/HASH                      named by a keyed hash of the content, and shared by all bases
 *   drills/NUMBER-ID                    the result of a drill
 *
 * After a fork, all but `about/` continue in the folder of a branch (branches.ts).
 */
import type { Archive } from './archive.ts';
import type { StoredObject } from './object-store.ts';

export interface Batch {
  readonly name: string;
  /** The record before its first one, perhaps of an earlier epoch; 0 at the beginning of the log. */
  readonly afterLsn: number;
  readonly lastLsn: number;
  /** No record in the batch is later than this. */
  readonly sentMs: number;
  /** The size of the sealed object. */
  readonly sizeBytes: number;
  /** The checksum of its last record. A stored batch may lack this and `clock`. */
  readonly chain?: number;
  readonly clock?: SenderClock;
}

/** The readings by which a restore detects a wrong `sentMs` (reading/clock-corrections.ts). */
export interface SenderClock {
  /** A random number that stands for one process. */
  readonly sender: number;
  /** The sender's monotonic clock at `sentMs`. */
  readonly monotonicMs: number;
  /** The batch's last record was committed after this time; 0 if none is known. */
  readonly notBeforeMs: number;
}

export interface Base {
  readonly name: string;
  readonly lsn: number;
  readonly takenMs: number;
  /** The LSN at the start of the log file that holds `lsn`. A copy needs that whole file. */
  readonly logFromLsn: number;
  readonly sizeBytes: number;
  /** The storage group's time in service when it was taken. Absent if that was not known. */
  readonly servedMs?: number;
}

export interface StreamAbout {
  /** The name with which the storage group was created. */
  readonly storageGroup: string;
  /** The log's signature, in hex. */
  readonly signature: string;
  readonly startedMs: number;
}

const STREAMS = 'streams';
const DIGITS = 14;

/**
 * `history` is the history's folder. A storage group that is recreated under its name has a new log and a new stream.
 */
export async function streamOf(history: Archive, signature: string): Promise<Archive> {
  return history.below(`${STREAMS}/${await history.hiddenName('stream', Buffer.from(signature))}`);
}

/** Lists the streams of a history, oldest first. Problem('ArchiveDamaged' | 'ArchiveKeyWrong'), or the store's */
export async function streamsIn(history: Archive): Promise<StreamAbout[]> {
  const found: StreamAbout[] = [];
  for (const folder of await history.folders(`${STREAMS}/`)) {
    const stream = history.below(`${STREAMS}/${folder}`);
    const [first] = await Array.fromAsync(stream.list('about/'));
    if (first !== undefined) found.push(JSON.parse((await stream.get(first.name)).toString()) as StreamAbout);
  }
  return found.sort((one, other) => one.startedMs - other.startedMs);
}

/** Stores the stream's description, unless it already has one. */
export async function putAbout(stream: Archive, about: StreamAbout): Promise<void> {
  if ((await Array.fromAsync(stream.list('about/'))).length > 0) return;
  await stream.put(uniqueName(stream, 'about/', about.startedMs), Buffer.from(JSON.stringify(about)));
}

export function newBatch(stream: Archive, batch: Omit<Batch, 'name'>): Batch {
  const { lastLsn, afterLsn, sentMs, chain = 0, clock } = batch;
  const further = clock === undefined ? [] : [chain, clock.sender, clock.monotonicMs, clock.notBeforeMs];
  return { ...batch, name: uniqueName(stream, logFolderOf(lastLsn), lastLsn, afterLsn, sentMs, ...further) };
}

/** Parses a batch's name. Undefined if the object is not named like a batch. */
export function batchOf({ name, sizeBytes }: StoredObject): Batch | undefined {
  const [lastLsn = 0, afterLsn = 0, sentMs, chain = 0, sender = 0, monotonicMs = 0, notBeforeMs] = numbersIn(name);
  if (sentMs === undefined) return undefined;
  const batch = { name, afterLsn, lastLsn, sentMs, sizeBytes };
  return notBeforeMs === undefined ? batch : { ...batch, chain, clock: { sender, monotonicMs, notBeforeMs } };
}

/** Lists the batches that end at `lsn` or later, sorted by last LSN. */
export async function* listBatches(stream: Archive, lsn: number): AsyncGenerator<Batch> {
  for await (const object of stream.list('log/', logFolderOf(lsn) + digitsOf(lsn))) {
    const batch = batchOf(object);
    if (batch !== undefined) yield batch;
  }
}

/** Lists the batches that end at `lsn` or before. It goes folder by folder, to skip the later ones: most of the log. */
export async function* listBatchesUpTo(stream: Archive, lsn: number, folder = 'log/'): AsyncGenerator<StoredObject> {
  const lastFolder = logFolderOf(lsn);
  if (folder.length < lastFolder.length) {
    const inner = (await stream.folders(folder)).map((name) => `${folder}${name}/`);
    for (const each of inner) if (each <= lastFolder) yield* listBatchesUpTo(stream, lsn, each);
    return;
  }
  for await (const object of stream.list(folder)) if ((numbersIn(object.name)[0] ?? lsn + 1) <= lsn) yield object;
}

export function newBase(stream: Archive, base: Omit<Base, 'name'>): Base {
  const { lsn, takenMs, logFromLsn, sizeBytes, servedMs } = base;
  const further = servedMs === undefined ? [] : [servedMs];
  return { ...base, name: uniqueName(stream, 'bases/', lsn, takenMs, logFromLsn, sizeBytes, ...further) };
}

/** The oldest first. */
export async function listBases(stream: Archive): Promise<Base[]> {
  return (await Array.fromAsync(stream.list('bases/'))).flatMap(({ name }) => {
    const [lsn = 0, takenMs = 0, logFromLsn = 0, sizeBytes, servedMs] = numbersIn(name);
    if (sizeBytes === undefined) return [];
    return [{ name, lsn, takenMs, logFromLsn, sizeBytes, ...(servedMs !== undefined && { servedMs }) }];
  });
}

/** Removes duplicates and sorts by name. */
export function inOrder<T extends { readonly name: string }>(objects: readonly T[]): T[] {
  const byName = new Map(objects.map((object) => [object.name, object]));
  return [...byName.values()].sort((one, other) => (one.name < other.name ? -1 : 1));
}

const CHUNKS = 'chunks/';

/**
 * Lists one folder at a time, because a store sorts a whole list in one turn, and a large base has a million chunks.
 */
export async function* listChunks(stream: Archive): AsyncGenerator<StoredObject> {
  for (const folder of await stream.folders(CHUNKS)) yield* stream.list(`${CHUNKS}${folder}/`);
}

/** `hash`: hex. */
export function chunkName(hash: string): string {
  return `${CHUNKS}${hash.slice(0, 2)}/${hash}`;
}

export function uniqueName(archive: Archive, folder: string, ...numbers: readonly number[]): string {
  return `${folder}${numbers.map(digitsOf).join('-')}-${archive.uniqueSuffix()}`;
}

/** Parses a `uniqueName`. The name of a foreign file gives no numbers. */
export function numbersIn(name: string): number[] {
  const numbers = /\/((?:[0-9a-f]{14}-)+)[0-9a-f]{8}$/.exec(name)?.[1]?.split('-') ?? [];
  return numbers.slice(0, -1).map((digits) => Number.parseInt(digits, 16));
}

/** No folder gets more than a few thousand entries: a file system lists them all to find the last ones. */
function logFolderOf(lsn: number): string {
  const digits = digitsOf(lsn);
  return `log/${digits.slice(0, 6)}/${digits.slice(6, 9)}/${digits.slice(9, 11)}/`;
}

function digitsOf(value: number): string {
  return Math.max(0, Math.floor(value)).toString(16).padStart(DIGITS, '0');
}
