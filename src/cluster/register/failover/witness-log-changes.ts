/** The changes of the register that start, stop and switch off witness logs (witness-log.ts). */

import { member, type RegisterDocument, type WitnessLog } from '../register-document.ts';
import { isOwner, next, type OwnerClaim, withGroup } from './changes.ts';
import { isSameLog, withoutClaim } from './witness-log.ts';

type Changed = RegisterDocument | undefined;

/**
 * K3: the owner names its log, which counts if it has a claim. Undefined makes the named log stop counting. A log is
 * refused while the in-sync set spans two machines.
 */
export function recordWitnessLog(document: RegisterDocument, claim: OwnerClaim, log: WitnessLog | undefined): Changed {
  const group = member(document.storageGroups, claim.storageGroup);
  if (group === undefined || !isOwner(document, claim)) return undefined;
  if (log !== undefined && (group.base === undefined || document.keepsWitnessLogs !== true)) return undefined;
  const changed = log === undefined ? withoutClaim(group) : { ...group, witnessLog: log };
  return isSameLog(group.witnessLog, changed.witnessLog) ? undefined : withGroup(document, claim.storageGroup, changed);
}

/** Set-Cluster -WitnessLog. Switching it off releases every log, so the caller must know that their owners serve. */
export function setKeepsWitnessLogs(document: RegisterDocument, isOn: boolean): Changed {
  if (document.keepsWitnessLogs === isOn) return undefined;
  if (isOn) return { ...next(document), keepsWitnessLogs: true };
  const { storageGroups, ...others } = next(document);
  const released = Object.entries(storageGroups).map(
    ([name, { witnessLog: _log, ...group }]) => [name, group] as const,
  );
  return { ...others, keepsWitnessLogs: false, storageGroups: Object.fromEntries(released) };
}

/** The ids of the logs that a keeper must not delete. */
export function namedWitnessLogs({ storageGroups }: RegisterDocument): readonly string[] {
  return Object.values(storageGroups).flatMap(({ witnessLog }) => witnessLog?.id ?? []);
}
