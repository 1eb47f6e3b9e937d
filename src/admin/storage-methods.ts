/** The RPC methods by which commands manage a storage group's copy on a host. */
import * as v from 'valibot';
import { defineMethod } from '../base/wire/method.ts';
import { count, unchecked } from '../base/wire/schemas.ts';
import type { ArchiveFetch } from '../cluster/register/archive-record.ts';
import type { CopyComparison } from './context.ts';
import { longCall, quickCall, slowCall } from './host-methods.ts';

const [text, number, truth] = [v.string(), v.number(), v.boolean()];
const texts = v.array(text);
/** Without `copy`, the host's first copy is meant. */
const copy = { storageGroup: text, copy: v.optional(text) };
const ofCopy = v.object(copy);
const fetchOrder = {
  ...copy,
  /** The time or LSN to roll back to first. If absent, the copy is activated with all its data. */
  restorePoint: v.optional(text),
  /** The parameter -FromArchive. */
  fromArchive: v.optional(truth),
};
/** Null if the archive has no part in the activation. */
const fetched = v.object({ archive: unchecked<ArchiveFetch | null>() });
const backupType = v.picklist(['Full', 'Incremental']);

const DEFRAGMENTED = [
  'emptiedPacks',
  'movedBodies',
  'movedBytes',
  'damagedBodies',
  'freedPages',
  'longestStepMs',
] as const;

export const storageMethods = {
  release: defineMethod('release-copy', { ...quickCall, request: ofCopy }),
  kill: defineMethod('kill-copy', { ...quickCall, request: ofCopy }),
  /** Suspends the copy both in the register and on its host. */
  suspend: defineMethod('suspend-copy', {
    ...quickCall,
    request: v.object({ storageGroup: text, host: text, comment: text }),
  }),
  resume: defineMethod('resume-copy', { ...quickCall, request: v.object({ storageGroup: text, host: text }) }),
  /** `comment` is null if the copy was resumed. */
  suspended: defineMethod('copy-suspended', {
    ...quickCall,
    request: v.object({ ...copy, comment: v.nullable(text) }),
  }),
  /** The copy first fetches from the archive, which may take long. */
  activate: defineMethod('restore-copy', {
    ...longCall,
    request: v.object({
      ...fetchOrder,
      /** The register version in which the previous owner released the storage group. */
      version: v.optional(count),
    }),
    response: fetched,
  }),
  /** Only the fetch from the archive, without the activation: as a preview, or before a forced quorum. */
  fetchFromArchive: defineMethod('fetch-from-archive', {
    ...longCall,
    request: v.object({
      ...fetchOrder,
      /** The newest register that the command knows. */
      document: unchecked<unknown>(),
      isPreview: truth,
      isQuorumForced: truth,
    }),
    response: fetched,
  }),
  /** Before a forced quorum: the copy fetches what a witness log has beyond its end. */
  fetchWitnessLog: defineMethod('fetch-witness-log', {
    ...longCall,
    request: v.object({ ...copy, log: v.object({ id: text, keeper: text }) }),
  }),
  seed: defineMethod('update-copy', {
    ...longCall,
    request: v.object({
      ...copy,
      deleteExistingFiles: truth,
      manualResume: truth,
      maxBytesPerSecond: v.nullable(number),
      network: v.nullable(text),
      /** Sent only with an archive. */
      fromArchive: v.optional(truth),
    }),
  }),
  prepare: defineMethod('prepare-copy', {
    ...quickCall,
    request: v.object({
      storageGroup: text,
      copy: text,
      /** Default: in this host's data folder. */
      folder: v.optional(text),
      /** For shared storage: the first host writes this token to the folder, and the others must find it. */
      sharedToken: v.optional(text),
      /** For files that are in use: a host that has access leaves the token, and the new host must find it. */
      inUse: v.optional(v.picklist(['leave', 'find'])),
      /**
       * The folder is on a file system that one host mounts at a time. With the `detach` command, the administrator has
       * mounted it here, and the host marks and unmounts it. Without, it must not be mounted here.
       */
      attached: v.optional(v.object({ detach: v.optional(text) })),
      /** Folders of other copies on this host. */
      others: v.optional(texts),
    }),
    response: v.object({
      /** The absolute path. */
      folder: text,
      port: count,
      /** True if the host's first copy is on the same disk, so that both would fail together. */
      isSameDisk: truth,
      /** True if another host's token was found there. */
      isShared: truth,
    }),
  }),
  moveFiles: defineMethod('move-copy', {
    ...longCall,
    request: v.object({
      storageGroup: text,
      copy: text,
      /** Null is the default folder in the data folder. If absent in `tidy`, it is the origin of the files in `to`. */
      from: v.nullish(text),
      to: v.nullable(text),
      /**
       * `begin` copies what it can while the copy runs. `finish` stops its process and transfers the rest. `tidy`
       * deletes the files that the register no longer names.
       */
      step: v.picklist(['begin', 'finish', 'tidy']),
    }),
    response: v.object({ wasLeft: v.optional(truth) }),
  }),
  lockStorage: defineMethod('lock-storage', {
    ...quickCall,
    request: v.object({ folder: text, step: v.picklist(['hold', 'try', 'release']) }),
    response: v.object({ isHeld: truth }),
  }),
  /** `path` is absolute, on this host. The backups go to a subfolder named after the storage group. */
  backUp: defineMethod('back-up-copy', {
    ...longCall,
    request: v.object({ ...copy, path: text, type: backupType }),
    response: v.object({
      id: text,
      host: text,
      takenMs: number,
      startLsn: count,
      endLsn: count,
      files: count,
      sizeBytes: count,
    }),
  }),
  backupTaken: defineMethod('backup-taken', {
    ...quickCall,
    request: v.object({ ...copy, taken: v.object({ type: backupType, takenMs: number, endLsn: count }) }),
  }),
  compare: defineMethod('compare-copy', {
    ...slowCall,
    request: ofCopy,
    response: unchecked<readonly CopyComparison[]>(),
  }),
  optimize: defineMethod('optimize-copy', {
    ...longCall,
    request: ofCopy,
    response: v.object(v.entriesFromList(DEFRAGMENTED, number)),
  }),
  compress: defineMethod('compress-copy', {
    ...longCall,
    request: ofCopy,
    response: v.object(v.entriesFromList([...DEFRAGMENTED, 'compressedBodies', 'savedBytes'], number)),
  }),
  measure: defineMethod('measure-copy', {
    ...slowCall,
    request: ofCopy,
    response: v.object(v.entriesFromList(['logicalBytes', 'storedBytes', 'unframedBodies', 'unframedBytes'], count)),
  }),
  rebuildIndex: defineMethod('rebuild-content-index', { ...quickCall, request: ofCopy }),
  logFiles: defineMethod('log-files', {
    ...quickCall,
    request: ofCopy,
    response: v.array(
      v.object({ name: text, generation: count, lastLsn: count, sizeBytes: count, createdMs: number, reasons: texts }),
    ),
  }),
  quarantinedChanges: defineMethod('quarantined-changes', {
    ...quickCall,
    request: ofCopy,
    response: v.array(
      v.object({
        folder: text,
        lsn: count,
        type: text,
        mailbox: v.nullable(text),
        mailFolder: v.nullable(text),
        what: text,
        state: text,
      }),
    ),
  }),
  /** Returns the number of quarantine folders. */
  returnQuarantined: defineMethod('return-quarantined', { ...quickCall, request: ofCopy, response: count }),
};
