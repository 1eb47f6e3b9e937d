/**
 * What two copies say to each other on a replication channel. The target speaks first (the hello, as JSON, is the
 * channel's first frame), then frames of one type byte each. Every frame of the source carries its epoch: a target
 * that has promised a higher one answers with it and closes (C2).
 */
import { ByteReader, ByteWriter } from '../base/bytes.ts';
import { Problem } from '../base/problem.ts';
import { isOn, placeOf } from '../cluster/copy-name.ts';
import type { FormatRange } from '../cluster/register/format-level.ts';
import type { EpochEnd } from './common-point.ts';
import type { SharedEnd } from './passive/continuation.ts';

/**
 * Which copy speaks. Absent for a host's first one, whose name is that of the certificate; and always where the cluster
 * writes below format level 3.
 */
export interface Introduction {
  readonly copy?: string;
}

export function introductionOf(copy: string): Introduction {
  return placeOf(copy) === undefined ? {} : { copy };
}

/** `remoteHost`: as the certificate says; a host speaks for copies of its own only. Problem('Malformed') */
export function speakerOf(remoteHost: string, hello: object): string {
  const copy: unknown = 'copy' in hello ? hello.copy : remoteHost;
  if (typeof copy === 'string' && isOn(copy, remoteHost)) return copy;
  throw new Problem('Malformed', `Cannot accept a channel of ${remoteHost}: it speaks for a copy on another host`);
}

export interface ReplicationHello extends Introduction {
  readonly service: 'replication';
  readonly storageGroup: string;
  readonly incarnation: number;
  /** The highest epoch this copy has seen. */
  readonly epoch: number;
  /** Hex; empty while the copy has no log. */
  readonly logSignature: string;
  readonly ends: readonly EpochEnd[];
  /** LSN of the database, when the copy was seeded and its log has still to begin; else 0. */
  readonly seededLsn: number;
  /** What its software reads. Absent: it is older than levels. */
  readonly formats?: FormatRange;
}

/** From the source: */
export type SourceFrame =
  /** The log continues behind `commonLsn`, whose chain value is `chain` (0 for the log's beginning). */
  | ({ readonly type: 'start'; readonly epoch: number } & SharedEnd)
  /**
   * This copy cannot continue from its log; `reason` says why, for the administrator. `isUndisputed`: nobody has to
   * decide first which of the two histories is wanted, so it may be seeded by itself.
   */
  | { readonly type: 'seed-needed'; readonly epoch: number; readonly reason: string; readonly isUndisputed: boolean }
  | { readonly type: 'file'; readonly epoch: number; readonly header: Buffer }
  /** Whole record frames, one behind the other, as they lie in the log file. */
  | { readonly type: 'records'; readonly epoch: number; readonly committedLsn: number; readonly frames: Buffer }
  | { readonly type: 'progress'; readonly epoch: number; readonly progress: SourceProgress };

export interface SourceProgress {
  readonly committedLsn: number;
  /** Last record and open log file of the active copy. */
  readonly endLsn: number;
  readonly generation: number;
  /**
   * The oldest log file that the active copy still has: the others keep theirs from there on. Null: it does not say.
   */
  readonly firstGeneration: number | null;
  readonly inSync: boolean;
}

/** From the target: */
export type TargetFrame =
  | {
      readonly type: 'acknowledge';
      readonly epoch: number;
      /** Everything up to here is durable in the target's log. */
      readonly durableLsn: number;
      readonly appliedLsn: number;
      readonly generation: number;
    }
  | { readonly type: 'refuse'; readonly epoch: number };

const START = 1;
const SEED_NEEDED = 2;
const FILE = 3;
const RECORDS = 4;
const PROGRESS = 5;
const ACKNOWLEDGE = 6;
const REFUSE = 7;

/** What stands before the records in a frame of type `records`. */
export function encodeRecordsHead({ epoch, committedLsn }: { epoch: number; committedLsn: number }): Buffer {
  return new ByteWriter(16).u8(RECORDS).u32(epoch).u64(committedLsn).finish();
}

export function encodeSourceFrame(frame: SourceFrame): Buffer {
  const writer = new ByteWriter(64);
  switch (frame.type) {
    case 'start':
      return writer
        .u8(START)
        .u32(frame.epoch)
        .u64(frame.commonLsn)
        .u32(frame.chain)
        .u8(frame.isSetBack ? 1 : 0)
        .finish();
    case 'seed-needed':
      return writer
        .u8(SEED_NEEDED)
        .u32(frame.epoch)
        .string(frame.reason)
        .u8(frame.isUndisputed ? 1 : 0)
        .finish();
    case 'file':
      return writer.u8(FILE).u32(frame.epoch).raw(frame.header).finish();
    case 'records':
      return Buffer.concat([encodeRecordsHead(frame), frame.frames]);
    case 'progress': {
      const { committedLsn, endLsn, generation, firstGeneration, inSync } = frame.progress;
      return writer
        .u8(PROGRESS)
        .u32(frame.epoch)
        .u64(committedLsn)
        .u64(endLsn)
        .u32(generation)
        .u8(inSync ? 1 : 0)
        .u32(firstGeneration ?? 0)
        .finish();
    }
  }
}

