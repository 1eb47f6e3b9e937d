/**
 * Writes the first record of an epoch (C6). It names the end of the previous epoch, so that copies can find where their
 * logs diverge, and leaves a gap of UIDs if records may be missing. A gap does not protect the UIDs of local records
 * that a missed epoch continued without, so those records are quarantined first (C14).
 *
 * The missing migrations follow that record, so a copy that serves has the whole schema of its format level.
 */
import type { Clock } from '../base/clock.ts';
import { epochOf } from '../base/lsn.ts';
import type { ActivationGrant } from '../cluster/copy-control.ts';
import { gapSteps } from '../cluster/register/failover/uid-gaps.ts';
import type { LossyFailover } from '../cluster/register/register-document.ts';
import type { Database } from '../store/database/database.ts';
import { planMigrations } from '../store/database/migrations.ts';
import { SCHEMA_VERSION } from '../store/database/schema.ts';
import { encodeFact, type Fact } from '../store/facts.ts';
import { planChecks } from '../store/meeting-checks/meeting-checks.ts';
import { Queries } from '../store/queries.ts';
import { planAfterDataLoss } from '../store/submissions/submissions.ts';
import { publishFirstHint } from './active/hints.ts';
import type { CopyFiles } from './copy-files.ts';
import type { CopyOptions, Serving } from './copy-options.ts';
import { QUARANTINE } from './divergent-tails.ts';
import { repairMoves } from './maintenance/move-repairs.ts';
import type { LogWriter } from './witness/log-writer.ts';
import { continueLog } from './witness/takeover.ts';

/** How far UIDNEXT advances for each step of a gap: more than a folder receives in one epoch. */
const UIDS_PER_STEP = 1_000_000;
/** How far UIDVALIDITY advances for each step: more than the folders that a storage group creates in one epoch. */
const VALIDITIES_PER_STEP = 100_000;

export interface EpochStart {
  readonly epoch: number;
  /** Set after a failover that may have lost records. */
  readonly loss: LossyFailover | null;
  /** The copy may have been rolled back, so another log may have used the next UIDs (C16). */
  readonly isUnverified?: boolean;
  readonly log: { readonly endLsn: number; readonly chain: number };
  readonly formatLevel: number;
  readonly host: string;
  readonly incarnation: number;
  readonly clock: Clock;
}

/** Why the epoch has a gap of UIDs, and the writer of its witness log if that counts. */
export interface BegunEpoch extends Pick<Serving, 'lossy' | 'isUnverified'> {
  readonly witnessWriter: LogWriter | undefined;
}

/** Takes a passive copy's files into the granted epoch. Problem('CannotActivate') */
export async function enterEpoch(files: CopyFiles, grant: ActivationGrant, options: CopyOptions): Promise<BegunEpoch> {
  await files.epochs.use(grant.epoch);
  await cutAtSwitchPoint(files, grant);
  await files.applyAll();
  options.copies.become(grant);
  const { isRestored } = files;
  if (isRestored) await files.markComplete();
  // The register keeps both marks for longer, but each applies only to the first epoch that this log starts after it.
  const loss = grant.lossy !== null && grant.lossy.epoch > files.log.epoch ? grant.lossy : null;
  const isUnverified = (grant.unverified?.epoch ?? 0) > files.log.epoch;
  const { copies: _copies, standby: _standby, ...terms } = grant;
  const witnessWriter = await beginEpoch(files, { ...options, ...terms, loss, isUnverified, isRestored });
  return { lossy: loss !== null, isUnverified, witnessWriter };
}

/** Mail in the tail returns from quarantine with new UIDs. Applied records were committed, so they are never cut. */
async function cutAtSwitchPoint(files: CopyFiles, { lossy }: ActivationGrant): Promise<void> {
  const point = lossy?.switchPoint;
  if (lossy === null || point === undefined || point.epoch <= files.log.epoch) return;
  await files.log.durable(files.endLsn);
  // This log may have left the point's epoch earlier than the point.
  const before = files.log.epochEnds.findLast(({ epoch }) => epoch <= epochOf(point.lsn));
  const lsn = Math.max(Math.min(before?.lastLsn ?? 0, point.lsn), files.appliedLsn);
  if (lsn === 0 || lsn >= files.endLsn) return;
  await files.endAt(lsn, { folder: `${QUARANTINE}/before-epoch-${lossy.epoch}`, returns: true });
}

type Beginning = Omit<EpochStart, 'log'> &
  CopyOptions &
  Pick<ActivationGrant, 'needsFirstHint' | 'witness'> &
  Pick<CopyFiles, 'isRestored'>;

/** Resolves when its first records are durable and applied. Problem('CannotActivate') */
async function beginEpoch(files: CopyFiles, start: Beginning): Promise<LogWriter | undefined> {
  const { kind, payload } = epochStart({ ...start, log: files.log });
  // A new storage group, and one that starts empty after a partial restore, has no database yet.
  const database = files.appliedLsn === 0 ? undefined : files.openStore.database;
  const following = [
    ...planMigrations(database?.schemaVersion ?? SCHEMA_VERSION, start.formatLevel),
    ...(database === undefined ? [] : planDataLoss(database, start)),
  ].map((fact) => encodeFact(fact));
  // Nothing may be awaited between the epoch's first record and the others: a later activation no longer sees the loss.
  files.startEpoch(start.epoch, kind, payload);
  for (const record of following) files.log.append(record.kind, record.payload);
  let writer: LogWriter | undefined;
  try {
    writer = await continueLog(start, { ...start, files });
    if (start.needsFirstHint) {
      await files.log.durable(files.endLsn);
      await publishFirstHint(start, start.epoch, { lsn: files.log.durableLsn, generation: files.generation });
    }
  } catch (error) {
    writer?.remote.close();
    // A passive copy commits all that it has applied, and the next active copy may lack these records (C9).
    await files.returnToCommitted();
    throw error;
  }
  await files.applyAll();
  await repairMoves(files, start);
  return writer;
}

/** The database of an old backup may lack tables, which read as empty. The facts are applied after its migrations. */
function planDataLoss(database: Database, { isRestored, loss, clock }: Beginning): Fact[] {
  if (!isRestored && loss === null) return [];
  // A restored cluster and a standby start with a loss that an administrator has accepted.
  const isSetBack = isRestored || loss?.cause === 'administrator';
  const queries = new Queries(database);
  return [...planAfterDataLoss(queries, isSetBack, clock.wallMs()), ...planChecks({ queries }, [{ kind: 'loss' }])];
}

export function epochStart(start: EpochStart): { kind: number; payload: Buffer } {
  const { epoch, loss, log, host, incarnation, clock } = start;
  const unverifiedSteps = start.isUnverified === true ? 1 : 0;
  const steps = loss === null ? unverifiedSteps : gapSteps(loss, epoch, epochOf(log.endLsn));
  return encodeFact({
    type: 'EpochStarted',
    epoch,
    previousEndLsn: log.endLsn,
    previousChain: log.chain,
    host,
    incarnation,
    timeMs: clock.wallMs(),
    uidJump: steps * UIDS_PER_STEP,
    ...(steps > 0 && { validityJump: steps * VALIDITIES_PER_STEP }),
  });
}
