/** Manual activation: an administrator makes a copy on this host the active one, possibly at an earlier point. */
import type { storageMethods } from '../../admin/storage-methods.ts';
import { Problem } from '../../base/problem.ts';
import type { RequestOf } from '../../base/wire/method.ts';
import { member } from '../../cluster/register/register-document.ts';
import { parseRestorePoint } from '../../transfer/restore/restore-point.ts';
import type { HandlerParts } from './host-handlers.ts';

/**
 * Makes a copy on this host the active one, whatever it lacks; while another one on this host leads, that gives it
 * everything before. A copy that was suspended is resumed: it leads from now on.
 * Problem('ActivationRefused' | 'OutcomeUnknown' | 'RestorePointPassed' | 'ArgumentInvalid')
 */
export async function activateCopy(parts: HandlerParts, request: RequestOf<typeof storageMethods.activate>) {
  const { config, copies, logger } = parts;
  const { storageGroup, copy = config.host, restorePoint } = request;
  logger.warn({ storageGroup, restorePoint, event: 'forced' }, 'an administrator makes this copy the active one');
  await copies.whenSeen(request.version ?? 0);
  if (restorePoint === undefined) return makeActive(parts, storageGroup, copy);
  const point = parseRestorePoint(restorePoint);
  const remote = copies.remote(storageGroup, copy);
  // It follows nobody meanwhile. Should this process die, the copy begins again and fetches what it lacks.
  await remote.setSuspended('it goes back to an earlier point');
  try {
    await remote.setBack(point);
    await makeActive(parts, storageGroup, copy, true);
  } finally {
    await remote.setSuspended(null);
  }
}

async function makeActive(parts: HandlerParts, storageGroup: string, copy: string, isSetBack = false): Promise<void> {
  const { cluster, copies } = parts;
  const { document, resources } = cluster.status();
  const isPlanned = resources.get(storageGroup)?.activeEpoch !== null;
  const wasSuspended = Object.hasOwn(member(document?.storageGroups ?? {}, storageGroup)?.suspended ?? {}, copy);
  const response = await (isPlanned
    ? cluster.handOff(storageGroup, copy)
    : cluster.force(storageGroup, copy, isSetBack));
  if (response.kind !== 'moved') {
    const cannot = `activate the copy of ${storageGroup} on ${copy}`;
    throw response.kind === 'unknown'
      ? new Problem(
          'OutcomeUnknown',
          `Cannot tell whether it was possible to ${cannot}: ${response.reason}. Check, then try again.`,
        )
      : new Problem(
          'ActivationRefused',
          `Cannot ${cannot}: ${response.reason}. Get-ClusteredMailboxServerStatus says more.`,
        );
  }
  if (isPlanned) {
    cluster.nudge();
    await copies.whenActive(storageGroup, copy);
  }
  // The register has resumed it with the takeover. Its process would not follow later, unless it is told.
  if (wasSuspended) await copies.remote(storageGroup, copy).setSuspended(null);
}
