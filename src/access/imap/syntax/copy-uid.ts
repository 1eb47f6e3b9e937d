/** The response code COPYUID (RFC 4315 3): it lists the UIDs of the originals and of their copies in the same order. */
import type { CopyResult } from '../../../store/mail-types.ts';

/** Returns no code if no message was copied. */
export function copyUid(result: CopyResult): { code?: string } {
  if (result.sourceUids.length === 0) return {};
  return { code: `COPYUID ${result.uidValidity} ${printUids(result.sourceUids)} ${printUids(result.targetUids)}` };
}

/** Prints a uid-set without sorting it, which would break the pairing of originals and copies. */
export function printUids(uids: ArrayLike<number>): string {
  const parts: string[] = [];
  for (let start = 0; start < uids.length;) {
    const first = uids[start] ?? 0;
    let length = 1;
    while (uids[start + length] === first + length) length++;
    parts.push(length === 1 ? String(first) : `${first}:${first + length - 1}`);
    start += length;
  }
  return parts.join(',');
}
