/** When a mailbox counts as full or nearly full, for quota warnings and for the list of users. */

/** A message that does not fit is refused, so a mailbox hardly ever reaches its quota exactly. */
const FULL_SHARE = 0.99;
/** Applies to the message limit, and to a quota without a lower warning quota. */
const NEARLY_FULL_SHARE = 0.9;

export type QuotaLevel = 'nearly full' | 'full';
type Usage = Readonly<Record<'usedBytes' | 'usedMessages' | 'warningBytes' | 'storageBytes' | 'messages', number>>;

export function quotaLevelOf(usage: Usage): QuotaLevel | undefined {
  const { usedBytes, usedMessages, warningBytes, storageBytes, messages } = usage;
  if (usedBytes >= FULL_SHARE * storageBytes || usedMessages >= FULL_SHARE * messages) return 'full';
  const thresholdBytes = warningBytes < storageBytes ? warningBytes : NEARLY_FULL_SHARE * storageBytes;
  return usedBytes >= thresholdBytes || usedMessages >= NEARLY_FULL_SHARE * messages ? 'nearly full' : undefined;
}
