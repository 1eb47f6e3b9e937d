/** The text of a quota warning. It has no link, because phishing often imitates such warnings. */
import { GIB, KIB, MIB } from '../../base/units.ts';
import { printNotice, type ReplyStamp } from '../../mail/sieve/replies.ts';
import type { QuotaLevel } from '../../settings/quota-level.ts';
import { UNLIMITED } from '../../settings/setting.ts';
import type { MailboxQuota } from '../mailbox-state.ts';

export function printQuotaWarning(address: string, level: QuotaLevel, quota: MailboxQuota, stamp: ReplyStamp): Buffer {
  const { usedBytes, usedMessages, warningBytes, storageBytes, messages } = quota;
  const hasLimit = Math.min(storageBytes, messages) < UNLIMITED;
  const state = hasLimit ? level : `larger than ${roundedSize(warningBytes)}`;
  const text = [
    `The mailbox ${address} is ${state}.`,
    ...(hasLimit ? ['New mail that does not fit is refused.'] : []),
    '',
    `Size: ${roundedSize(usedBytes)}${storageBytes < UNLIMITED ? ` of ${roundedSize(storageBytes)}` : ''}`,
    `Messages: ${usedMessages}${messages < UNLIMITED ? ` of ${messages}` : ''}`,
    '',
    'Delete mail that you no longer need, and then empty Trash and Junk.',
    'If you need more space, ask your administrator.',
  ];
  return printNotice(address, `Your mailbox is ${state}`, text, stamp);
}

function roundedSize(sizeBytes: number): string {
  const units = Object.entries({ GB: GIB, MB: MIB, KB: KIB });
  const [unit, unitBytes] = units.find(([, bytes]) => sizeBytes >= bytes) ?? ['bytes', 1];
  return `${Number((sizeBytes / unitBytes).toFixed(2))} ${unit}`;
}
