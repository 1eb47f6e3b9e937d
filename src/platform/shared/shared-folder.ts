/**
 * The folder in memory through which the access processes of a host share their state. The service creates it, and
 * tells each process its place in the environment. It is not in the data folder, where a slow disk would stop clients.
 */
import { randomBytes } from 'node:crypto';
import {
  existsSync,
  lstatSync,
  mkdtempSync,
  readdirSync,
  readlinkSync,
  rmSync,
  symlinkSync,
  truncateSync,
  writeFileSync,
} from 'node:fs';
import { join, resolve } from 'node:path';

export const MEMORY_FOLDER = '/dev/shm';
const PREFIX = 'holdfast-access-';
const VARIABLE = 'HOLDFAST_SIBLING';

export interface SiblingPlace {
  readonly folder: string;
  /** As hex. It is in no file. */
  readonly key: string;
  /** From 0. */
  readonly index: number;
  readonly count: number;
}

export const sharedFiles = {
  /** A link to the host's data folder. */
  owner: (folder: string) => join(folder, 'owner'),
  counts: (folder: string, index: number) => join(folder, `counts-${index}`),
  maps: (folder: string) => join(folder, 'maps.sqlite'),
};

export class SharedFolder {
  readonly #path: string;
  readonly #key = randomBytes(32).toString('hex');
  readonly #count: number;

  /** Only this user can open it. Throws the system's error. */
  constructor(dataFolder: string, count: number, parent = MEMORY_FOLDER) {
    const owner = resolve(dataFolder);
    removeLeftovers(parent, owner);
    this.#path = mkdtempSync(join(parent, PREFIX));
    this.#count = count;
    symlinkSync(owner, sharedFiles.owner(this.#path));
    for (let index = 0; index < count; index += 1) writeFileSync(sharedFiles.counts(this.#path, index), '');
  }

  /** systemd-logind empties /dev/shm of a user's files when she logs out. */
  get isIntact(): boolean {
    return existsSync(sharedFiles.counts(this.#path, this.#count - 1));
  }

  placeOf(index: number): SiblingPlace {
    return { folder: this.#path, key: this.#key, index, count: this.#count };
  }

  /** Releases the counts of a process that has exited. */
  clear(index: number): void {
    if (this.isIntact) truncateSync(sharedFiles.counts(this.#path, index));
  }

  remove(): void {
    rmSync(this.#path, { recursive: true, force: true });
  }
}

/** Removes what killed services have left: this host's, and those whose data folder is gone. */
function removeLeftovers(parent: string, dataFolder: string): void {
  for (const name of readdirSync(parent).filter((each) => each.startsWith(PREFIX))) {
    const folder = join(parent, name);
    const owner = ownerOf(folder);
    if (owner === undefined) continue;
    if (owner === dataFolder || !existsSync(owner)) rmSync(folder, { recursive: true, force: true });
  }
}

/** Undefined if the folder is another user's, or is just being created or removed. */
function ownerOf(folder: string): string | undefined {
  try {
    return lstatSync(folder).uid === process.getuid?.() ? readlinkSync(sharedFiles.owner(folder)) : undefined;
  } catch {
    return undefined;
  }
}

export function siblingEnvironment(place: SiblingPlace): Record<string, string> {
  return { [VARIABLE]: JSON.stringify(place) };
}

/** Undefined without siblings. The variable is removed, so that an alert command does not inherit the key. */
export function takeSiblingPlace(): SiblingPlace | undefined {
  const text = process.env[VARIABLE];
  delete process.env[VARIABLE];
  return text === undefined ? undefined : (JSON.parse(text) as SiblingPlace);
}
