/**
 * Finds where an abandoned branch diverged from the live log, and fetches its log into the active copy's quarantine.
 * The quarantine then reports the fork and merges the mail, as for any other divergent tail.
 */
import { formatLsn } from '../../base/lsn.ts';
import { temporaryProblem } from '../../base/problem.ts';
import { joinName } from '../../log/disk.ts';
import { closedName, decodeHeader, emptyLogFile } from '../../log/log-file.ts';
import { readFrame } from '../../log/record.ts';
import { factIfKnown } from '../../store/facts.ts';
import { listTails, QUARANTINE, saveTail } from '../divergent-tails.ts';
import { overlapped } from '../overlapped.ts';
import type { Archive } from './archive.ts';
import { checkActive, type Sending, whileActive, withLog } from './archived-copy.ts';
import { branchOf, type Fork, listForks, putMerged, unmergedOf } from './branches.ts';
import { type Step, stepsAcrossGaps } from './lineage.ts';
import { addRecord, itemsUpTo, type WholeFile } from './reading/fetch-log.ts';
import { checksumsOf, itemsUnlessDamaged, withoutOwnBesideRival } from './shared-log.ts';
import { listBatches } from './stream.ts';

interface BranchStep extends Step {
  readonly stream: Archive;
}

/**
 * The steps of the log from `fromLsn` to the end of the branch `number`. A snapshot may be older than that branch, and
 * the steps then begin in an earlier one.
 */
async function logOfBranch(sending: Sending, forks: readonly Fork[], number: number, fromLsn: number) {
  let steps: BranchStep[] = [];
  for (let [branch, headLsn] = [number, Number.POSITIVE_INFINITY]; headLsn > fromLsn; branch--) {
    const stream = branchOf(sending.root, branch);
    const batches = await Array.fromAsync(listBatches(stream, fromLsn + 1));
    const own = stepsAcrossGaps(await withoutOwnBesideRival(sending, batches), headLsn);
    steps = [...own.map((step) => ({ ...step, stream })), ...steps];
    const began = forks.find((fork) => fork.number === branch);
    headLsn = began === undefined ? 0 : Math.min(headLsn, began.behindLsn, own[0]?.batch.afterLsn ?? headLsn);
  }
  return steps;
}

/** Finds where this copy's log diverged from the branch that it sends to. Throws Problems of the store and the log. */
export async function findFork(sending: Sending): Promise<Fork> {
  const { root, fork, clock } = sending;
  const live = fork?.number ?? 0;
  const { firstReadableLsn, epochEnds } = await withLog(sending, (log) => ({
    firstReadableLsn: log.firstReadableLsn,
    epochEnds: log.epochEnds,
  }));
  const steps = await logOfBranch(sending, await listForks(root), live, firstReadableLsn);
  // If the shared records have expired, everything that the archive has is abandoned.
  const startLsn = steps[0]?.batch.afterLsn ?? 0;
  const before = epochEnds.findLast(({ firstLsn }) => firstLsn <= startLsn);
  let behindLsn = Math.min(startLsn, before?.lastLsn ?? startLsn);
  for (let [low, high] = [0, steps.length]; low < high;) {
    const middle = (low + high) >>> 1;
    const lsn = await lastSharedOf(sending, steps[middle] as BranchStep);
    if (lsn === undefined) high = middle;
    else [behindLsn, low] = [lsn, middle + 1];
  }
  const header = await withLog(sending, (log) => log.reader.headerOfFileHolding(behindLsn));
  const times = { endMs: steps.at(-1)?.batch.sentMs ?? 0, foundMs: Math.floor(clock.wallMs()) };
  return { number: live + 1, behindLsn, logFromLsn: header?.previousLsn ?? behindLsn, ...times };
}

async function lastSharedOf(sending: Sending, step: BranchStep): Promise<number | undefined> {
  const theirs = checksumsOf(itemsUpTo(step, (await itemsUnlessDamaged(step.stream, step.batch)) ?? []));
  return withLog(sending, async ({ reader, firstReadableLsn }) => {
    const fromLsn = Math.max(step.batch.afterLsn, firstReadableLsn);
    if (fromLsn > firstReadableLsn && reader.headerOfFileHolding(fromLsn) === undefined) return undefined;
    let sharedLsn: number | undefined;
    for await (const item of reader.readFrom(fromLsn)) {
      if (item.type !== 'record') continue;
      if (theirs.get(item.lsn) !== readFrame(item.frame).crc) break;
      sharedLsn = item.lsn;
    }
    return sharedLsn;
  });
}

