/**
 * What a copy knows about its own log by comparison with others: whether it is verified, how far it is committed, and
 * whether the active history has forked from it (C15 to C17). Being verified is not stored, since the disk may be a
 * snapshot: every start begins unverified.
 */
import { scaledMs } from '../../base/async/timeout-scale.ts';
import type { Logger } from '../../base/logger.ts';
import { formatLsn } from '../../base/lsn.ts';
import { Problem } from '../../base/problem.ts';
import type { Channel } from '../../base/wire/network.ts';
import type { ActivationGrant } from '../../cluster/copy-control.ts';
import type { ForkFinding } from '../../cluster/register/document-records.ts';
import type { SharedEnd } from '../common-point.ts';
import type { CopyFiles } from '../copy-files.ts';
import type { CopyStorage } from '../copy-storage.ts';
import { type ForkNote, QUARANTINE } from '../divergent-tails.ts';
import { replicationLimits } from '../limits.ts';
import type { SourceProgress } from '../protocol.ts';
import { CommitMarker } from './commit-marker.ts';
import { endBeforeUnverified, type ForkFacts, forkPoint, isFork, skipsPast } from './find-fork.ts';
import { chainAt, type HistoryDescription, serveHistory } from './history-service.ts';
import { PeerHistory, type PeerOptions } from './peer-history.ts';

export interface CopyHistoryOptions extends PeerOptions {
  readonly files: CopyFiles;
  readonly storage: Pick<CopyStorage, 'disk'>;
  readonly logger: Logger;
  readonly active: () => { readonly committedLsn: number } | undefined;
}

/** A fork whose records are in this copy's database, so that only a seed makes it follow again. */
export interface HeldFork extends ForkNote {
  /** The last record of both histories; 0 if it is not known. */
  readonly behindLsn: number;
  /** This copy's log does not reach back to the fork. */
  readonly isBeyondLog: boolean;
}

export class CopyHistory {
  readonly #options: CopyHistoryOptions;
  readonly #note: CommitMarker;
  /** The commit marker (commit-marker.ts) is written once this copy has been active, or has followed another. */
  #keepsNote = false;
  #verifiedEpoch = 0;
  /** The end of the active copy's log when this copy connected: everything that it ever acknowledged is before it. */
  #target: { readonly epoch: number; readonly lsn: number } | undefined;
  #committedLsn = 0;
  #grant: ActivationGrant | undefined;
  #fork: ForkFinding | undefined;
  #heldFork: HeldFork | undefined;
  /** The follower reconnects several times a second, and the result changes only with an epoch or with this log. */
  #examined: { readonly key: string; readonly facts: ForkFacts } | undefined;

  constructor(options: CopyHistoryOptions) {
    this.#options = options;
    this.#note = new CommitMarker(options.storage.disk, options.logger);
  }

