/**
 * Restores a whole cluster from an archive. A history whose first bases are unfinished has nothing to restore;
 * `--partial` then uses the previous history up to its end.
 */
import { existsSync, readFileSync, rmSync } from 'node:fs';
import { decodeCheckedJson, encodeCheckedJson } from '../../base/checked-json.ts';
import { formatLsn } from '../../base/lsn.ts';
import { isProblem, Problem } from '../../base/problem.ts';
import type { ArchiveRecord } from '../../cluster/register/archive-record.ts';
import type { ArchiveAccess } from '../../platform/archive/open-archive.ts';
import { openStore } from '../../platform/archive/open-store.ts';
import { sealWithKey } from '../../platform/config/sealed-setting.ts';
import { newKey } from '../../platform/config/secrets-key.ts';
import { replaceFile } from '../../platform/disk/synced-files.ts';
import { machineClock } from '../../platform/process/machine.ts';
import type { Archive } from '../../replication/archive/archive.ts';
import { branchOf, liveBranchOf } from '../../replication/archive/branches.ts';
import { type History, historiesIn } from '../../replication/archive/histories.ts';
import { StreamReader } from '../../replication/archive/reading/stream-reader.ts';
import { listBases, listBatches, streamOf, streamsIn } from '../../replication/archive/stream.ts';
import { countUpTo, lastDescription, listDescriptions } from '../../service/description/archived-descriptions.ts';
import { type ClusterDescription, describedKeys } from '../../service/description/cluster-description.ts';
import { unknownEpochs } from '../../service/restore/restored-epoch.ts';
import { assembleFromArchive, chooseStream } from '../../transfer/restore/assemble-from-archive.ts';
import type { OpenedArchive } from '../archive-options.ts';
import {
  type FetchedGroup,
  isoTime,
  nothingRestored,
  PARTIAL_HINT,
  type Print,
  type RestoreSource,
  type SourceOptions,
} from './restore-source.ts';

/** Problem codes for a storage group that a history cannot restore, or not completely. */
const LACKING = ['ArchiveEmpty', 'ArchiveIncomplete', 'ArchiveDamaged', 'RestorePointPassed'];

const TEMPORARY =
  'The archive continues with the temporary credentials of this restore. Run Set-Archive with new ones after the start.';

interface Line extends SourceOptions {
  readonly top: Archive;
  /** The chosen history, followed by its ancestors. */
  readonly ids: readonly string[];
}

/** Problem('DescriptionMissing' | 'DescriptionFormat'), and the Problems of the store. */
export async function archiveSource(opened: OpenedArchive, wish: SourceOptions): Promise<RestoreSource> {
  const { top, history, access } = opened;
  const { histories } = await historiesIn(top);
  const chosen = histories.find(({ id }) => id === history);
  const family = histories.filter((each) => each.family === chosen?.family);
  const line = { ...wish, top, ids: ancestry(family, history) };
  const { description, warnings } = await descriptionInForce(line);
  const latest = new Map<string, ClusterDescription>();
  for (const id of new Set([history, ...family.map((each) => each.id)])) {
    const last = await lastDescription(top.below(id), await listDescriptions(top.below(id)));
    if (last.description !== undefined) latest.set(id, last.description);
  }
  const newest = latest.get(history) ?? description;
  const [record, ownKey] = [newest.register.archive, newKey()];
  const sinceMs = Math.max(record?.sinceMs ?? 0, ...family.map(({ startedMs }) => startedMs));
  const archive = record && { ...whereItIsNow(record, access, ownKey), history, sinceMs };
  const isTemporary = access.address.sessionToken && archive?.accessKeyId === access.address.accessKeyId;
  return {
    origin: `the history ${history} of ${access.address.to}`,
    description,
    warnings: isTemporary ? [...warnings, TEMPORARY] : warnings,
    registers: [...latest.values()].map(({ register }) => register),
    unknownEpochs: unknownEpochs.archive,
    archive,
    keys: [ownKey, ...[description, newest].flatMap(describedKeys)],
    fetch: (storageGroup, to, onProgress) => fetchGroup(line, { storageGroup, to, onProgress }),
  };
}

function ancestry(family: readonly History[], id: string): string[] {
  const ids = [id];
  for (const { id: each, parent } of family.toReversed()) if (each === ids.at(-1) && parent) ids.push(parent);
  return ids;
}

async function descriptionInForce(line: Line): Promise<Pick<RestoreSource, 'description' | 'warnings'>> {
  const { top, ids, untilMs = Number.POSITIVE_INFINITY, isPartial } = line;
  const faults: string[] = [];
  for (const id of isPartial ? ids : ids.slice(0, 1)) {
    const all = await listDescriptions(top.below(id));
    const count = Math.max(1, countUpTo(all, untilMs, machineClock.wallMs()));
    const { description, damage } = await lastDescription(top.below(id), all.slice(0, count));
    faults.push(...(all.length === 0 ? [`The history ${id} has no description of the cluster.`] : damage));
    if (description === undefined) continue;
    const used = `The description of ${isoTime(description.takenMs)} is used`;
    if (faults.length > 0)
      return { description, warnings: [`${faults.join(' ')} ${used}: later changes of settings are missing.`] };
    return { description, warnings: description.takenMs > untilMs ? [`${used}: there is no earlier one.`] : [] };
  }
  const next = isPartial || ids.length === 1 ? '`holdfast restore` restores single storage groups.' : PARTIAL_HINT;
  throw new Problem('DescriptionMissing', `Cannot restore the cluster: ${faults.join(' ')} ${next}`);
}

