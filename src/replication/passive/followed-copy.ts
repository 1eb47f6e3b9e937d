/** Adapts the files of a copy to the interface that its follower needs, and builds its hello. */
import type { EpochEnd } from '../common-point.ts';
import type { CopyFiles } from '../copy-files.ts';
import type { CopyOptions } from '../copy-options.ts';
import { introductionOf, type ReplicationHello } from '../protocol.ts';
import type { FollowedCopy } from './follower.ts';

/** `replayLimit` returns the last LSN that may be replayed now. */
export function followedCopy(files: CopyFiles, hello: () => ReplicationHello, replayLimit: () => number): FollowedCopy {
  const epochFloor = (): number => files.epochSeen;
  return {
    hello,
    epochFloor,
    storeEpoch: (epoch) => files.epochs.use(epoch),
    continueFrom: (end) => files.continueFrom(end, epochFloor()),
    startFile: (header) => files.startFile(header),
    appendFrames: (frames, onApplied) => files.appendFrames(frames, onApplied),
    durable: (lsn) => files.log.durable(lsn),
    applyUpTo: (committedLsn) => files.applyUpTo(Math.min(committedLsn, replayLimit())),
    get endLsn() {
      return files.endLsn;
    },
    get appliedLsn() {
      return files.appliedLsn;
    },
    get isLate() {
      return Number.isFinite(replayLimit());
    },
    get generation() {
      return files.generation;
    },
    get lacksRecords() {
      return files.lacksRecords;
    },
    markComplete: () => files.markComplete(),
    get hasLogFailed() {
      return files.isOpen && files.log.failure !== undefined;
    },
  };
}

/** `ends` lists the epochs in the log. If it is empty, the hello asks for the records after the database's position. */
export function helloOf(
  { copies, storageGroup, incarnation, formats }: CopyOptions,
  files: CopyFiles,
  ends: readonly EpochEnd[],
): ReplicationHello {
  return {
    service: 'replication',
    ...introductionOf(copies.self),
    storageGroup,
    incarnation,
    epoch: files.epochSeen,
    logSignature: files.signature,
    ends: ends.map(({ epoch, lastLsn }) => ({ epoch, lastLsn })),
    seededLsn: ends.length === 0 ? files.appliedLsn : 0,
    formats: { lowest: formats.lowest, highest: formats.highest },
  };
}