  /** Call it once, after the copy's files were opened at its start. */
  async load(): Promise<void> {
    this.noteCommitted(await this.#note.read());
  }

  /** Called every second. Never rejects. */
  async save(): Promise<void> {
    if (this.#keepsNote) await this.#note.write(this.#knownCommittedLsn);
  }

  /** Saves twice, because the first call may only wait for a running write of an older LSN. */
  async close(): Promise<void> {
    await this.save();
    await this.save();
  }

  /** The last epoch in which this copy was active, or caught up with the active copy; 0 if none since its start. */
  get verifiedEpoch(): number {
    const target = this.#target;
    return target !== undefined && this.#options.files.durableLsn >= target.lsn ? target.epoch : this.#verifiedEpoch;
  }

  /** The last fork that this process has found. */
  get fork(): ForkFinding | undefined {
    return this.#fork;
  }

  get heldFork(): HeldFork | undefined {
    return this.#heldFork;
  }

  serve(channel: Channel): void {
    serveHistory(channel, { ...this.#options, describe: () => this.#describe() });
  }

  activated(grant: ActivationGrant): void {
    this.#grant = grant;
    this.#keepsNote = true;
    this.#target = undefined;
    this.#verifiedEpoch = grant.epoch;
  }

  /** Called when the files were replaced, or another copy has shown that this one lost records. */
  reset(): void {
    this.#verifiedEpoch = 0;
    this.#committedLsn = 0;
    this.#target = undefined;
    this.#heldFork = undefined;
    this.#examined = undefined;
  }

  noteCommitted(lsn: number): void {
    this.#committedLsn = Math.max(this.#committedLsn, Math.min(lsn, this.#options.files.endLsn));
  }

  noteFork(fork: ForkFinding): void {
    this.#fork = fork;
  }

  /** Called when a connection to an active copy begins, just before the log is cut to their common point. */
  continuing(commonLsn: number): void {
    const [verifiedEpoch, committedLsn] = [this.verifiedEpoch, this.#committedLsn];
    this.reset();
    this.#keepsNote = true;
    this.#committedLsn = Math.min(committedLsn, commonLsn);
    this.#verifiedEpoch = verifiedEpoch;
  }

  noteProgress(epoch: number, { endLsn, committedLsn, inSync }: SourceProgress): void {
    if (this.#target !== undefined) return;
    // A snapshot with memory brings back a process that believes itself verified.
    if (inSync && committedLsn > this.#options.files.endLsn) this.#verifiedEpoch = 0;
    this.#target = { epoch, lsn: endLsn };
  }

  /** Whether continuing from `end` would drop a committed record, or the two logs differ there. */
  async isDoubtful({ commonLsn, chain }: SharedEnd): Promise<boolean> {
    const { files } = this.#options;
    if (files.log.epochEnds.length === 0) return false;
    if (commonLsn < this.#knownCommittedLsn) return true;
    await files.log.durable(files.endLsn);
    return ((await chainAt(files.log, commonLsn)) ?? chain) !== chain;
  }

  /**
   * Compares logs with the active copy on `source`, before this copy gives up any record.
   *
   * - `unchanged`: there is no fork, and following goes on as the active copy has proposed.
   * - `cut`: the records behind the true common point are in quarantine, and the follower has to reconnect.
   * - `needs-seed`: they are in the database too.
   *
   * Problem if the comparison failed.
   */
  async examine(source: string, epoch: number, proposedLsn = 0): Promise<'unchanged' | 'cut' | 'needs-seed'> {
    const { files } = this.#options;
    if (files.log.epochEnds.length === 0) return 'unchanged';
    const facts = await this.#compareWith(source, epoch);
    const { commonLsn } = facts;
    // Different records under one LSN prove that an epoch was granted twice, whatever this copy knows to be committed.
    const sharesLsns = commonLsn > 0 && commonLsn < proposedLsn;
    const note = sharesLsns || isFork(facts) ? this.#foundFork(source, facts) : undefined;
    const cutLsn = note === undefined && commonLsn === 0 ? endBeforeUnverified(facts) : commonLsn;
    if (cutLsn === undefined || (note === undefined && commonLsn > 0)) return 'unchanged';
    if (note !== undefined && (commonLsn === 0 || files.committedLsn > commonLsn)) {
      this.#heldFork = { ...note, behindLsn: forkPoint(facts), isBeyondLog: commonLsn === 0 };
      return 'needs-seed';
    }
    await files.endAt(cutLsn, { folder: `${QUARANTINE}/before-epoch-${epoch}`, returns: true, ...note });
    this.reset();
    return 'cut';
  }

  async #compareWith(source: string, epoch: number): Promise<ForkFacts> {
    const { files } = this.#options;
    const key = `${epoch} ${files.endLsn} ${source}`;
    if (this.#examined?.key === key) return this.#examined.facts;
    await files.log.durable(files.endLsn);
    const peer = await PeerHistory.open(
      source,
      this.#options,
      scaledMs(this.#options.clock, replicationLimits.historyRequestMs),
    );
    try {
      const { description: active } = peer;
      if (active.lossyEpoch === undefined)
        throw new Problem('NotActive', `Cannot follow ${source}: it has stepped down.`);
      this.#examined = { key, facts: { own: this.#describe(), active, commonLsn: await peer.commonLsn(files.log) } };
      return this.#examined.facts;
    } finally {
      peer.close();
    }
  }

  #foundFork(source: string, facts: ForkFacts): ForkNote {
    const [commonLsn, { own }] = [forkPoint(facts), facts];
    if (this.#fork?.commonLsn !== commonLsn) {
      const fields = { peer: source, common: formatLsn(commonLsn), committed: formatLsn(own.committedLsn) };
      this.#options.logger.error(fields, 'the active copy lacks acknowledged changes that this copy has');
    }
    this.#fork = { evidence: 'copy', commonLsn };
    return { fork: 'copy', ...(skipsPast(facts) && { forkUids: 'skipped' }) };
  }

  get #knownCommittedLsn(): number {
    const { files, active } = this.#options;
    // A database is never committed beyond the commit point (C9).
    return Math.min(files.durableLsn, Math.max(this.#committedLsn, active()?.committedLsn ?? 0, files.committedLsn));
  }

  #describe(): HistoryDescription {
    const { files, active } = this.#options;
    const serving = active();
    const { lossy, unverified } = this.#grant ?? {};
    const epochs = files.isOpen ? files.log.epochEnds : [];
    return {
      signature: files.signature,
      epochs: epochs.map(({ epoch, firstLsn, lastLsn }) => ({ epoch, firstLsn, lastLsn })),
      committedLsn: this.#knownCommittedLsn,
      databaseLsn: files.committedLsn,
      isComplete: files.isComplete && !files.isRestored && epochs.length > 0,
      ...(serving && { lossyEpoch: lossy?.epoch ?? 0 }),
      ...(serving &&
        lossy?.cause === 'dial' &&
        lossy.lastKept.lsn >= lossy.hint.lsn && { unsuspectedFromLsn: lossy.lastKept.lsn }),
      ...(serving && unverified && { unverified: { epoch: unverified.epoch, fromLsn: unverified.fromLsn } }),
    };
  }
}