/** Earlier versions end some frames before their last field, and do not look whether there is more. */
export function decodeSourceFrame(bytes: Buffer): SourceFrame {
  const reader = new ByteReader(bytes);
  const type = reader.u8();
  const epoch = reader.u32();
  switch (type) {
    case START:
      return {
        type: 'start',
        epoch,
        commonLsn: reader.u64(),
        chain: reader.u32(),
        isSetBack: reader.remaining > 0 && reader.u8() === 1,
      };
    case SEED_NEEDED:
      return {
        type: 'seed-needed',
        epoch,
        reason: reader.string(),
        isUndisputed: reader.remaining > 0 && reader.u8() === 1,
      };
    case FILE:
      return { type: 'file', epoch, header: reader.raw(reader.remaining) };
    case RECORDS:
      return { type: 'records', epoch, committedLsn: reader.u64(), frames: reader.raw(reader.remaining) };
    case PROGRESS: {
      const progress = {
        committedLsn: reader.u64(),
        endLsn: reader.u64(),
        generation: reader.u32(),
        inSync: reader.u8() === 1,
        firstGeneration: (reader.remaining > 0 ? reader.u32() : 0) || null,
      };
      return { type: 'progress', epoch, progress };
    }
    default:
      throw new Problem('Malformed', `Cannot accept a replication frame: type ${type} is not known`);
  }
}

export function encodeTargetFrame(frame: TargetFrame): Buffer {
  const writer = new ByteWriter(32);
  if (frame.type === 'refuse') return writer.u8(REFUSE).u32(frame.epoch).finish();
  return writer
    .u8(ACKNOWLEDGE)
    .u32(frame.epoch)
    .u64(frame.durableLsn)
    .u64(frame.appliedLsn)
    .u32(frame.generation)
    .finish();
}

export function decodeTargetFrame(bytes: Buffer): TargetFrame {
  const reader = new ByteReader(bytes);
  const type = reader.u8();
  const epoch = reader.u32();
  if (type === REFUSE) return { type: 'refuse', epoch };
  if (type !== ACKNOWLEDGE)
    throw new Problem('Malformed', `Cannot accept a replication frame: type ${type} is not known`);
  return { type: 'acknowledge', epoch, durableLsn: reader.u64(), appliedLsn: reader.u64(), generation: reader.u32() };
}

const MAX_EPOCH_ENDS = 100_000;

/** Problem('Malformed') for anything but a hello. */
export function parseReplicationHello(value: unknown): ReplicationHello {
  const malformed = (): Problem =>
    new Problem('Malformed', 'Cannot accept a replication channel: its first frame is not a hello');
  if (typeof value !== 'object' || value === null) throw malformed();
  const hello = value as Record<string, unknown>;
  const { storageGroup, incarnation, epoch, logSignature, ends, seededLsn, formats, copy } = hello;
  if (typeof storageGroup !== 'string' || !isCount(incarnation) || typeof logSignature !== 'string') throw malformed();
  if (!isCount(epoch) || !isCount(seededLsn) || !Array.isArray(ends) || ends.length > MAX_EPOCH_ENDS) throw malformed();
  const checked: EpochEnd[] = [];
  for (const end of ends as unknown[]) {
    const { epoch: endEpoch, lastLsn } = (end ?? {}) as Record<string, unknown>;
    if (!isCount(endEpoch) || !isCount(lastLsn)) throw malformed();
    checked.push({ epoch: endEpoch, lastLsn });
  }
  if (copy !== undefined && typeof copy !== 'string') throw malformed();
  const introduction = copy === undefined ? {} : { copy };
  const checkedHello = { ...introduction, storageGroup, incarnation, epoch, logSignature, ends: checked, seededLsn };
  if (formats === undefined) return { service: 'replication', ...checkedHello };
  const { lowest, highest } = (formats ?? {}) as Record<string, unknown>;
  if (!isCount(lowest) || !isCount(highest)) throw malformed();
  return { service: 'replication', ...checkedHello, formats: { lowest, highest } };
}

function isCount(value: unknown): value is number {
  return typeof value === 'number' && Number.isSafeInteger(value) && value >= 0;
}
