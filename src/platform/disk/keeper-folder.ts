/** The folder in which a witness keeps logs: the `KeeperStorage` port on the file system. */
import { rm } from 'node:fs/promises';
import type { LogDevice } from '../../log/disk.ts';
import type { KeeperStorage } from '../../replication/witness/kept-log.ts';
import { FileSystemDisk, pathInside } from './disk.ts';
import { diskProblem } from './disk-problem.ts';
import { freeBytesIn } from './folders.ts';
import { ThreadLogDevice } from './log-device.ts';

export class KeeperFolder implements KeeperStorage {
  readonly disk: FileSystemDisk;
  readonly #root: string;

  /** `root`: an existing folder, absolute. */
  constructor(root: string) {
    this.#root = root;
    this.disk = new FileSystemDisk(root);
  }

  openDevice(): LogDevice {
    return new ThreadLogDevice(this.#root);
  }

  async removeFolder(folder: string): Promise<void> {
    await rm(pathInside(this.#root, folder), { recursive: true, force: true }).catch((error: unknown) => {
      throw diskProblem(error, `remove ${folder} in ${this.#root}`);
    });
  }

  freeBytes(): Promise<number> {
    return freeBytesIn(this.#root).catch((error: unknown) => {
      throw diskProblem(error, `check the free space in ${this.#root}`);
    });
  }
}
