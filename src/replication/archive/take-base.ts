/**
 * Takes a base: a snapshot as for a seed, sent in chunks. Packs only grow, so the archive has most of their chunks from
 * the base before, or from an attempt that was interrupted. Every body is verified as it is sent, so that a damaged one
 * cannot take the place of the good one in an expiring base.
 */

import { ByteProgress } from '../../base/byte-progress.ts';
import { discard } from '../../base/discard.ts';
import { rethrowUnlessHarmless } from '../backup/harmless-damage.ts';
import { PackCheck } from '../backup/pack-check.ts';
import { overlapped } from '../overlapped.ts';
import type { SeedFile, SeedSnapshot } from '../seeding/seed-manifest.ts';
import { fileStartOf, type Sending, whileActive, withLog } from './archived-copy.ts';
import { type BaseFile, putManifest } from './base-manifest.ts';
import type { LogSender } from './log-sender.ts';
import { type Base, chunkName, listChunks, newBase, putAbout } from './stream.ts';

export interface BaseRequest {
  readonly epoch: number;
  /**
   * Given if some chunk in the archive is damaged. Then all chunks are sent, except those in this set, which earlier
   * attempts have sent again. It gets the name of each chunk that is stored.
   */
  readonly resent: Set<string> | undefined;
  readonly sender: Pick<LogSender, 'sendAgain'>;
  /** Throws when this copy is to stop. */
  readonly checkWanted: () => void;
  readonly onProgress: (line: string) => void;
}

/** Problem('BackupSourceDamaged' | 'LogTruncated' | 'DiskFull' | …), or of the store */
export async function takeBase(sending: Sending, order: BaseRequest): Promise<Base> {
  const { stream, files, clock, storageGroup, signature, limits } = sending;
  await putAbout(sending.root, { storageGroup, signature, startedMs: clock.wallMs() });
  const present = new Set(order.resent);
  if (order.resent === undefined) for await (const { name } of listChunks(stream)) present.add(name);
  const waiting = { epoch: order.epoch, onWait: order.onProgress };
  const put = async (name: string, chunk: Buffer): Promise<void> => {
    await whileActive(sending, waiting, () => stream.put(name, chunk));
    order.resent?.add(name);
  };
  order.checkWanted();
  const releaseLog = files.backups.hold(files.committedLsn - 1);
  const takenMs = Math.floor(clock.wallMs());
  const servedMs = sending.servedMs();
  let snapshot: SeedSnapshot | undefined;
  try {
    snapshot = await files.takeSnapshot();
    const { lsn } = snapshot.manifest;
    const { generation, logFromLsn } = await withLog(sending, (log) => fileStartOf(log, lsn));
    await order.sender.sendAgain(logFromLsn, Math.max(lsn, sending.role()?.committedLsn ?? 0));
    releaseLog();
    const sizeBytes = snapshot.manifest.files.reduce((sum, file) => sum + file.sizeBytes, 0);
    const progress = new ByteProgress(clock, sizeBytes, order.onProgress);
    const sent: BaseFile[] = [];
    for (const file of snapshot.manifest.files)
      sent.push(await sendFile(sending, file, { ...order, snapshot, present, progress, put }));
    const base = newBase(stream, { lsn, takenMs, logFromLsn, sizeBytes, ...(servedMs !== null && { servedMs }) });
    order.checkWanted();
    const manifest = { generation, chunkBytes: limits.chunkBytes, files: sent };
    await whileActive(sending, waiting, () => putManifest(stream, base, manifest));
    return base;
  } finally {
    releaseLog();
    await snapshot?.release();
  }
}

interface Upload extends Pick<BaseRequest, 'checkWanted'> {
  readonly snapshot: SeedSnapshot;
  readonly check?: PackCheck | undefined;
  /** The names of the chunks that the archive already has. */
  readonly present: Set<string>;
  readonly put: (name: string, chunk: Buffer) => Promise<void>;
  readonly progress: Pick<ByteProgress, 'add'>;
}

async function sendFile(sending: Sending, file: SeedFile, upload: Upload): Promise<BaseFile> {
  const { files, pieceBytes, yieldTurn } = sending;
  try {
    return await sendChunks(sending, file, { ...upload, check: PackCheck.of(file.name, pieceBytes) });
  } catch (error) {
    const read = (position: number, length: number) => upload.snapshot.read(file.name, position, length);
    const connection = () => {
      upload.checkWanted();
      return files.openStore.database.connection;
    };
    const mayHaveGrown = (asked: number): boolean =>
      files.openStore.packs.list().some(({ pack, length }) => pack === asked && length > file.sizeBytes);
    await rethrowUnlessHarmless(error, { ...file, read, mayHaveGrown }, { connection, yieldTurn });
    // Send the file again from its start, because the part that was already read may have been repaired since.
    return await sendChunks(sending, file, { ...upload, progress: { add: () => undefined } });
  }
}

async function sendChunks(sending: Sending, file: SeedFile, upload: Upload): Promise<BaseFile> {
  const { stream, limits } = sending;
  const send = async (chunk: Buffer): Promise<string> => {
    const hash = await stream.hiddenName('chunk', chunk);
    const name = chunkName(hash);
    if (!upload.present.has(name)) {
      upload.present.add(name);
      await upload.put(name, chunk).catch((error: unknown) => {
        upload.present.delete(name);
        throw error;
      });
    }
    upload.progress.add(chunk.length);
    discard(chunk);
    return hash;
  };
  const hashes = await Array.fromAsync(overlapped(readChunks(sending, file, upload), limits.objectsAtOnce, send));
  return { ...file, hashes: Buffer.from(hashes.join(''), 'hex') };
}

async function* readChunks(sending: Sending, { name, sizeBytes }: SeedFile, upload: Upload): AsyncGenerator<Buffer> {
  const { chunkBytes } = sending.limits;
  const { check } = upload;
  for (let position = 0; position < sizeBytes; position += chunkBytes) {
    upload.checkWanted();
    const chunk = await upload.snapshot.read(name, position, Math.min(chunkBytes, sizeBytes - position));
    check?.add(chunk);
    yield chunk;
  }
  check?.finish();
}
