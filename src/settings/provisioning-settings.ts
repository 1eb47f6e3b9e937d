/** A storage group's settings for automatic mailbox placement (Set-MailboxDatabase), stored in the register. */

import { GIB } from '../base/units.ts';
import type { Settings } from './setting.ts';

/**
 * The targets are not limits of the store. They bound how many users one failure affects, and keep a seed at 50 MiB/s
 * to about an hour.
 */
export const provisioningSettings = {
  isExcluded: {
    name: 'IsExcludedFromProvisioning',
    kind: 'truth',
    byDefault: false,
    description: 'Whether it gets new mailboxes only when -StorageGroup names it.',
  },
  targetMailboxes: {
    name: 'TargetMailboxCount',
    kind: 'countLimit',
    byDefault: 2_000,
    description: 'The number of mailboxes at which automatic placement treats it as full; 2000 by default.',
  },
  targetBytes: {
    name: 'TargetSize',
    kind: 'sizeLimit',
    byDefault: 200 * GIB,
    description: 'The total mailbox size at which automatic placement treats it as full; 200 GB by default.',
  },
} as const satisfies Settings;
