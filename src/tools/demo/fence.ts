/**
 * Where the demo's hosts share storage, each may switch another one off before it opens the files. The command names
 * this program and this folder, so it is set at every start.
 */
import { fileURLToPath } from 'node:url';
import type { AdminClient } from '../shell/admin-client.ts';
import { firstGroup } from './first-group.ts';

const PROGRAM = fileURLToPath(new URL('../../main.ts', import.meta.url));

export async function setFence(client: AdminClient, folder: string): Promise<void> {
  const { Identity, SharedStoragePath: path = null } = await firstGroup(client);
  if (path === null) return;
  const words = [process.execPath, PROGRAM, 'demo', 'kill-host', '--data', folder].map(quotedForShell);
  const FenceCommand = `${words.join(' ')} "$HOLDFAST_FENCE_HOST"`;
  await client.run({ command: 'Set-StorageGroup', parameters: { Identity, FenceCommand, Force: true } });
}

function quotedForShell(word: string): string {
  return `'${word.replaceAll("'", "'\\''")}'`;
}
