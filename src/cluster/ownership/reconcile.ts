/** Compares an active copy with a document that the register has chosen. */
import type { WitnessTerms } from '../copy-control.ts';
import { formatLevelOf } from '../register/format-level.ts';
import { member, type RegisterDocument, serverOf } from '../register/register-document.ts';
import type { CopyResource } from './copy-resource.ts';

/** Passes a changed in-sync set or witness log on to the copy. Returns the reason if the copy must step down. */
export function reconcile(
  resource: CopyResource,
  document: RegisterDocument,
  witness: WitnessTerms | undefined,
): string | undefined {
  const active = resource.active;
  const group = member(document.storageGroups, resource.storageGroup);
  if (active === undefined) return undefined;
  if (group === undefined || group.active !== resource.copy || group.epoch !== active.epoch)
    return `epoch ${group?.epoch ?? 0} belongs to ${group?.active ?? 'nobody'}`;
  const isSetNew = !isSameSet(group.inSync, active.inSync);
  const areTermsNew = JSON.stringify(witness) !== JSON.stringify(active.witness);
  if (isSetNew || areTermsNew) resource.active = { ...active, inSync: group.inSync, ...(areTermsNew && { witness }) };
  // The terms come first: they tell the copy whether a smaller set needs a witness log (J3).
  if (areTermsNew) resource.control.witnessChanged(active.epoch, witness ?? null);
  if (isSetNew) resource.control.inSyncChanged(active.epoch, group.inSync);
  if (resource.isBusy) return undefined;
  const stopped = serverOf(document, resource.storageGroup)?.record.stopped;
  if (stopped !== undefined) return `the server was stopped: ${stopped.reason}`;
  if (!group.mounted) return 'an administrator dismounted it';
  // Mode and format level are fixed for an epoch. After a change, the next poll activates the copy under a new epoch.
  if (group.mode !== active.mode) return `the mode is ${group.mode} from now on`;
  const formatLevel = formatLevelOf(document);
  return formatLevel === active.formatLevel ? undefined : `the format level is ${formatLevel} from now on`;
}

function isSameSet(left: readonly string[], right: readonly string[]): boolean {
  return left.length === right.length && left.every((entry) => right.includes(entry));
}
