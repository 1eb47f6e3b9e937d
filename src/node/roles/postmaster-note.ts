/**
 * Who takes mail for postmaster is decided in the register, which a hub's process does not read. The
 * host's service notes it in a small file whenever it looks at the register; the hub reads that when
 * such mail comes, with a quorum or without.
 */
import { existsSync, readFileSync } from 'node:fs';
import type { RegisterDocument } from '../../cluster/register/register-document.ts';
import { replaceFile } from '../../host/disk/synced-files.ts';

/** Undefined: nobody was named. */
export function readPostmaster(path: string): string | undefined {
  const text = existsSync(path) ? readFileSync(path, 'utf8').trim() : '';
  return text === '' ? undefined : text;
}

export function notePostmaster(path: string, document: RegisterDocument): void {
  const servers = Object.values(document.clusteredMailboxServers);
  const named = servers.find((server) => server.postmaster !== undefined)?.postmaster;
  if (named !== readPostmaster(path)) replaceFile(path, `${named ?? ''}\n`);
}
