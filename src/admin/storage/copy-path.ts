/**
 * Moves a copy's files to another folder of its host (service/supervision/move-copy-files.ts). The register first
 * records the move, so that the copy is not started, and then the new folder. If the command is killed in between, the
 * host ends the move (service/supervision/copy-moves.ts), unless the command is run again first.
 */
import { isProblem, Problem } from '../../base/problem.ts';
import { hostOf, placeOf } from '../../cluster/copy-name.ts';
import { setTraits } from '../../cluster/register/configuration/configuration-changes.ts';
import { type CopyTraits, hasFailoverTarget, traitsOf } from '../../cluster/register/register-document.ts';
import type { AdminContext } from '../context.ts';
import { findStorageGroup, type StorageGroup, sameName } from '../objects.ts';
import { flag, name, storageGroupIdentity } from '../parameters/schemas.ts';
import { storageMethods } from '../storage-methods.ts';
import { untilServed } from '../until-applied.ts';
import {
  advanceMove,
  type CopyMove,
  MOVING_COMMENT,
  type MoveState,
  moveState,
  USUAL_FOLDER,
} from './copy-move-state.ts';
import { localFolders } from './local-copy.ts';

export const copyPathParameters = {
  Identity: storageGroupIdentity,
  Server: name('The host of the copy; required if there are several.').optional(),
  ConfigurationOnly: flag(
    'Only changes the path, after you have moved the files with the host stopped. It uses the new path when it starts.',
  ),
};

export const folderPath = (description: string) =>
  name(`${description} An absolute path on that host, new or empty; ${USUAL_FOLDER}: in the host's data folder.`);

interface PathOrder {
  readonly identity: string;
  readonly server: string | undefined;
  readonly folder: string;
  readonly configurationOnly: boolean;
}

/** Problem('PathRefused' | 'FolderUnfit' | 'DiskFull' | …) */
export async function moveCopyPath(context: AdminContext, order: PathOrder): Promise<void> {
  const document = await context.register();
  const group = findStorageGroup(document, order.identity);
  const copy = chooseCopy(group, order.server);
  const traits = traitsOf(group.record, copy);
  const wanted = order.folder.toLowerCase() === USUAL_FOLDER ? null : order.folder;
  if (wanted === null && placeOf(copy) !== undefined)
    throw refused(group, copy, "a host's second copy cannot be in its data folder. Give a path");
  if (order.configurationOnly) return writeDown(context, { group, copy, traits }, wanted);
  const { movingTo, ...present } = traits;
  const isThere = movingTo === undefined && wanted === (present.folder ?? null);
  if ((isThere || group.record.suspended[copy] === MOVING_COMMENT) && movingTo === undefined) {
    const wasUnfinished = await endEarlierMove(context, { group, copy, traits: present });
    if (isThere && wasUnfinished) return;
  }
  if (isThere) throw refused(group, copy, 'they are there already');
  const request = { storageGroup: group.name, copy };
  const others = localFolders(document, hostOf(copy)).filter((folder) => folder !== movingTo);
  const place = wanted === null ? request : { ...request, folder: wanted, others };
  const isGoingOn = movingTo !== undefined && movingTo === (wanted ?? USUAL_FOLDER);
  if (movingTo !== undefined && !isGoingOn)
    throw refused(
      group,
      copy,
      `its move to ${movingTo} was interrupted or is under way. Try again when its host has finished it`,
    );
  const response = isGoingOn
    ? { folder: movingTo }
    : await context.askHost(hostOf(copy), storageMethods.prepare, place);
  const to = wanted === null ? null : response.folder;
  if (to === (present.folder ?? null)) throw refused(group, copy, 'they are there already');
  await carryOut(context, { group, copy, traits: present }, to);
}

interface Moved {
  readonly group: StorageGroup;
  readonly copy: string;
  /** Without `movingTo`. */
  readonly traits: CopyTraits;
}

