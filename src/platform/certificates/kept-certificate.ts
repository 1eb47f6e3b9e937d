/**
 * The certificate that clients were shown last, kept beside the files that people and programs write. What they write
 * may be wrong, and nobody is hurt by it until a process starts again, weeks later: then it has this one to show.
 */
import { readFileSync, renameSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { z } from 'zod';
import type { Logger } from '../../base/logger.ts';
import { messageOf } from '../../base/problem.ts';
import type { Identity } from './identity.ts';

const FILE = 'last-shown.json';
const identitySchema = z.object({ certificate: z.string(), key: z.string(), ca: z.string() });

/** undefined: none was kept, or what is there cannot be read. */
export function keptCertificate(folder: string): Identity | undefined {
  try {
    return identitySchema.parse(JSON.parse(readFileSync(join(folder, FILE), 'utf8')));
  } catch {
    return undefined;
  }
}

/** Several processes of a host do it, each with the whole file. */
export function keepCertificate(folder: string, shown: Identity, logger: Logger): void {
  const kept = keptCertificate(folder);
  if (kept?.certificate === shown.certificate && kept.key === shown.key) return;
  const path = join(folder, FILE);
  const beside = `${path}.${process.pid}`;
  try {
    writeFileSync(beside, Buffer.from(JSON.stringify(shown)), { mode: 0o600, flush: true });
    renameSync(beside, path);
  } catch (error) {
    rmSync(beside, { force: true });
    logger.warn({ folder, reason: messageOf(error) }, 'the certificate for clients is not kept for the next start');
  }
}
