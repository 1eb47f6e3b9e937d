/**
 * Decides which earlier keys a host keeps in `secrets.key` (K8). The previous key always stays, for values that were
 * sealed just before the switch. The others stay while a witness log may have entries that were sealed with them.
 */
import { neededLevel } from '../../base/format-levels.ts';
import { Problem } from '../../base/problem.ts';
import { namedWitnessLogs } from '../register/failover/witness-log-changes.ts';
import { formatLevelOf } from '../register/format-level.ts';
import type { RegisterDocument } from '../register/register-document.ts';
import { hasReached, REPLACEMENT_COMMAND } from './replacement.ts';

export const MAX_OTHER_KEYS = 8;

export interface KeyRing {
  /** The key that seals, in hex. */
  readonly current: string | null;
  /** Keys that only open: earlier ones, the latest first, and then new ones that have not reached every host yet. */
  readonly others: readonly string[];
}

/** The register names a log only once it is filled, but it has the base before that. */
function mayHaveWitnessLogs({ keepsWitnessLogs, storageGroups }: RegisterDocument): boolean {
  return keepsWitnessLogs === true && Object.values(storageGroups).some(({ base }) => base !== undefined);
}

/** Makes `key`, which the ring has, the one that seals. */
export function withCurrentKey(ring: KeyRing, key: string): KeyRing {
  return { current: key, others: [ring.current ?? [], ring.others].flat().filter((other) => other !== key) };
}

/** Undefined if every key is still needed. Until a replacement has switched, one of them may be about to seal. */
export function withoutUnusedKeys(ring: KeyRing, document: RegisterDocument): KeyRing | undefined {
  const { credentialReplacement: record } = document;
  if (ring.others.length <= 1 || ring.current === null || mayHaveWitnessLogs(document)) return undefined;
  if (record !== undefined && !hasReached(record, 'switched')) return undefined;
  return { current: ring.current, others: ring.others.slice(0, 1) };
}

/** Refuses a new key that a witness log could not follow. Problem('WitnessLogNeedsKey') */
export function mustAllowNewKey(ring: KeyRing | undefined, document: RegisterDocument): void {
  const refusal = (state: string, otherwise: string): Problem => {
    const next = `Bring the copies in sync, or ${otherwise}; then run ${REPLACEMENT_COMMAND} again`;
    return new Problem('WitnessLogNeedsKey', `Cannot replace secrets.key: ${state}. ${next}.`);
  };
  // A host of the last release would keep sealing with the log's first key, and forget that key at the next switch.
  if (formatLevelOf(document) < neededLevel.witnessLogKeys && namedWitnessLogs(document).length > 0)
    throw refusal(
      'a witness log is in use, and cannot change its key during an upgrade',
      'finish the upgrade with Set-ClusterVersion',
    );
  if ((ring?.others.length ?? 0) >= MAX_OTHER_KEYS && mayHaveWitnessLogs(document))
    throw refusal(
      `a witness log may need all ${MAX_OTHER_KEYS} earlier keys that a host can keep`,
      'turn the log off for a moment with Set-Cluster -WitnessLog:false',
    );
}