/**
 * Quarantines the records that each fork has abandoned, unless a copy has already done so. The archive records each
 * finished fork, so the next active copy can do the rest. Problem('DiskFull' | 'NotActive'), or one of the store's
 */
export async function quarantineAbandoned(sending: Sending, epoch: number): Promise<void> {
  const { root, fork: live, storage, onPutAside } = sending;
  const listed = await listForks(root);
  const forks = live === undefined || listed.some(({ number }) => number === live.number) ? listed : [...listed, live];
  for (const fork of await unmergedOf(root, forks)) {
    const folder = `${QUARANTINE}/archive-branch-${fork.number - 1}-${fork.foundMs}`;
    if (!(await listTails(storage.disk)).some((tail) => tail.folder === folder)) {
      const steps = await logOfBranch(sending, forks, fork.number - 1, fork.logFromLsn);
      await writeFiles(sending, { steps, folder, epoch });
      // `tail.json` is written last. Otherwise the quarantine could settle a partial tail as if it were complete.
      const note = { behindLsn: fork.behindLsn, isDamaged: false, returns: true, fork: 'archive' } as const;
      const hasSkipped = await skipsUidsAfter(sending, fork.behindLsn);
      await saveTail(storage.disk, folder, { ...note, ...(hasSkipped && { forkUids: 'skipped' }) });
    }
    onPutAside();
    await putMerged(root, fork);
  }
}

/** Whether the live log continued with a gap of UIDs, as after an unverified start. False if that is unknown. */
function skipsUidsAfter(sending: Sending, lsn: number): Promise<boolean> {
  return withLog(sending, async ({ reader }) => {
    if (reader.headerOfFileHolding(lsn) === undefined) return false;
    for await (const item of reader.readFrom(lsn)) {
      if (item.type !== 'record') continue;
      const fact = factIfKnown(readFrame(item.frame));
      return fact?.type === 'EpochStarted' && fact.uidJump > 0;
    }
    return false;
  });
}

async function writeFiles(
  sending: Sending,
  { steps, folder, epoch }: { readonly steps: readonly BranchStep[]; readonly folder: string; readonly epoch: number },
): Promise<void> {
  const { storage, limits, storageGroup } = sending;
  const { disk } = storage;
  await disk.makeFolder(folder);
  try {
    for await (const { file, bytes } of readableFiles(sending, steps, epoch)) {
      checkActive(sending, epoch);
      if (((await storage.freeBytes?.()) ?? Number.POSITIVE_INFINITY) < bytes.length + limits.spareBytes) {
        const action = `Cannot fetch the abandoned log of ${storageGroup} from the archive`;
        throw temporaryProblem('DiskFull', `${action}: the disk of the active copy is too full. Make room on it.`);
      }
      await disk.writeAtomically(joinName(folder, closedName(file.header.generation)), bytes);
    }
  } catch (error) {
    for (const name of await disk.list(folder)) await disk.remove(joinName(folder, name));
    throw error;
  }
}

/** Unlike a restore, this continues after a gap or a damaged batch, with the next file: all mail is worth having. */
async function* readableFiles(
  sending: Sending,
  steps: readonly BranchStep[],
  epoch: number,
): AsyncGenerator<WholeFile> {
  const { limits, logger } = sending;
  const fetch = async (step: BranchStep) => ({
    step,
    items: await whileActive(sending, { epoch }, () => itemsUnlessDamaged(step.stream, step.batch)),
  });
  let open: WholeFile | undefined;
  for await (const { step, items = [] } of overlapped(steps, limits.objectsAtOnce, fetch)) {
    for (const item of itemsUpTo(step, items)) {
      if (item.type === 'record' && open !== undefined) addRecord(open, item.frame);
      if (item.type !== 'file') continue;
      if (open !== undefined) yield open;
      const header = decodeHeader(item.header);
      open = header && { file: emptyLogFile(header, undefined), bytes: Buffer.concat([item.header], header.sizeBytes) };
    }
    if (open?.file.lastLsn !== step.throughLsn)
      logger.warn({ lsn: formatLsn(step.throughLsn) }, 'a part of the abandoned log in the archive cannot be read');
  }
  if (open !== undefined) yield open;
}
