/**
 * Administrators stand in the register, which the process of the HTTP interface does not read. The host's service notes
 * them in a small file whenever it looks at the register, as it does for the hubs' settings. So they can log in also
 * while too few votes answer, and after a restart.
 */
import { existsSync, readFileSync } from 'node:fs';
import type { RegisterDocument } from '../../cluster/register/register-document.ts';
import { replaceFile } from '../../host/disk/synced-files.ts';
import type { Administrators } from '../../web/server/sessions.ts';

export function noteAdministrators(path: string, { administrators = {} }: RegisterDocument): void {
  const text = `${JSON.stringify(administrators)}\n`;
  if (text !== readText(path)) replaceFile(path, text);
}

function readText(path: string): string {
  return existsSync(path) ? readFileSync(path, 'utf8') : '{}\n';
}

/** The file is ours, whole or not there. It is small, and read with each request of somebody who came by name. */
export function notedAdministrators(path: string): Administrators {
  return JSON.parse(readText(path)) as Administrators;
}
