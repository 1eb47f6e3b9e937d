/** Finds and configures the demo's own storage group. Users may have added others, or removed the original one. */
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import type { Row } from '../../admin/command.ts';
import { present } from '../../base/assert.ts';
import { shellWord } from '../../base/text/shell-word.ts';
import { placeOf } from '../../cluster/copy-name.ts';
import { clusterFiles } from '../../platform/config/cluster-files.ts';
import type { AdminClient } from '../shell/admin-client.ts';
import { STORAGE_GROUP } from './specification.ts';

export async function firstGroup(client: AdminClient): Promise<Row> {
  const { rows } = await client.run({ command: 'Get-StorageGroup', parameters: {} });
  return present(rows.find((row) => row['Name'] === STORAGE_GROUP) ?? rows[0], 'A cluster has a storage group');
}

const PROGRAM = fileURLToPath(new URL('../../main.ts', import.meta.url));

/** With shared storage, a host fences another before opening the files. Set at each start, as paths may change. */
export async function setFence(client: AdminClient, folder: string): Promise<void> {
  const { Identity, SharedStoragePath: path = null } = await firstGroup(client);
  if (path === null) return;
  const words = [process.execPath, PROGRAM, 'demo', 'kill-host', '--data', folder].map(shellWord);
  const FenceCommand = `${words.join(' ')} "$HOLDFAST_FENCE_HOST"`;
  await client.run({ command: 'Set-StorageGroup', parameters: { Identity, FenceCommand, Force: true } });
}

/** Creates a second copy on the same host, in a folder that represents another disk, unless one exists. */
export async function makeLocalCopy(client: AdminClient, folder: string): Promise<void> {
  const { Identity, Name: name, Copies: copies } = await firstGroup(client);
  if (Array.isArray(copies) && copies.some((copy) => placeOf(String(copy)) !== undefined)) return;
  const place = join(clusterFiles.secondDisk(folder), String(name));
  const parameters = { Identity, CopyLogFolderPath: place };
  await client.run({ command: 'Enable-StorageGroupCopy', parameters });
}
