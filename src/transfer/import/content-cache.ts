/**
 * Caches the length, checksum and date of the messages that this host has read from other servers, by their location
 * there, so that a second import need not fetch them. Without the file, everything is fetched again.
 */
import { existsSync, mkdirSync, readFileSync } from 'node:fs';
import { dirname } from 'node:path';
import * as v from 'valibot';
import { replaceFile } from '../../platform/disk/synced-files.ts';

const known = v.strictObject({ sizeBytes: v.number(), crc32: v.number(), internalDateMs: v.number() });
const schema = v.strictObject({ format: v.literal(1), messages: v.record(v.string(), known) });

export type KnownContent = v.InferOutput<typeof known>;

export class ReadBefore {
  readonly #path: string;
  readonly #messages: Map<string, KnownContent>;

  constructor(path: string) {
    this.#path = path;
    this.#messages = new Map(Object.entries(readNotes(path, schema)?.messages ?? {}));
  }

  /** A UID never means another message while the folder has the same UIDVALIDITY (RFC 3501 2.3.1.1). */
  get(place: string): KnownContent | undefined {
    return this.#messages.get(place);
  }

  note(place: string, { sizeBytes, crc32, internalDateMs }: KnownContent): void {
    this.#messages.set(place, { sizeBytes, crc32, internalDateMs });
  }

  save(): void {
    mkdirSync(dirname(this.#path), { recursive: true, mode: 0o700 });
    replaceFile(this.#path, JSON.stringify({ format: 1, messages: Object.fromEntries(this.#messages) }));
  }
}

/** Undefined if the file is missing or damaged. */
export function readNotes<T>(path: string, form: v.GenericSchema<unknown, T>): T | undefined {
  if (!existsSync(path)) return undefined;
  try {
    const result = v.safeParse(form, JSON.parse(readFileSync(path, 'utf8')));
    return result.success ? result.output : undefined;
  } catch (error) {
    if (!(error instanceof SyntaxError)) throw error;
    return undefined;
  }
}
