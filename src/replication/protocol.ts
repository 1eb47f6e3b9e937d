/**
 * The frames of a replication channel. The target first sends a hello as JSON. Every later frame starts with a type
 * byte. Each frame of the source carries its epoch, and a target that has promised a higher one refuses it (C2).
 */
import * as v from 'valibot';
import * as b from '../base/binary.ts';
import { Problem } from '../base/problem.ts';
import type { Checked } from '../base/wire/method.ts';
import { count } from '../base/wire/schemas.ts';
import { isOn, placeOf } from '../cluster/copy-name.ts';
import { replicationLimits } from './limits.ts';

/** Names the calling copy. It is absent for a host's first copy, which the certificate names. */
export interface Introduction {
  readonly copy?: string;
}

export function introductionOf(copy: string): Introduction {
  return placeOf(copy) === undefined ? {} : { copy };
}

/** `remoteHost` comes from the certificate. A host may only act for its own copies. Problem('Malformed') */
export function speakerOf(remoteHost: string, hello: object): string {
  const copy: unknown = 'copy' in hello ? hello.copy : remoteHost;
  if (typeof copy === 'string' && isOn(copy, remoteHost)) return copy;
  throw new Problem('Malformed', `Cannot accept a channel of ${remoteHost}: it claims to be a copy on another host`);
}

const helloSchema = v.object({
  copy: v.exactOptional(v.string()),
  storageGroup: v.string(),
  incarnation: count,
  /** The highest epoch this copy has seen. */
  epoch: count,
  /** Hex; empty while the copy has no log. */
  logSignature: v.string(),
  ends: v.pipe(v.array(v.object({ epoch: count, lastLsn: count })), v.maxLength(replicationLimits.epochsInLog)),
  /** The LSN of the database if the copy was seeded and has no log yet, otherwise 0. */
  seededLsn: count,
  /** The format levels that its software reads. */
  formats: v.object({ lowest: count, highest: count }),
});

export type ReplicationHello = Checked<typeof helloSchema> & { readonly service: 'replication' };

/** Problem('Malformed') for anything but a hello. */
export function parseReplicationHello(value: unknown): ReplicationHello {
  const hello = v.safeParse(helloSchema, value, { abortEarly: true });
  if (hello.success) return { service: 'replication', ...hello.output };
  throw new Problem('Malformed', 'Cannot accept a replication channel: its first frame is not a hello');
}

const epoch = b.u32;
const progress = b.struct({
  committedLsn: b.u64,
  /** Last record and open log file of the active copy. */
  endLsn: b.u64,
  generation: b.u32,
  inSync: b.boolean,
  /** The active copy's oldest log file. Followers keep their files from there on. */
  firstGeneration: b.u32,
});

/** Always true, and not read here. A target of release 0.5.0 compares logs (history/) only if it is set. */
const canCompare = b.boolean;

/** In both directions: a copy has stored this batch in the archive (archive/receipts.ts). */
const archived = { epoch, place: b.string, sizeBytes: b.u32 };

const sourceFrame = b.union(
  'a replication frame',
  { tag: 'type', first: 1 },
  {
    /** The log continues after `commonLsn`, whose chain value is `chain` (0 at the start of the log). */
    start: { epoch, commonLsn: b.u64, chain: b.u32, isSetBack: b.boolean, canCompare },
    /**
     * The target cannot continue from its log, and `reason` tells the administrator why. With `isUndisputed`, no
     * decision between two histories is needed, so the target may reseed automatically.
     */
    'seed-needed': { epoch, reason: b.string, isUndisputed: b.boolean, canCompare },
    file: { epoch, header: b.rest },
    /** Consecutive record frames, exactly as they are in the log file. */
    records: { epoch, committedLsn: b.u64, frames: b.rest },
    progress: { epoch, progress },
    archived,
  },
);

/** Everything up to `durableLsn` is durable in the target's log. */
const targetFrame = b.union(
  'a replication frame',
  { tag: 'type', first: 6 },
  { acknowledge: { epoch, durableLsn: b.u64, appliedLsn: b.u64, generation: b.u32 }, refuse: { epoch }, archived },
);

export type SourceProgress = b.ValueOf<typeof progress>;
export type SourceFrame = b.ValueOf<typeof sourceFrame>;
export type TargetFrame = b.ValueOf<typeof targetFrame>;

export const encodeSourceFrame = (frame: SourceFrame): Buffer => b.encode(sourceFrame, frame);
export const encodeTargetFrame = (frame: TargetFrame): Buffer => b.encode(targetFrame, frame);
/** A later version may add fields at the end of a frame. */
export const decodeSourceFrame = (bytes: Buffer): SourceFrame => b.decodeStart(sourceFrame, bytes);
export const decodeTargetFrame = (bytes: Buffer): TargetFrame => b.decodeStart(targetFrame, bytes);

/** The bytes that precede the records in a frame of type `records`. */
export function encodeRecordsHead(head: { epoch: number; committedLsn: number }): Buffer {
  return encodeSourceFrame({ type: 'records', ...head, frames: Buffer.alloc(0) });
}
