/**
 * Files messages for COPY and MOVE. No record can span two logs, so a folder in another storage group gets them as
 * appends, in batches. MOVE expunges a batch here once the other copy has committed it: a failure may leave a message
 * in both folders, but never in neither.
 */
import { sha256 } from '../../base/checksum.ts';
import { isProblem, Problem } from '../../base/problem.ts';
import { FLAG_DELETED } from '../../mail/flags.ts';
import { UidSet } from '../../mail/uid-set.ts';
import { forgotten } from '../../store/idempotency/command-history.ts';
import type { CopyResult, Folder, MessageRow } from '../../store/mail-types.ts';
import { remoteLimits } from '../limits.ts';
import type { OutgoingMessage, RemoteFolder } from './remote/remote-folders.ts';
import type { SessionContext } from './session-context.ts';
import { existingFolder, orTryCreate } from './syntax/folder-name.ts';

/** Copies or moves messages of the selected folder to the named one, wherever that is. */
export async function fileMessages(
  session: SessionContext,
  how: 'copy' | 'move',
  uids: Uint32Array,
  name: string,
): Promise<CopyResult> {
  const place = await session.remote.placeOf(name);
  if (place !== undefined) return await fileRemotely(session, how, uids, { ...place, name });
  const selected = session.selectedFolder();
  const target = existingFolder(session, name, { needs: 'i', orElse: 'TRYCREATE' });
  if (uids.length === 0) return { uidValidity: target.uidValidity, sourceUids: [], targetUids: [] };
  const result = await orTryCreate(session.account[how](selected.folder, UidSet.of(uids), target, session.once));
  selected.recordOwnChange(target, result.targetUids);
  return result;
}

async function fileRemotely(
  session: SessionContext,
  how: 'copy' | 'move',
  uids: Uint32Array,
  target: RemoteFolder,
): Promise<CopyResult> {
  const { folder } = session.selectedFolder();
  const { batches, ...remaining } = await batchesOf(session, folder, uids);
  const result = { uidValidity: 0, sourceUids: [] as number[], targetUids: [] as number[] };
  // The other copy may keep only what is committed here.
  await session.account.settled();
  for (const [index, batch] of batches.entries()) {
    const rows = batch.flatMap((uid) => session.account.messages.row(folder.id, uid) ?? []);
    const sent = rows.map(({ uid }) => uid);
    const messages = rows.map((row) => outgoing(session, folder, row));
    const appended = await session.remote
      .append({ ...target, ...(index === 0 && { remaining }) }, messages, keyOf(session, sent))
      .catch((error: unknown) => {
        // A COPY that fails must have copied nothing (RFC 3501 6.4.7). A MOVE may stop halfway (RFC 6851 3.3).
        throw how === 'copy' && index > 0 ? forgotten() : error;
      });
    if (how === 'move') await removeMessages(session, sent);
    if (appended.uids.length !== sent.length || sent.length === 0) continue;
    result.uidValidity = appended.uidValidity;
    result.sourceUids.push(...sent);
    result.targetUids.push(...appended.uids);
  }
  return result;
}

/** Removes messages from the selected folder that another storage group has stored, so a failure is no refusal. */
export async function removeMessages(session: SessionContext, uids: readonly number[]): Promise<void> {
  const { folder } = session.selectedFolder();
  try {
    await session.account.changeFlags(folder, UidSet.of(uids), { operation: 'add', flags: FLAG_DELETED, keywords: [] });
    await session.account.expunge(folder, UidSet.of(uids));
  } catch (error) {
    throw isProblem(error) && error.code !== 'NotActive' ? forgotten() : error;
  }
}

/**
 * A replayed command may form other batches, because messages have gone meanwhile. The key names the batch's messages,
 * so that the other copy never confirms one that it has not stored.
 */
function keyOf({ once }: SessionContext, uids: readonly number[]) {
  return { ...once, id: sha256(once.id, Buffer.from(uids.join())).subarray(0, once.id.length) };
}

/** There is always one batch, so that the other copy checks the folder even if no message is left. */
async function batchesOf({ account, slice, limits }: SessionContext, folder: Folder, uids: Uint32Array) {
  let batch: number[] = [];
  let batchBytes = 0;
  const all = { batches: [batch], messages: 0, sizeBytes: 0 };
  for (const uid of uids) {
    if (slice.isOver()) await slice.step();
    const sizeBytes = account.messages.row(folder.id, uid)?.sizeBytes;
    if (sizeBytes === undefined) continue;
    const isFull = batch.length >= limits.appendMessages || batchBytes + sizeBytes > remoteLimits.batchBytes;
    if (isFull && batch.length > 0) {
      [batch, batchBytes] = [[], 0];
      all.batches.push(batch);
    }
    batch.push(uid);
    batchBytes += sizeBytes;
    all.messages += 1;
    all.sizeBytes += sizeBytes;
  }
  return all;
}

function outgoing({ account, store, slice }: SessionContext, folder: Folder, row: MessageRow): OutgoingMessage {
  const { flags, keywords, internalDateMs: dateMs, sizeBytes } = row;
  const read = async (offset: number, length: number): Promise<Buffer> => {
    if (slice.isOver()) await slice.step();
    if (account.messages.row(folder.id, row.uid) === undefined)
      throw new Problem('MessageNotFound', 'Cannot read the message: it was expunged.');
    return store.body(row.bodyId, offset, Math.min(sizeBytes, offset + length));
  };
  return { flags, keywords, dateMs, isBinary: false, bytes: { sizeBytes, read } };
}
