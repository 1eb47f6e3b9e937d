/** The demo's second copy on one host: in a folder that stands for another disk. */
import { join } from 'node:path';
import { placeOf } from '../../cluster/copy-name.ts';
import { clusterFiles } from '../../platform/config/cluster-files.ts';
import type { AdminClient } from '../shell/admin-client.ts';
import { firstGroup } from './first-group.ts';

/** One that is there stays. */
export async function makeLocalCopy(client: AdminClient, folder: string): Promise<void> {
  const { Identity, Name: name, Copies: copies } = await firstGroup(client);
  if (Array.isArray(copies) && copies.some((copy) => placeOf(String(copy)) !== undefined)) return;
  const place = join(clusterFiles.secondDisk(folder), String(name));
  const parameters = { Identity, CopyLogFolderPath: place };
  await client.run({ command: 'Enable-StorageGroupCopy', parameters });
}
