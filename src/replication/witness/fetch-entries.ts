/**
 * Completes a passive copy's log from a witness log (K4). Afterwards the copy has the witness log's last record. Its
 * own records that the witness log has continued without were never committed, and go to quarantine.
 */

import type { Logger } from '../../base/logger.ts';
import { epochOf, formatLsn } from '../../base/lsn.ts';
import { readFrame } from '../../log/record.ts';
import type { CopyFiles } from '../copy-files.ts';
import type { CopyHistory } from '../history/copy-history.ts';
import type { Entry, EntryItem } from './entries.ts';
import { differentLog, requireContained } from './log-writer.ts';
import type { LogEnd, RemoteLog } from './remote-log.ts';

export interface FetchParts {
  /** Open, and not following. */
  readonly files: CopyFiles;
  readonly history: Pick<CopyHistory, 'isDoubtful'>;
  readonly logger: Logger;
}

/** Fetches up to `end`. Problem('WitnessLogDiffers') if the two logs cannot be joined. */
export async function fetchEntries(remote: RemoteLog, end: LogEnd, parts: FetchParts): Promise<void> {
  const { files, logger } = parts;
  await files.log.durable(files.endLsn);
  if (!hasPassed(files, end.lastLsn)) {
    const shared = await lastPassedEntry(remote, end, files);
    const ownEndLsn = files.endLsn;
    await files.epochs.use(epochOf(end.lastLsn));
    await appendEntries(remote, shared, end, parts);
    const range = { from: formatLsn(ownEndLsn), to: formatLsn(files.endLsn) };
    logger.warn({ keeper: remote.log.keeper, ...range }, 'records that this copy lacked were fetched from the witness');
  }
  await requireContained(files.log, end);
}

/** By its LSN alone. The checksum is compared where the logs are joined. */
function hasRecord({ log }: CopyFiles, lsn: number): boolean {
  return log.epochEnds.some(({ firstLsn, lastLsn }) => lsn >= firstLsn && lsn <= lastLsn);
}

function hasPassed(files: CopyFiles, lsn: number): boolean {
  return hasRecord(files, lsn) || lsn < (files.log.epochEnds[0]?.firstLsn ?? 0);
}

/** A binary search, because a copy that has been active meanwhile has nearly all of a long log. */
async function lastPassedEntry(remote: RemoteLog, end: LogEnd, files: CopyFiles): Promise<LogEnd> {
  let low = await remote.endAt(0);
  if (!hasPassed(files, low.lastLsn)) throw differentLog(`this copy lacks ${formatLsn(low.lastLsn)}, where it starts`);
  let high = end;
  while (high.entries - low.entries > 1) {
    const middle = await remote.endAt(Math.floor((low.entries + high.entries) / 2) - 1);
    if (hasPassed(files, middle.lastLsn)) low = middle;
    else high = middle;
  }
  return low;
}

/** The keeper reads the next entries while the previous ones are written here. */
async function appendEntries(remote: RemoteLog, shared: LogEnd, end: LogEnd, parts: FetchParts): Promise<void> {
  const { files } = parts;
  let number = shared.entries;
  let entries = await remote.read(number);
  while (number < end.entries) {
    const wanted = entries.slice(0, end.entries - number);
    if (wanted.length === 0) throw differentLog('it has become shorter');
    const items = number === shared.entries ? await joinLogs(shared, wanted, parts) : itemsOf(wanted);
    for (const { isHeader, bytes } of items) {
      if (isHeader) files.startFile(bytes);
      else files.appendFrames(bytes);
    }
    number += wanted.length;
    [entries] = await Promise.all([number < end.entries ? remote.read(number) : [], files.log.durable(files.endLsn)]);
  }
}

/** Ends this copy's log at the last record that both have, and returns the items after it. */
async function joinLogs(shared: LogEnd, entries: readonly Entry[], parts: FetchParts): Promise<readonly EntryItem[]> {
  const { files, history } = parts;
  const items = itemsOf(entries);
  const index = items.findLastIndex(({ isHeader, bytes }) => !isHeader && hasRecord(files, readFrame(bytes).lsn));
  const record = items[index] && readFrame(items[index].bytes);
  const common = { commonLsn: record?.lsn ?? shared.lastLsn, chain: record?.crc ?? shared.chain, isSetBack: false };
  if (!hasRecord(files, common.commonLsn) || (await history.isDoubtful(common)))
    throw differentLog('this copy has committed changes that are not in it');
  await files.continueFrom(common, epochOf(entries.at(-1)?.lastLsn ?? 0));
  return items.slice(index + 1);
}

function itemsOf(entries: readonly Entry[]): readonly EntryItem[] {
  return entries.flatMap(({ items }) => items);
}
