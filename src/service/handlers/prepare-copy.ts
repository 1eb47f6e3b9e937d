/** Prepares the folder of a new copy on this host. */
import { existsSync, readdirSync, renameSync } from 'node:fs';
import { pollUntil } from '../../base/async/poll.ts';
import type { Clock } from '../../base/clock.ts';
import { temporaryProblem } from '../../base/problem.ts';
import { member, type RegisterDocument } from '../../cluster/register/register-document.ts';
import { hostFiles } from '../../platform/config/cluster-files.ts';
import type { HostConfig } from '../../platform/config/config.ts';
import { syncOwnFolder } from '../../platform/disk/folders.ts';
import {
  type CopyLocation,
  type CopyLocationRequest,
  prepareCopyLocation,
} from '../../processes/copy/copy-location.ts';

interface Parts {
  readonly config: HostConfig;
  readonly dataFolder: string;
  readonly copies: { runs(storageGroup: string): boolean };
  readonly clock: Clock;
  /** Problem('NoQuorum') */
  readRegister(): Promise<RegisterDocument>;
}

/** How long to wait for the process of a storage group that has just been removed. */
const END_OF_COPY = { limitMs: 5_000, pauseMs: 100 };

export async function prepareCopy(parts: Parts, request: CopyLocationRequest): Promise<CopyLocation> {
  const document = await parts.readRegister();
  if (member(document.storageGroups, request.storageGroup) === undefined) await setAside(parts, request.storageGroup);
  return await prepareCopyLocation(parts.config, parts.dataFolder, request);
}

/** A removed storage group leaves its files. A new one of the same name would open them, with their old mailboxes. */
async function setAside({ dataFolder, copies, clock }: Parts, storageGroup: string): Promise<void> {
  if (!(await pollUntil(clock, END_OF_COPY, () => !copies.runs(storageGroup)))) {
    const state = 'a copy of that name is still running here. Run the command again';
    throw temporaryProblem('Busy', `Cannot create ${storageGroup}: ${state}.`);
  }
  const folder = hostFiles.copy(dataFolder, storageGroup);
  if (!existsSync(folder) || readdirSync(folder).length === 0) return;
  // No storage group has a dot in its name.
  let number = 1;
  while (existsSync(`${folder}.removed-${number}`)) number += 1;
  renameSync(folder, `${folder}.removed-${number}`);
  await syncOwnFolder(hostFiles.copies(dataFolder));
}
