/** One tracking log in its folder on this host: the host's own, or a copy. `log.json` there holds its state. */
import { mkdir, open, readFile, rm, stat } from 'node:fs/promises';
import { join } from 'node:path';
import { type LogState, logStateSchema } from '../../admin/mailflow/tracking-methods.ts';
import { ignoreProblem, isMissing } from '../../base/problem.ts';
import { decodeBody } from '../../base/wire/method.ts';
import { replaceFileOnPool, writeSyncedOnPool } from '../../platform/disk/synced-files.ts';
import { type TrackingFile, trackingFiles } from './tracking-files.ts';

const STATE_FILE = 'log.json';

/** Undefined if the file is missing or damaged. */
export async function readLogState(folder: string): Promise<LogState | undefined> {
  const bytes = await readFile(join(folder, STATE_FILE)).catch(ignoreMissing);
  return bytes && (await Promise.try(() => decodeBody(logStateSchema, bytes)).catch(ignoreProblem));
}

export class HeldLog {
  readonly folder: string;
  state: LogState;
  #saved = '';
  /** The sizes of files that have stopped growing. */
  readonly #sizes = new Map<string, number>();

  constructor(folder: string, state: LogState) {
    this.folder = folder;
    this.state = state;
  }

  change(fields: Partial<LogState>): void {
    this.state = { ...this.state, ...fields };
  }

  /** Writes the state if it has changed. */
  async save(): Promise<void> {
    const text = JSON.stringify(this.state);
    if (text === this.#saved) return;
    await mkdir(this.folder, { recursive: true, mode: 0o700 });
    await replaceFileOnPool(join(this.folder, STATE_FILE), text);
    this.#saved = text;
  }

  /** Newest first. The size of a file that ends before `settledMs` is remembered until `forgetSizes`. */
  async files(settledMs: number): Promise<readonly (TrackingFile & { readonly sizeBytes: number })[]> {
    const files = [];
    for (const file of await trackingFiles(this.folder)) {
      const sizeBytes = this.#sizes.get(file.name) ?? (await this.#sizeOf(file.name));
      if (file.lastMs < settledMs) this.#sizes.set(file.name, sizeBytes);
      files.push({ ...file, sizeBytes });
    }
    return files;
  }

  forgetSizes(): void {
    this.#sizes.clear();
  }

  /** Undefined if the file has been pruned. */
  async read(name: string, offset: number, length: number): Promise<Buffer | undefined> {
    await using file = await open(join(this.folder, name)).catch(ignoreMissing);
    const read = await file?.read(Buffer.allocUnsafe(length), 0, length, offset);
    return read?.buffer.subarray(0, read.bytesRead);
  }

  /** Does nothing unless the file ends at `offset`, because two hosts may send the same bytes. */
  async append(name: string, offset: number, bytes: Buffer): Promise<void> {
    this.#sizes.delete(name);
    if ((await this.#sizeOf(name)) === offset) await writeSyncedOnPool(join(this.folder, name), bytes, 'a');
  }

  /** The state is saved first, so that it never claims events that are gone. */
  async empty(): Promise<void> {
    this.change({ fromMs: 0, untilMs: 0 });
    await this.save();
    for (const { name } of await trackingFiles(this.folder)) await rm(join(this.folder, name), { force: true });
    this.forgetSizes();
  }

  async #sizeOf(name: string): Promise<number> {
    return (await stat(join(this.folder, name)).catch(ignoreMissing))?.size ?? 0;
  }
}

function ignoreMissing(error: unknown): undefined {
  if (!isMissing(error)) throw error;
  return undefined;
}
