/** The requests that concern a copy on this host. Most are passed on to the copy's process. */

import { storageMethods } from '../../admin/storage-methods.ts';
import { isProblem, Problem, temporaryProblem } from '../../base/problem.ts';
import { handler, type RequestOf } from '../../base/wire/method.ts';
import { hostOf, isOn } from '../../cluster/copy-name.ts';
import { keeperTimeoutMs } from '../../cluster/decisions/witness-log.ts';
import { resumeCopy, suspendCopy } from '../../cluster/register/configuration/configuration-changes.ts';
import { member } from '../../cluster/register/register-document.ts';
import { scaledTimeout } from '../../platform/process/timeout-scale.ts';
import { StorageLocks } from '../../processes/copy/storage-lock.ts';
import type { Call, OnProgress, RequestHandler } from '../commands/admin-service.ts';
import { activateCopy } from './activate-copy.ts';
import { backUpCopy } from './back-up-copy.ts';
import { fetchForCommand } from './fetch-from-archive.ts';
import type { HandlerParts } from './handler-parts.ts';
import { prepareCopy } from './prepare-copy.ts';

const REGISTER_TIMEOUT_MS = 3_000;

export function storageHandlers(parts: HandlerParts): readonly RequestHandler[] {
  const { cluster, copies, copyMoves, contexts } = parts;
  const storageLocks = new StorageLocks(parts.clock);
  const copyIn = ({ storageGroup, copy }: RequestOf<typeof storageMethods.logFiles>) =>
    copies.remote(storageGroup, copy);
  return [
    handler(storageMethods.release, async ({ storageGroup, copy }) => void (await cluster.release(storageGroup, copy))),
    handler(storageMethods.kill, ({ storageGroup }) => copies.kill(storageGroup)),
    handler(storageMethods.suspend, ({ storageGroup, host, comment }) =>
      setSuspended(parts, storageGroup, host, comment),
    ),
    handler(storageMethods.resume, ({ storageGroup, host }) => setSuspended(parts, storageGroup, host, null)),
    handler(storageMethods.suspended, (notice) => copyIn(notice).setSuspended(notice.comment)),
    handler(storageMethods.activate, (request, { onProgress }: Call) => activateCopy(parts, request, onProgress)),
    handler(storageMethods.fetchFromArchive, (request, { onProgress }: Call) =>
      fetchForCommand(parts, request, onProgress),
    ),
    handler(storageMethods.fetchWitnessLog, async ({ log, ...request }) => {
      await copyIn(request).prepareWitnessLog({ kind: 'fetch', log, timeoutMs: keeperTimeoutMs(cluster.timing) });
    }),
    handler(storageMethods.seed, (request, { onProgress }: Call) => seedCopy(parts, request, onProgress)),
    handler(storageMethods.prepare, (request) =>
      prepareCopy({ ...parts, readRegister: contexts.readRegister }, request),
    ),
    handler(storageMethods.moveFiles, (request, { onProgress }: Call) => copyMoves.run(request, onProgress)),
    handler(storageMethods.lockStorage, (request) => storageLocks.run(request)),
    handler(storageMethods.backUp, (request, { onProgress }: Call) => backUpCopy(parts, request, onProgress)),
    handler(storageMethods.backupTaken, (notice) => copyIn(notice).noteBackup(notice.taken)),
    handler(storageMethods.compare, (request) => copyIn(request).compare()),
    handler(storageMethods.optimize, (request, { onProgress }: Call) => copyIn(request).defragment(onProgress, false)),
    handler(storageMethods.compress, (request, { onProgress }: Call) => copyIn(request).defragment(onProgress, true)),
    handler(storageMethods.measure, (request) => copyIn(request).measure()),
    handler(storageMethods.rebuildIndex, (request) => copyIn(request).rebuildContentIndex()),
    handler(storageMethods.logFiles, (request) => copyIn(request).logFiles()),
    handler(storageMethods.quarantinedChanges, (request) => copyIn(request).quarantinedChanges()),
    handler(storageMethods.returnQuarantined, (request) => copyIn(request).returnQuarantined()),
  ];
}

/** A `comment` of null resumes the copy. */
async function setSuspended(parts: HandlerParts, storageGroup: string, copy: string, comment: string | null) {
  const { register, config, copies, links, logger } = parts;
  const outcome = await register.change(
    (document) =>
      document &&
      (comment === null
        ? resumeCopy(document, storageGroup, copy)
        : suspendCopy(document, storageGroup, copy, comment)),
    scaledTimeout(REGISTER_TIMEOUT_MS),
  );
  if (outcome.kind === 'unavailable' || outcome.kind === 'unknown')
    throw temporaryProblem('NoQuorum', `Cannot change the copy on ${copy}: ${outcome.reason}. Try again.`);
  try {
    if (isOn(copy, config.host)) await copies.remote(storageGroup, copy).setSuspended(comment);
    else await links.ask(hostOf(copy), storageMethods.suspended, { storageGroup, copy, comment });
  } catch (error) {
    if (!isProblem(error)) throw error;
    // The change is in the register, so it takes effect when the copy's process starts.
    logger.warn(
      { copy, storageGroup, reason: error.message },
      'a copy was not notified that it was suspended or resumed',
    );
  }
}

/** The part of Update-StorageGroupCopy that runs on the copy's host. */
async function seedCopy(parts: HandlerParts, request: RequestOf<typeof storageMethods.seed>, onProgress: OnProgress) {
  const { config, copies } = parts;
  const { storageGroup, deleteExistingFiles, manualResume, copy: own = config.host } = request;
  const { storageGroups, version } = await parts.contexts.readRegister();
  const group = member(storageGroups, storageGroup);
  const source = group?.active ?? null;
  const refused = (state: string): Problem =>
    new Problem('CannotSeed', `Cannot seed the copy of ${storageGroup} on ${own}: ${state}`);
  if (group === undefined || source === null || source === own)
    throw refused('no other copy is active. Bring the active copy back first.');
  const isInUse = member(group.suspended, own) === undefined && copies.view(storageGroup, own)?.failedMessage === null;
  if (isInUse && !deleteExistingFiles)
    throw refused('it is in use. Suspend it first with Suspend-StorageGroupCopy, or give -DeleteExistingFiles.');
  const { maxBytesPerSecond, network, fromArchive = false } = request;
  const copy = await copies.whenOpen(storageGroup, version, own);
  await copy.seed({ source, maxBytesPerSecond, keepLog: false, network, fromArchive }, onProgress);
  if (!manualResume) await setSuspended(parts, storageGroup, own, null);
}
