/** The response to a copy that has asked for a change of its storage group in the register. */
import type { RequestResult } from '../copy-control.ts';
import { isOn } from '../copy-name.ts';
import type { OwnerClaim } from '../register/changes.ts';
import type { ChangeOutcome } from '../register/register.ts';
import { member, type StorageGroupRecord } from '../register/register-document.ts';

export function answerOf(
  outcome: ChangeOutcome,
  claim: OwnerClaim,
  isFulfilled: (group: StorageGroupRecord) => boolean,
): RequestResult {
  if (outcome.kind === 'unknown' || outcome.kind === 'unavailable') return 'unknown';
  const group = outcome.document && member(outcome.document.storageGroups, claim.storageGroup);
  const isOwned = isOn(group?.active, claim.host) && group?.epoch === claim.epoch;
  return group !== undefined && isOwned && isFulfilled(group) ? 'changed' : 'refused';
}
