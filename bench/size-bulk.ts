/**
 * Work on all bytes of a storage group. It may grow with them, and no faster. Each is put beside the plainest way to do
 * the like with the same files in the same run; both begin with the files on the disk, not in the system's memory.
 */
import { rmSync } from 'node:fs';
import { join } from 'node:path';
import { verify } from '../src/tools/eseutil/checks.ts';
import { Progress } from '../src/tools/eseutil/progress.ts';
import { bytesOf, dropFromMemory, filesOf } from './copy-files.ts';
import type { DemoCluster } from './demo-cluster.ts';
import { cloneCopy, storeFiles } from './size-group.ts';
import { timedMs } from './size-waits.ts';

export interface Pass {
  readonly what: string;
  readonly bytes: number;
  readonly seconds: number;
}

export interface Bulk extends Pass {
  /** What it is compared with. */
  readonly plain: Pass;
}

/** Resolves to the bytes of the database and the packs. */
function forgetStore(root: string): number {
  const paths = storeFiles(root).map((name) => join(root, name));
  dropFromMemory(paths);
  return bytesOf(paths);
}

/** While the cluster is halted. */
export function measureCopying(from: string, to: string): Pass {
  return { what: 'copying', bytes: forgetStore(from), seconds: cloneCopy(from, to) };
}

/** While the cluster is halted. It reads the log too. */
export async function measureVerification(root: string, plain: Pass): Promise<Bulk> {
  const bytes = forgetStore(root) + bytesOf(filesOf(join(root, 'log')));
  const tookMs = await timedMs(async () => {
    const findings = await verify(root, () => undefined, new Progress(() => undefined));
    if (findings.length > 0) throw new Error(`the copy is damaged: ${JSON.stringify(findings[0])}`);
  });
  return { what: 'verification, eseutil /k', bytes, seconds: tookMs / 1_000, plain };
}

/** The passive copy's folder is deleted first: a seed sends no block that is there. */
export async function measureSeed(cluster: DemoCluster, plain: Pass): Promise<Bulk> {
  const { identity, activeHost, copies } = await cluster.settled();
  const passive = copies.find((host) => host !== activeHost) ?? '';
  await cluster.rowsOf('Suspend-StorageGroupCopy', { Identity: identity });
  await cluster.killHost(passive);
  rmSync(cluster.copyFolder(passive), { recursive: true });
  await cluster.startHost(passive);
  const bytes = forgetStore(cluster.copyFolder(activeHost));
  const order = { Identity: identity, DeleteExistingFiles: true };
  const tookMs = await timedMs(() => cluster.rowsOf('Update-StorageGroupCopy', order));
  return { what: 'seed', bytes, seconds: tookMs / 1_000, plain };
}
