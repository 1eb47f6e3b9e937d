/**
 * Finds out whether the unit that runs this service will start at the next boot. It reads systemd's links, because
 * `systemctl is-enabled` would cost a process for each health report, and needs D-Bus unless root runs it.
 */
import { readdir, readFile, readlink } from 'node:fs/promises';
import { join } from 'node:path';

export const UNIT_NAME = 'holdfast';
const UNIT_FILE = `${UNIT_NAME}.service`;
/** Links in /run do not survive a reboot. */
const PERSISTENT_FOLDERS = ['etc/systemd/system', 'usr/lib/systemd/system', 'lib/systemd/system'] as const;

/** Undefined if the unit is enabled, or does not run this process: in a demo, a container or a unit of another name. */
export async function unitObstacle(root = '/'): Promise<'disabled' | 'masked' | undefined> {
  const groups = await readFile(join(root, 'proc/self/cgroup'), 'utf8').catch(() => '');
  if (!groups.split('\n').some((line) => line.endsWith(`/${UNIT_FILE}`) && !line.includes('/user.slice/'))) return;
  const folders = PERSISTENT_FOLDERS.map((folder) => join(root, folder));
  const target = await readlink(join(root, PERSISTENT_FOLDERS[0], UNIT_FILE)).catch(() => undefined);
  if (target === '/dev/null') return 'masked';
  return (await Promise.all(folders.map(isWantedIn))).includes(true) ? undefined : 'disabled';
}

async function isWantedIn(folder: string): Promise<boolean> {
  const lists = (await namesIn(folder)).filter((name) => /\.(wants|requires|upholds)$/.test(name));
  return (await Promise.all(lists.map((name) => namesIn(join(folder, name))))).flat().includes(UNIT_FILE);
}

function namesIn(folder: string): Promise<readonly string[]> {
  return readdir(folder).catch(() => []);
}
