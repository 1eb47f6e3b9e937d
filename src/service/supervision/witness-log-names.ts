/**
 * Remembers which storage group each of a keeper's logs belongs to. Normally the register says that. But after a forced
 * quorum the only register left may be that of a node that was off when the logs began.
 */
import { readFile } from 'node:fs/promises';
import * as v from 'valibot';
import { type LogNames, logNamesSchema } from '../../admin/cluster/forced-quorum-methods.ts';
import { decodeCheckedJson, encodeCheckedJson } from '../../base/checked-json.ts';
import type { Logger } from '../../base/logger.ts';
import { messageOf } from '../../base/problem.ts';
import type { RegisterDocument } from '../../cluster/register/register-document.ts';
import { hostFiles } from '../../platform/config/cluster-files.ts';
import { replaceFileOnPool } from '../../platform/disk/synced-files.ts';

export class WitnessLogNames {
  readonly #host: string;
  readonly #path: string;
  readonly #logger: Logger;
  /** Undefined until the register has been read. */
  #names: LogNames | undefined;
  #written = Promise.resolve();

  constructor(host: string, dataFolder: string, logger: Logger) {
    this.#host = host;
    this.#path = hostFiles.witnessLogNames(dataFolder);
    this.#logger = logger;
  }

  /** Call it while the keeper's process runs. Resolves when the names are stored, and never rejects. */
  seen({ storageGroups }: RegisterDocument): Promise<void> {
    const names = Object.entries(storageGroups).flatMap(([storageGroup, { witnessLog: log }]) =>
      log?.keeper === this.#host ? [{ storageGroup, id: log.id }] : [],
    );
    if (JSON.stringify(names) !== JSON.stringify(this.#names))
      this.#written = this.#written.then(() => this.#write(names));
    this.#names = names;
    return this.#written;
  }

  /** Empty if the file is missing or damaged. */
  async read(): Promise<LogNames> {
    if (this.#names !== undefined) return this.#names;
    const stored = await readFile(this.#path).then(decodeCheckedJson, () => undefined);
    const names = v.safeParse(logNamesSchema, stored?.['names']);
    return names.success ? names.output : [];
  }

  async #write(names: LogNames): Promise<void> {
    try {
      await replaceFileOnPool(this.#path, encodeCheckedJson({ format: 1, names }));
    } catch (error) {
      this.#logger.warn({ reason: messageOf(error) }, 'the names of the witness logs were not stored');
    }
  }
}