async function carryOut(context: AdminContext, { group, copy, traits }: Moved, to: string | null): Promise<void> {
  const move = { storageGroup: group.name, copy, from: traits.folder ?? null, to };
  const ask = (step: 'begin' | 'finish' | 'tidy', places: typeof move = move) =>
    context.askHost(hostOf(copy), storageMethods.moveFiles, { ...places, step }, (line) =>
      context.reportProgress(line),
    );
  const isActive = group.record.active === copy;
  const suspension = { storageGroup: group.name, host: copy };
  await ask('begin');
  if (isActive) context.reportProgress(`${group.identity} is offline until its files are moved`);
  else await context.askHost(hostOf(copy), storageMethods.suspend, { ...suspension, comment: MOVING_COMMENT });
  await advance(context, move, 'on-the-way');
  try {
    await ask('finish');
  } catch (error) {
    // A host that does not respond may still be moving the files, and ends the move by itself.
    if (!isProblem(error) || error.temporary) throw error;
    if (await advance(context, move, 'at-start')) await ask('tidy', { ...move, from: to, to: move.from });
    if (!isActive) await context.askHost(hostOf(copy), storageMethods.resume, suspension);
    throw error;
  }
  if (!(await advance(context, move, 'at-end')))
    throw refused(group, copy, 'its host has rolled the move back; its log says why. Try again');
  await ask('tidy');
  if (isActive) await untilServed(context, [group.name]);
  else await context.askHost(hostOf(copy), storageMethods.resume, suspension);
  context.reportProgress(`${copy} has ${group.identity} in ${to ?? 'its data folder'}`);
}

/** True if the move has reached that state afterwards, by this call or another. */
async function advance(context: AdminContext, move: CopyMove, next: Exclude<MoveState, 'elsewhere'>): Promise<boolean> {
  const isChanged = await context.changeRegister((document) => advanceMove(document, move, next));
  return isChanged || moveState(await context.register(), move) === next;
}

/**
 * Cleans up after a command that was interrupted after it had changed the register: the old files may remain, and the
 * copy may still be suspended.
 */
async function endEarlierMove(context: AdminContext, { group, copy, traits }: Moved): Promise<boolean> {
  const order = { storageGroup: group.name, copy, to: traits.folder ?? null, step: 'tidy' } as const;
  const { wasLeft = false } = await context.askHost(hostOf(copy), storageMethods.moveFiles, order);
  const isSuspended = group.record.suspended[copy] === MOVING_COMMENT;
  const suspension = { storageGroup: group.name, host: copy };
  if (isSuspended) await context.askHost(hostOf(copy), storageMethods.resume, suspension);
  return wasLeft || isSuspended;
}

/** Records the new folder of a copy whose files were moved by hand. Problem('PathRefused') */
async function writeDown(context: AdminContext, moved: Moved, to: string | null): Promise<void> {
  const { group, copy, traits } = moved;
  const host = (await context.hostReports()).find((report) => report.host === hostOf(copy));
  if (host?.reachable === true)
    throw refused(
      group,
      copy,
      `${host.host} is running and has them open. Stop it, move them, run this command again, and start it`,
    );
  const { movingTo: _given, ...present } = traits;
  await context.changeRegister((document) => setTraits(document, group.name, copy, withFolder(present, to)));
}

function withFolder({ folder: _before, ...others }: CopyTraits, folder: string | null): CopyTraits {
  return folder === null ? others : { ...others, folder };
}

/** Problem('PathRefused') */
function chooseCopy(group: StorageGroup, server: string | undefined): string {
  const { copies, sharedStorage, active } = group.record;
  const [only = '', ...others] = copies;
  if (sharedStorage)
    throw refused(group, only, 'several hosts use them. Move-Mailbox moves mailboxes to another storage group');
  if (server === undefined && others.length > 0)
    throw refused(group, only, `there are several copies (${copies.join(', ')}). Choose one with -Server`);
  const copy = server === undefined ? only : sameName(copies, server);
  if (copy === undefined) throw refused(group, server ?? '', `it has no copy. Copies: ${copies.join(', ')}`);
  if (copy === active && hasFailoverTarget(group.record, copy))
    throw refused(group, copy, 'it is active. Switch over with Move-ClusteredMailboxServer first');
  return copy;
}

function refused(group: StorageGroup, copy: string, state: string): Problem {
  return new Problem('PathRefused', `Cannot move the files of ${group.identity} on ${copy}: ${state}.`);
}

/** A trailing file name is dropped, because all files of a copy are in one folder. */
export function folderOfDatabase(path: string): string {
  return path.replace(/\/[^/]+\.(edb|sqlite)$/i, '');
}
