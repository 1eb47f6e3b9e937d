/**
 * Fetches a damaged body or log file from another copy and writes it back in place, while this copy keeps serving. Both
 * ends can access the files concurrently with serving, because a committed body never changes while its row exists. A
 * body is transferred as its logical bytes, since the copies may store it in different forms
 * (store/maintenance/repaired-entry.ts). It is checked against the length and checksum in this copy's own row before
 * the first byte is written.
 *
 * The read that found the damage has already failed (IMAP: CORRUPTION), because a session must not wait for another
 * machine. The client's next attempt finds the body intact.
 */

import { type FileHandle, open } from 'node:fs/promises';
import { join } from 'node:path';
import { isDeepStrictEqual } from 'node:util';
import { runInTurns } from '../../../base/async/turns.ts';
import { ByteReader, ByteWriter } from '../../../base/bytes.ts';
import type { Clock } from '../../../base/clock.ts';
import { errorCode, isProblem, Problem } from '../../../base/problem.ts';
import type { Channel, Network } from '../../../base/wire/network.ts';
import { Rpc } from '../../../base/wire/rpc.ts';
import { copyEndpoint, encodeHello, REPAIR_SERVICE } from '../../../copy-api/copy-protocol.ts';
import { readFile } from '../../../log/disk.ts';
import { inspect } from '../../../log/inspection.ts';
import { closedName } from '../../../log/log-file.ts';
import { databaseIn } from '../../../platform/disk/database/database-location.ts';
import { FileSystemDisk } from '../../../platform/disk/disk.ts';
import { diskProblem } from '../../../platform/disk/disk-problem.ts';
import { yieldTurn } from '../../../platform/process/machine.ts';
import { decodeEntry } from '../../../store/bodies/frame-reader.ts';
import { type BodyPlace, entryBytes, PLACE_COLUMNS, placeOf } from '../../../store/bodies/pack-entry.ts';
import { openReader } from '../../../store/database/database.ts';
import type { CopyDigest } from '../../../store/maintenance/copy-digest.ts';
import { packName } from '../../../store/maintenance/pack-name.ts';
import { maintenanceLimits } from './maintenance-limits.ts';

const BODY = 'body';
const LOG_FILE = 'log-file';
const DIGEST = 'digest';

/** The location of a body as of the last commit. Undefined if nothing refers to it. */
export function bodyPlace(root: string, bodyId: number): BodyPlace | undefined {
  const connection = openReader(databaseIn(root));
  try {
    const row = connection.prepare(`SELECT ${PLACE_COLUMNS} FROM body WHERE id = ?`).get(bodyId);
    return row && placeOf(Object.values(row));
  } finally {
    connection.close();
  }
}

/** The logical bytes, or undefined when they are damaged or unreadable here. Problem('TooManyFiles' | ...) */
export async function readBody(root: string, place: BodyPlace): Promise<Buffer | undefined> {
  try {
    return await readEntry(root, place);
  } catch (error) {
    if (['EIO', 'ENOENT'].includes(errorCode(error) ?? '')) return undefined;
    throw diskProblem(error, `read ${packName(place.pack)}`);
  }
}

async function readEntry(root: string, place: BodyPlace): Promise<Buffer | undefined> {
  const file = await open(join(root, packName(place.pack)), 'r');
  try {
    const entry = Buffer.alloc(entryBytes(place));
    const { bytesRead } = await file.read(entry, 0, entry.length, place.position);
    return await runInTurns(decodeEntry(place, entry.subarray(0, bytesRead)), yieldTurn);
  } finally {
    await file.close();
  }
}

/**
 * `entry` must have the length of `place`, and is durable when this resolves. The pack is opened before the place is
 * looked up again: a seed may replace both at any moment, and the bytes then go into the deleted file, not the new one.
 */
export async function writeEntry(root: string, place: BodyPlace, entry: Buffer): Promise<void> {
  const file: FileHandle = await open(join(root, packName(place.pack)), 'r+');
  try {
    if (!isDeepStrictEqual(bodyPlace(root, place.bodyId), place)) return;
    for (let written = 0; written < entry.length;) {
      written += (await file.write(entry, written, entry.length - written, place.position + written)).bytesWritten;
    }
    await file.datasync();
  } finally {
    await file.close();
  }
}

/** The unverified bytes of a closed log file. Undefined if it is missing or unreadable. */
export async function readLogFile(root: string, generation: number): Promise<Buffer | undefined> {
  const disk = new FileSystemDisk(root);
  const name = `log/${closedName(generation)}`;
  try {
    return await readFile(disk, name);
  } catch (error) {
    if (isProblem(error, 'FileMissing') || isProblem(error, 'DiskFailed')) return undefined;
    throw error;
  }
}

export function serveRepair(channel: Channel, clock: Clock, root: string, digest: () => Promise<CopyDigest>): void {
  new Rpc(channel, {
    clock,
    handlers: {
      [BODY]: async (body) => {
        const bodyId = new ByteReader(body).u64();
        const place = bodyPlace(root, bodyId);
        const bytes = place === undefined ? undefined : await readBody(root, place);
        if (bytes !== undefined) return bytes;
        throw new Problem(
          'BodyDamaged',
          `Cannot provide message body ${bodyId}: it is damaged or missing in this copy too`,
        );
      },
      [LOG_FILE]: async (body) => {
        const generation = new ByteReader(body).u32();
        const bytes = await readLogFile(root, generation);
        if (bytes !== undefined && inspect(bytes, closedName(generation)).healthy) return bytes;
        throw new Problem(
          'LogFileMissing',
          `Cannot provide ${closedName(generation)}: it is damaged or missing in this copy too`,
        );
      },
      [DIGEST]: async () => Buffer.from(JSON.stringify(await digest())),
    },
  });
}

/** The requesting side. It opens a channel for each request, since requests are rare. */
export class RepairClient {
  readonly #options: { readonly network: Network; readonly clock: Clock; readonly storageGroup: string };

  constructor(options: { network: Network; clock: Clock; storageGroup: string }) {
    this.#options = options;
  }

  /** Unchecked bytes. Problem('Unreachable' | 'BodyDamaged' | ...) */
  body(host: string, bodyId: number): Promise<Buffer> {
    return this.#ask(host, BODY, new ByteWriter(8).u64(bodyId).finish(), maintenanceLimits.askTimeoutMs);
  }

  /** Unchecked bytes. Problem('Unreachable' | 'LogFileMissing' | ...) */
  logFile(host: string, generation: number): Promise<Buffer> {
    return this.#ask(host, LOG_FILE, new ByteWriter(4).u32(generation).finish(), maintenanceLimits.askTimeoutMs);
  }

  async digest(host: string): Promise<CopyDigest> {
    const response = await this.#ask(host, DIGEST, Buffer.alloc(0), maintenanceLimits.digestTimeoutMs);
    return JSON.parse(response.toString('utf8')) as CopyDigest;
  }

  async #ask(host: string, method: string, body: Buffer, timeoutMs: number): Promise<Buffer> {
    const { network, clock, storageGroup } = this.#options;
    const channel = await network.connect(copyEndpoint(host, storageGroup), maintenanceLimits.connectTimeoutMs);
    const rpc = new Rpc(channel, { clock });
    channel.send(encodeHello({ service: REPAIR_SERVICE, storageGroup }));
    try {
      return await rpc.ask(method, body, timeoutMs);
    } finally {
      channel.close('done');
    }
  }
}
