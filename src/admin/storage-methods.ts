/** The RPC methods by which commands manage a storage group's copy on a host. */
import * as v from 'valibot';
import { defineMethod } from '../base/wire/method.ts';
import { count, unchecked } from '../base/wire/schemas.ts';
import type { CopyComparison } from './context.ts';
import { longCall, quickCall, slowCall } from './host-methods.ts';

const [text, number, truth] = [v.string(), v.number(), v.boolean()];
const texts = v.array(text);
/** `copy` absent: the host's first one. */
const copy = { storageGroup: text, copy: v.optional(text) };
const ofCopy = v.object(copy);
const backupType = v.picklist(['Full', 'Incremental']);

export const storageMethods = {
  release: defineMethod('release-copy', { ...quickCall, level: 7, question: ofCopy }),
  kill: defineMethod('kill-copy', { ...quickCall, level: 6, question: ofCopy }),
  /** In the register, and at the copy's host. */
  suspend: defineMethod('suspend-copy', {
    ...quickCall,
    question: v.object({ storageGroup: text, host: text, comment: text }),
  }),
  resume: defineMethod('resume-copy', { ...quickCall, question: v.object({ storageGroup: text, host: text }) }),
  /** `comment` null: it was resumed. */
  suspended: defineMethod('copy-suspended', {
    ...quickCall,
    question: v.object({ ...copy, comment: v.nullable(text) }),
  }),
  activate: defineMethod('restore-copy', {
    ...quickCall,
    question: v.object({
      ...copy,
      /** The point to which it goes back before: a time, or an LSN. Absent: it leads with everything that it has. */
      restorePoint: v.optional(text),
      /** Of the register, in which the owner before has given up. */
      version: v.optional(count),
    }),
  }),
  seed: defineMethod('update-copy', {
    ...longCall,
    question: v.object({
      ...copy,
      deleteExistingFiles: truth,
      manualResume: truth,
      maxBytesPerSecond: v.nullable(number),
      /** Absent from a host of an earlier version. */
      network: v.nullish(text),
      /** Only where there is an archive, and so from format level 7 on. */
      fromArchive: v.optional(truth),
    }),
  }),
  prepare: defineMethod('prepare-copy', {
    ...quickCall,
    level: 6,
    question: v.object({
      storageGroup: text,
      copy: text,
      /** Absent: in the data folder of this host. */
      folder: v.optional(text),
      /** All hosts of the storage group reach the folder: who comes first writes this there, and the others find it. */
      sharedToken: v.optional(text),
      /** The files are there and in use: a host that reaches them leaves the token, and one more is to find it. */
      inUse: v.optional(v.picklist(['leave', 'find'])),
      /**
       * The folder is on a file system that one host mounts at a time. With `detach`, the command for that: people have
       * mounted it here, and it is marked and unmounted. Without: it must not be mounted here.
       */
      attached: v.optional(v.object({ detach: v.optional(text) })),
      /** Folders of other copies on this host. */
      others: v.optional(texts),
    }),
    answer: v.object({
      /** As it is from the root on. */
      folder: text,
      port: count,
      /** The disk that has the host's first copy, too: what it dies of, both die of. */
      isSameDisk: truth,
      /** Of shared storage: another host has left its token there. */
      isShared: truth,
    }),
  }),
  moveFiles: defineMethod('move-copy', {
    ...longCall,
    level: 6,
    question: v.object({
      storageGroup: text,
      copy: text,
      /** Null: the usual folder, in the host's data folder. Absent in `tidy`: where the files in `to` came from. */
      from: v.nullish(text),
      to: v.nullable(text),
      /**
       * `begin`: while it runs, what may be copied then. `finish`: its process ends, and everything is there. `tidy`:
       * the files that the register does not name any more are deleted.
       */
      step: v.picklist(['begin', 'finish', 'tidy']),
    }),
    answer: v.object({ wasLeft: v.optional(truth) }),
  }),
  lockStorage: defineMethod('lock-storage', {
    ...quickCall,
    level: 6,
    question: v.object({ folder: text, step: v.picklist(['hold', 'try', 'release']) }),
    answer: v.object({ isHeld: truth }),
  }),
  /** `path`: absolute, on this host; the backups lie in a folder of the storage group's name in it. */
  backUp: defineMethod('back-up-copy', {
    ...longCall,
    question: v.object({ ...copy, path: text, type: backupType }),
    answer: v.object({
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
    question: v.object({ ...copy, taken: v.object({ type: backupType, takenMs: number, endLsn: count }) }),
  }),
  compare: defineMethod('compare-copy', {
    ...slowCall,
    question: ofCopy,
    answer: unchecked<readonly CopyComparison[]>(),
  }),
  optimize: defineMethod('optimize-copy', {
    ...longCall,
    question: ofCopy,
    answer: v.object(
      v.entriesFromList(
        ['emptiedPacks', 'movedBodies', 'movedBytes', 'damagedBodies', 'freedPages', 'longestStepMs'],
        number,
      ),
    ),
  }),
  rebuildIndex: defineMethod('rebuild-content-index', { ...quickCall, question: ofCopy }),
  logFiles: defineMethod('log-files', {
    ...quickCall,
    question: ofCopy,
    answer: v.array(
      v.object({ name: text, generation: count, lastLsn: count, sizeBytes: count, createdMs: number, reasons: texts }),
    ),
  }),
  quarantinedChanges: defineMethod('quarantined-changes', {
    ...quickCall,
    question: ofCopy,
    answer: v.array(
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
  /** How many folders of the quarantine. */
  returnQuarantined: defineMethod('return-quarantined', { ...quickCall, question: ofCopy, answer: count }),
};
