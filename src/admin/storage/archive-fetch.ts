/** What the commands that force an activation say and record about the archive's part in it. */
import { z } from 'zod';
import { formatLsn } from '../../base/lsn.ts';
import { isProblem } from '../../base/problem.ts';
import type { RequestOf } from '../../base/wire/method.ts';
import { MAX_SHORTFALL_LENGTH } from '../../cluster/limits.ts';
import type { ArchiveFetch } from '../../cluster/register/archive-record.ts';
import { next } from '../../cluster/register/failover/changes.ts';
import { member, type RegisterDocument } from '../../cluster/register/register-document.ts';
import type { AdminContext } from '../context.ts';
import { storageMethods } from '../storage-methods.ts';
import { describeMissing, type Missing } from './loss.ts';

export function fromArchiveParameter() {
  const text =
    'Whether a copy first fetches the newer changes that the archive has. Default: yes, unless it was restored from a backup.';
  return z.boolean().describe(text).optional();
}

type FetchRequest = RequestOf<typeof storageMethods.fetchFromArchive>;

/** Null without an archive. A host that cannot fetch does not fail the command: that is a shortfall. */
export async function askToFetch(
  context: AdminContext,
  { copy, endLsn }: { readonly copy: string; readonly endLsn: number },
  request: FetchRequest & { readonly document: RegisterDocument },
): Promise<ArchiveFetch | null> {
  if (request.document.archive === undefined) return null;
  try {
    const report = (line: string): void => context.reportProgress(line);
    return (await context.askHost(copy, storageMethods.fetchFromArchive, request, report)).archive;
  } catch (error) {
    if (!isProblem(error)) throw error;
    return { fromLsn: endLsn, throughLsn: endLsn, shortfall: error.message };
  }
}

/** The loss that would remain after a fetch. Without a full stop. */
export function describeExpectedLoss(missing: Missing, fetch: ArchiveFetch | null): string {
  if (fetch === null || fetch.throughLsn <= fetch.fromLsn) return withFetch(describeMissing(missing), fetch, 'before');
  const { fromLsn, throughLsn } = fetch;
  const hint = formatLsn(missing.hint.lsn);
  const rest =
    throughLsn >= missing.hint.lsn
      ? `That reaches the last one known to be acknowledged, ${hint}; only changes that were acknowledged later may be missing`
      : `Record ${hint} was acknowledged, so the changes up to it are still missing, and perhaps later ones`;
  return `its log ends with record ${formatLsn(fromLsn)}. ${describeFetch(fetch, 'before')}. ${rest}`;
}

/** Appends the archive's part to the description of a loss. */
export function withFetch(loss: string, fetch: ArchiveFetch | null | undefined, when: 'before' | 'after'): string {
  return fetch ? `${loss}. ${describeFetch(fetch, when)}` : loss;
}

/** `when` is relative to the activation. The text has no full stop. */
function describeFetch(fetch: ArchiveFetch, when: 'before' | 'after'): string {
  const { fromLsn, throughLsn, skipped, shortfall } = fetch;
  const [verb, has] = when === 'before' ? ['is', 'has'] : ['was', 'had'];
  if (skipped === 'backup')
    return `The archive ${verb} not used, because this copy was restored from a backup and -FromArchive ${verb} not given`;
  if (skipped === 'declined') return `The archive ${verb} not used, as requested. ${recoveryOf(fetch, when)}`;
  const range = `The log after ${formatLsn(fromLsn)} up to ${formatLsn(throughLsn)} ${verb} fetched from the archive`;
  const fetched = throughLsn > fromLsn ? [when === 'before' ? `${range} first` : range] : [];
  if (shortfall === undefined) return fetched[0] ?? `The archive ${has} nothing newer to add`;
  const lacking = `The archive may have newer mail that ${verb} not fetched (${shortfall.replace(/\.$/, '')})`;
  return [...fetched, lacking, recoveryOf(fetch, when)].join('. ');
}

function recoveryOf({ atMs }: ArchiveFetch, when: 'before' | 'after'): string {
  if (when === 'before') return 'After the activation, its newer mail can only be restored mailbox by mailbox';
  const point = atMs === undefined ? 'with a time just before the activation' : new Date(atMs).toISOString();
  return `Until its retention ends, Restore-Mailbox -RestorePoint ${point} restores what it has of a mailbox`;
}

/** Warns of a shortfall, and adds the fetch to the loss that the activation of `copy` has just recorded. */
export async function recordFetch(
  context: AdminContext,
  { storageGroup, copy }: { readonly storageGroup: string; readonly copy: string },
  fetch: ArchiveFetch,
): Promise<void> {
  if (fetch.shortfall !== undefined)
    context.reportProgress(`Warning: ${storageGroup}: ${describeFetch(fetch, 'after')}`);
  try {
    await context.changeRegister((document) => recorded(document, storageGroup, copy, fetch));
  } catch (error) {
    if (!isProblem(error)) throw error;
    context.reportProgress(`Warning: Get-LossReport may not mention the archive. ${error.message}`);
  }
}

function recorded(document: RegisterDocument, name: string, copy: string, fetch: ArchiveFetch) {
  const group = member(document.storageGroups, name);
  if (group?.lossy?.to !== copy) return undefined;
  const shortfall = fetch.shortfall?.slice(0, MAX_SHORTFALL_LENGTH);
  const lossy = { ...group.lossy, archive: { ...fetch, ...(shortfall !== undefined && { shortfall }) } };
  return { ...next(document), storageGroups: { ...document.storageGroups, [name]: { ...group, lossy } } };
}