/**
 * The restored cluster continues archiving at the place where its archive was found. It keeps its own credentials,
 * unless the place has changed, or they were temporary and have probably expired. New credentials are sealed with
 * `key`.
 */
function whereItIsNow(record: ArchiveRecord, { address }: ArchiveAccess, key: string): ArchiveRecord {
  const { endpoint = '', accessKeyId, secretAccessKey: secret, sessionToken } = address;
  const to = openStore(address).location;
  const isSamePlace = to === record.to && endpoint === (record.endpoint ?? '');
  if (isSamePlace && record.sealedToken === undefined) return record;
  const { region = isSamePlace ? record.region : undefined } = address;
  const place = { to, ...(endpoint && { endpoint }), ...(region && { region }), ...(accessKeyId && { accessKeyId }) };
  const { sealedKey, history, keepMs, drillIntervalMs, sinceMs } = record;
  const token = sessionToken?.trim();
  const sealed = {
    ...(secret !== undefined && { sealedSecret: sealWithKey(key, secret) }),
    ...(token && { sealedToken: sealWithKey(key, token) }),
  };
  return { ...place, ...sealed, sealedKey, history, keepMs, sinceMs, ...(drillIntervalMs && { drillIntervalMs }) };
}

interface GroupOrder {
  readonly storageGroup: string;
  readonly to: string;
  readonly onProgress: Print;
}

async function fetchGroup(line: Line, order: GroupOrder): Promise<FetchedGroup> {
  const faults: string[] = [];
  for (const id of line.ids) {
    try {
      const fetched = await fetchOnce(line, id, order);
      if (faults.length === 0) return fetched;
      return { ...fetched, shortfall: `${faults.join(' ')} It is restored from the earlier history ${id}.` };
    } catch (error) {
      if (!isProblem(error) || !LACKING.includes(error.code)) throw error;
      if (!line.isPartial) throw withNextStep(error);
      faults.push(error.message);
    }
  }
  return nothingRestored(faults.join(' '));
}

/** One LSN cannot be given for several storage groups. */
function withNextStep({ code, message }: Problem): Problem {
  if (code === 'RestorePointPassed') return new Problem(code, message);
  return new Problem(code, `${message.replace(/ To restore that much.*$/, '')} ${PARTIAL_HINT}`);
}

/** Keeps what an earlier attempt has fetched, if the request is the same and the archive has not advanced since. */
async function fetchOnce({ top, untilMs, isPartial }: Line, id: string, order: GroupOrder): Promise<FetchedGroup> {
  const { storageGroup, to, onProgress } = order;
  const until = untilMs === undefined ? undefined : { timeMs: untilMs };
  const history = top.below(id);
  const { signature } = chooseStream(await streamsIn(history), storageGroup, until);
  const root = await streamOf(history, signature);
  const live = await liveBranchOf(root);
  const endLsn = await new StreamReader(live, await listBases(live)).endLsn();
  const asked = JSON.stringify([id, signature, untilMs, endLsn, live.placeOf('')]);
  const notePath = `${to}.json`;
  const note = existsSync(notePath) && existsSync(to) ? decodeCheckedJson(readFileSync(notePath)) : undefined;
  if (note?.['asked'] === asked) {
    onProgress('it was fetched before');
    return note['fetched'] as FetchedGroup;
  }
  for (const path of [notePath, to]) rmSync(path, { recursive: true, force: true });
  const assembly = { ...order, signature, until, acceptsLess: isPartial, bodies: 'all' } as const;
  const { lsn, generation, archiveEndLsn, branch, shortfall, damage } = await assembleFromArchive(history, assembly);
  const sentMs = await whenSent(branchOf(root, branch), lsn);
  const reached = `up to ${formatLsn(lsn)}${sentMs === undefined ? '' : `, archived at ${isoTime(sentMs)}`}`;
  const reachedMs = Math.min(sentMs ?? 0, untilMs ?? Number.POSITIVE_INFINITY);
  const log = { lsn, generation, endLsn: archiveEndLsn };
  const fetched = { log, signature, reachedMs, reached, shortfall, damage };
  if (shortfall === null) replaceFile(notePath, encodeCheckedJson({ asked, fetched }));
  return fetched;
}

async function whenSent(stream: Archive, lsn: number): Promise<number | undefined> {
  for await (const { sentMs } of listBatches(stream, lsn)) return sentMs;
  return undefined;
}
