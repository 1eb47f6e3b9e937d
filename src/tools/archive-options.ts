/** How the tools that restore are told of an archive. A secret comes from the environment, where no `ps` shows it. */
import { readdir } from 'node:fs/promises';
import { resolve } from 'node:path';
import { Problem } from '../base/problem.ts';
import { readKeyFile } from '../host/archive/key-file.ts';
import { type ArchiveAccess, openForRestore } from '../host/archive/open-archive.ts';
import type { Archive } from '../replication/archive/archive.ts';
import { chooseHistory, historiesIn, isHistoryId } from '../replication/archive/histories.ts';
import type { RestorePoint } from '../replication/backup/time-search.ts';

const text = { type: 'string' } as const;

/** For parseArgs. */
export const archiveOptions = { from: text, key: text, endpoint: text, region: text, history: text };

export type ArchiveValues = { readonly [Name in keyof typeof archiveOptions]?: string | undefined };

export interface OpenedArchive {
  readonly access: ArchiveAccess;
  readonly top: Archive;
  /** The id of the history to restore from. */
  readonly history: string;
}

export function isBucket(from: string): boolean {
  return /^\s*s3:/i.test(from);
}

/** False also if it cannot be listed: whoever reads it says why. */
export async function isArchiveFolder(from: string): Promise<boolean> {
  const [listed] = await Promise.allSettled([readdir(from)]);
  return listed.status === 'fulfilled' && listed.value.some(isHistoryId);
}

/** Problem('ArchiveKeyInvalid' | 'archive-address'), of the store, and as of chooseHistory */
export async function openNamedArchive(
  values: ArchiveValues & { readonly from: string; readonly key: string },
  until: RestorePoint | undefined,
  environment: NodeJS.ProcessEnv = process.env,
): Promise<OpenedArchive> {
  const { from, endpoint, region, history: id } = values;
  const { AWS_ACCESS_KEY_ID: accessKeyId, AWS_SECRET_ACCESS_KEY: secretAccessKey } = environment;
  if (isBucket(from) && !(accessKeyId && secretAccessKey)) {
    const next = 'Set AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY in the environment';
    throw new Problem('archive-address', `Cannot read an archive in a bucket: there are no credentials. ${next}.`);
  }
  const credentials = isBucket(from) && { accessKeyId, secretAccessKey };
  const address = {
    to: isBucket(from) ? from : resolve(from),
    ...(endpoint !== undefined && { endpoint }),
    ...(region !== undefined && { region }),
    ...credentials,
  };
  const access = { address, key: (await readKeyFile(values.key)).toString('hex') };
  const top = openForRestore(access);
  const untilMs = until !== undefined && 'timeMs' in until ? until.timeMs : undefined;
  return { access, top, history: chooseHistory(await historiesIn(top), { id, untilMs }, address.to) };
}
