/**
 * Reads the log while it is being written, for replay and for copies that are behind. It returns only records that are
 * durable here and whose checksum and chain it has verified, so a damaged record is never shipped.
 */
import { formatLsn } from '../base/lsn.ts';
import { isProblem, Problem } from '../base/problem.ts';
import { LogDamaged } from './damage.ts';
import { type Disk, joinName } from './disk.ts';
import { READ_CHUNK_BYTES } from './limits.ts';
import {
  decodeHeader,
  emptyLogFile,
  LOG_HEADER_BYTES,
  type LogFile,
  type LogFileHeader,
  nextLsn,
  OPEN_NAME,
} from './log-file.ts';
import type { LogFiles } from './log-files.ts';
import { type Decoded, decodeRecord, type LogRecord } from './record.ts';
import { acceptRecord } from './scan.ts';

/** The log as a stream: what shipping sends, and what a passive copy hands to `startFile` and `appendFrame`. */
export type LogItem =
  { type: 'file'; generation: number; header: Buffer } | { type: 'record'; lsn: number; frame: Buffer };

export interface LogPlace {
  lsn: number;
  generation: number;
  /** Where the record begins in its file. */
  position: number;
  /** The record's crc, to which the next record chains. */
  chain: number;
}

/** Called with the generation of a damaged file, so that it can be repaired. */
export type UnreadableListener = (generation: number, what: string) => void;

export class LogReader {
  readonly #disk: Disk;
  readonly #folder: string;
  readonly #files: LogFiles;
  readonly #onUnreadable: UnreadableListener;

  constructor(disk: Disk, folder: string, files: LogFiles, onUnreadable: UnreadableListener = () => undefined) {
    this.#disk = disk;
    this.#folder = folder;
    this.#files = files;
    this.#onUnreadable = onUnreadable;
  }

  /**
   * Streams the log after the record `lsn`, up to the durable end: the rest of that record's file without its header,
   * then the headers and records of the following files. `generation` is the file that the receiver has open, which
   * matters if that file is still empty. Problem `LogTruncated` if the position has been deleted, and `LogDamaged` at a
   * damaged record.
   */
  async *readFrom(lsn: number, generation?: number): AsyncGenerator<LogItem, void, undefined> {
    const file = generation === undefined ? this.#files.holding(lsn) : this.#files.byGeneration(generation);
    if (file === undefined) {
      const first = this.#files.first;
      if (first !== undefined && lsn === first.header.previousLsn) return yield* this.readFile(first.header.generation);
      throw truncated(`behind ${formatLsn(lsn)}`);
    }
    yield* this.#recordsOf(file, lsn);
    yield* this.#filesBehind(file.header.generation);
  }

  /** The stream from the beginning of a file, its header included: what a copy whose log is empty needs. */
  async *readFile(generation: number): AsyncGenerator<LogItem, void, undefined> {
    if (this.#files.byGeneration(generation) === undefined) throw truncated(`from generation ${generation}`);
    yield* this.#filesBehind(generation - 1);
  }

  /** Where the record `lsn` lies, if it is durable and still here. */
  async find(lsn: number): Promise<LogPlace | undefined> {
    const file = this.#files.holding(lsn);
    if (file === undefined) return undefined;
    let position = LOG_HEADER_BYTES;
    for await (const record of this.#scan(file)) {
      if (record.lsn === lsn) return { lsn, generation: file.header.generation, position, chain: record.crc };
      position += record.frame.length;
    }
    return undefined;
  }

  /** Undefined if the record `lsn` is not in this log. Does no I/O. */
  headerOfFileHolding(lsn: number): LogFileHeader | undefined {
    return this.#files.holding(lsn)?.header;
  }

  /** The size of the whole files from `generation` to the one that holds `lsn`. Does no I/O. */
  sizeBytesUpTo(generation: number, lsn: number): number {
    const last = this.#files.holding(lsn)?.header.generation ?? generation;
    let sizeBytes = 0;
    for (let next = generation; next <= last; next++)
      sizeBytes += this.#files.byGeneration(next)?.header.sizeBytes ?? 0;
    return sizeBytes;
  }

  /** The crc of the record `lsn`: equal on two copies exactly if their histories up to it are. */
  async chainAt(lsn: number): Promise<number | undefined> {
    return (await this.find(lsn))?.chain;
  }

  async *#filesBehind(generation: number): AsyncGenerator<LogItem, void, undefined> {
    for (let next = generation + 1; ; next++) {
      const file = this.#files.byGeneration(next);
      if (file === undefined) {
        const first = this.#files.first;
        if (first !== undefined && next < first.header.generation) throw truncated(`from generation ${next}`);
        return;
      }
      if (file.name === undefined) return;
      yield { type: 'file', generation: next, header: await this.#headerOf(file) };
      yield* this.#recordsOf(file, 0);
    }
  }

  async #headerOf(file: LogFile): Promise<Buffer> {
    const bytes = await this.#read(file, 0, LOG_HEADER_BYTES);
    if (decodeHeader(bytes)?.crc === file.header.crc) return bytes;
    throw this.#unreadable(file, damaged(file, { ...emptyLogFile(file.header, file.name), endBytes: 0 }));
  }

