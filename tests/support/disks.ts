/** The two disks of the demo with one machine (LCR), taken away and replaced. */
import { mkdirSync, readdirSync, readFileSync, renameSync, rmSync, statSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import type { Demo } from './demo.ts';

export const FIRST = 'mbx01-node1';
export const SECOND = `${FIRST}:local`;

/** The process that has `folder`, by its command line. */
function processWith(folder: string): number | undefined {
  const isIt = (id: string): boolean => {
    try {
      return readFileSync(`/proc/${id}/cmdline`, 'utf8').includes(`"folder":${JSON.stringify(folder)}`);
    } catch {
      return false; // it has ended
    }
  };
  return readdirSync('/proc')
    .filter((name) => /^\d+$/.test(name) && isIt(name))
    .map(Number)[0];
}

export class Disks {
  readonly #demo: Demo;
  #lost = 0;

  constructor(demo: Demo) {
    this.#demo = demo;
  }

  folderOf(copy: string): string {
    const name = 'First Storage Group';
    const { folder } = this.#demo;
    return copy === FIRST ? join(folder, FIRST, 'copies', name) : join(folder, 'second-disk', name);
  }

  /** With everything on it; the process that had it open does not live on. `isDead`: nothing can be made there. */
  takeAway(copy: string, isDead = false): void {
    const folder = this.folderOf(copy);
    const process_ = processWith(folder);
    renameSync(folder, join(this.#demo.folder, `lost-disk-${++this.#lost}`));
    if (isDead) writeFileSync(folder, '');
    if (process_ !== undefined) process.kill(process_, 'SIGKILL');
  }

  replace(copy: string): void {
    const folder = this.folderOf(copy);
    if (statSync(folder, { throwIfNoEntry: false })?.isFile() === true) rmSync(folder);
    mkdirSync(folder, { recursive: true });
  }
}

export async function activeCopy(demo: Demo): Promise<unknown> {
  const [group] = await demo.cmdlet('Get-StorageGroup');
  return group?.['ActiveCopy'];
}
