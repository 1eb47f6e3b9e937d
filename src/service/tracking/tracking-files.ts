/**
 * The tracking log of a host: files of JSON lines in one folder, an event a line. Each process writes files of its
 * own, so nothing is locked, and an administrator can use grep. A file is named by the time of its first event and by
 * its writer, and has the events of one day (UTC) at most.
 */

import { readdir, rm, stat } from 'node:fs/promises';
import { basename, join } from 'node:path';
import { type LoggedEvent, TRACKING_FILE_NAME } from '../../admin/mailflow/tracking-methods.ts';
import type { AgeLedger } from '../../base/age-ledger.ts';
import { isMissing } from '../../base/problem.ts';
import { DAY_MS, HOUR_MS, KIB, MIB } from '../../base/units.ts';
import type { TrackingEvent } from '../../mail/transit/tracking.ts';

export const trackingLimits = {
  /** A file is the unit of searching and of deletion. */
  fileBytes: 8 * MIB,
  /** Events are batched for this long. A process that is killed loses its batch. */
  flushMs: 100,
  /** When this much is waiting for the disk, further events are dropped and counted. */
  waitingBytes: 4 * MIB,
  /** An event with more recipients is split into several. */
  recipientsOfEvent: 100,
  /** The maximum size of one host's response to a search. */
  answerBytes: 16 * MIB,
  pruneIntervalMs: 60_000,
  /** How often a host sends its new events and logins to its partner. */
  copyIntervalMs: 2_000,
  /** How often it checks whether other hosts need the copies that it holds, and how often it asks them again. */
  spreadIntervalMs: 4_000,
  compareMs: HOUR_MS,
  /** A catch-up sends this much in one request, and in one round. */
  chunkBytes: 256 * KIB,
  roundBytes: 16 * MIB,
  /** A writer has written its events, or has seen a changed setting, within this time. */
  writerLagMs: 1_000,
  /** A power loss takes what was written within this time. */
  unsyncedMs: 35_000,
};

export interface TrackingFile {
  readonly name: string;
  /** The file's events lie between `firstMs` and `lastMs`. */
  readonly firstMs: number;
  readonly lastMs: number;
}

export function fileName(firstMs: number, writer: string): string {
  return `${new Date(firstMs).toISOString().replaceAll(':', '')}-${writer}.jsonl`;
}

export function endOfDay(timeMs: number): number {
  return (Math.floor(timeMs / DAY_MS) + 1) * DAY_MS;
}

/** The search relies on this order: the time first, the id second, the recipients last. */
export function printEvent(event: TrackingEvent, atMs: number): string {
  const { id, kind, sender, detail, folder, subject, messageId, client, login, sizeBytes, verdict, recipients } = event;
  // A literal gives all events the same object shape. Copying them with a spread cost more than serialising them.
  const line = {
    atMs,
    id,
    kind,
    sender,
    detail,
    folder,
    subject,
    messageId,
    client,
    login,
    sizeBytes,
    verdict,
    recipients,
  };
  return `${JSON.stringify(line satisfies Record<keyof LoggedEvent, unknown>)}\n`;
}

export function namesIn(folder: string): Promise<string[]> {
  return readdir(folder).catch((error: unknown) => (isMissing(error) ? [] : Promise.reject(error)));
}

/** Newest first. */
export async function trackingFiles(folder: string): Promise<readonly TrackingFile[]> {
  const names = await namesIn(folder);
  const successors = new Map<string, number>();
  return names
    .sort()
    .reverse()
    .flatMap((name) => {
      const [, day, hours, minutes, seconds, writer] = TRACKING_FILE_NAME.exec(name) ?? [];
      if (writer === undefined) return [];
      const firstMs = Date.parse(`${day}T${hours}:${minutes}:${seconds}Z`);
      const lastMs = Math.min(endOfDay(firstMs), successors.get(writer) ?? Number.POSITIVE_INFINITY);
      successors.set(writer, firstMs);
      return [{ name, firstMs, lastMs }];
    });
}

/** A file's age restarts when it grows. `copy` is the folder of another host's log. */
export function ageKey(copy: string | undefined, name: string, sizeBytes: number): string {
  return `${copy === undefined ? '' : `${basename(copy)}/`}${name} ${sizeBytes}`;
}

/**
 * Deletes files that have not grown for `maxAgeMs`, and the oldest ones beyond `maxBytes`, which the host's own log
 * shares with the `copies`. Dates only break ties. Returns the deleted files.
 */
export async function pruneTracking(
  own: string,
  ages: AgeLedger,
  { maxAgeMs, maxBytes }: { readonly maxAgeMs: number; readonly maxBytes: number },
  copies: readonly string[] = [],
) {
  const files: { folder: string; name: string; key: string; size: number; lastMs: number }[] = [];
  for (const folder of [own, ...copies])
    for (const { name, lastMs } of await trackingFiles(folder)) {
      const { size } = await stat(join(folder, name));
      files.push({ folder, name, key: ageKey(folder === own ? undefined : folder, name, size), size, lastMs });
    }
  await ages.update(files.map(({ key }) => key));
  const newestFirst = files.toSorted((one, other) => other.lastMs - one.lastMs);
  const aged = newestFirst.map((file) => ({ ...file, ageMs: ages.ageMs(file.key) }));
  let keptBytes = 0;
  const removed = aged
    .toSorted((one, other) => one.ageMs - other.ageMs)
    .filter(({ size, ageMs }) => {
      keptBytes += size;
      return ageMs > maxAgeMs || keptBytes > maxBytes;
    });
  for (const { folder, name } of removed) await rm(join(folder, name), { force: true });
  return removed;
}