  async *#recordsOf(file: LogFile, behindLsn: number): AsyncGenerator<LogItem, void, undefined> {
    for await (const { lsn, frame } of this.#scan(file)) if (lsn > behindLsn) yield { type: 'record', lsn, frame };
  }

  /** Yields the records of `file`, up to its end or to the part that is durable when the scan reaches it. */
  async *#scan(file: LogFile): AsyncGenerator<LogRecord, void, undefined> {
    const place = emptyLogFile(file.header, file.name);
    let from = place.endBytes;
    let bytes: Buffer = Buffer.alloc(0);
    while (place.endBytes < file.durableBytes && place.lastLsn !== file.lastLsn) {
      let decoded = decodeRecord(bytes, place.endBytes - from, file.salt);
      let wantedBytes = place.endBytes - from === bytes.length ? READ_CHUNK_BYTES : missingBytes(decoded);
      while (wantedBytes > 0) {
        from = place.endBytes;
        bytes = await this.#read(file, from, Math.min(wantedBytes, file.durableBytes - from));
        decoded = decodeRecord(bytes, 0, file.salt);
        wantedBytes = missingBytes(decoded) > wantedBytes ? missingBytes(decoded) : 0;
      }
      const record = acceptRecord(place, decoded);
      if (record === undefined) throw this.#unreadable(file, damaged(file, place));
      yield record;
    }
  }

  /** Reads the file by its name, and retries if files were renamed meanwhile. */
  async #read(file: LogFile, position: number, length: number): Promise<Buffer> {
    for (;;) {
      const { settled } = this.#files;
      await settled;
      // Another rename may have begun during the wait.
      if (settled !== this.#files.settled) continue;
      const { nameChanges } = this.#files;
      try {
        const bytes = await this.#disk.read(joinName(this.#folder, file.name ?? OPEN_NAME), position, length);
        if (nameChanges !== this.#files.nameChanges) continue;
        this.#requireHere(file);
        return bytes;
      } catch (error) {
        if (nameChanges !== this.#files.nameChanges) continue;
        if (isProblem(error, 'FileMissing')) this.#requireHere(file);
        const isGone = isProblem(error, 'FileMissing') || isProblem(error, 'DiskFailed');
        throw isGone ? this.#unreadable(file, error) : error;
      }
    }
  }

  #unreadable(file: LogFile, problem: Problem): Problem {
    this.#onUnreadable(file.header.generation, problem.message);
    return problem;
  }

  /** Throws if the file has been truncated away. It may then have been recycled and overwritten during the read. */
  #requireHere({ header: { generation } }: LogFile): void {
    if (this.#files.byGeneration(generation) === undefined) throw truncated(`from generation ${generation}`);
  }
}

/** How much to read in order to get the whole record, if only its beginning was read. */
function missingBytes(decoded: Decoded): number {
  return decoded.state === 'partial' ? Math.max(decoded.frameBytes, READ_CHUNK_BYTES) : 0;
}

function damaged(file: LogFile, place: LogFile): LogDamaged {
  return new LogDamaged('read the log', {
    file: file.name ?? OPEN_NAME,
    generation: file.header.generation,
    fromByte: place.endBytes,
    toByte: file.durableBytes,
    lastGoodLsn: place.lastLsn,
    firstLsn: Math.max(nextLsn(place), file.header.firstLsn),
    lastLsn: file.lastLsn,
    evidence: 'the bytes there are not the expected record',
  });
}

function truncated(place: string): Problem {
  return new Problem(
    'LogTruncated',
    `Cannot read the log ${place}: that part has been truncated. Reseed this copy with Update-StorageGroupCopy.`,
  );
}
