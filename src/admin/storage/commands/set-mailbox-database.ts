/** Set-MailboxDatabase: what holds for the mailboxes of a storage group that have no limits of their own. */
import { z } from 'zod';
import { limitSettings } from '../../../settings/mailbox-settings.ts';
import { declareCommand } from '../../command.ts';
import { findStorageGroup } from '../../objects.ts';
import { setLimits } from '../../people/mailboxes.ts';
import { storageGroupIdentity } from '../../schemas.ts';
import { givenSettings, settingParameters } from '../../setting-parameters.ts';

/** Exchange has another name for one of them here. */
const defaults = {
  ...limitSettings,
  retentionMs: {
    ...limitSettings.retentionMs,
    name: 'DeletedItemRetention',
    description: 'Days for which deleted items are recoverable; 0 keeps none, default is 14.',
  },
};

export const setMailboxDatabase = declareCommand({
  name: 'Set-MailboxDatabase',
  synopsis: "Sets the default quotas and retention of a storage group's mailboxes.",
  description:
    'Sets the quotas and deleted item retention for those mailboxes of a storage group that have none of their own (Set-Mailbox). The change is replicated to every copy through the log. Omitted settings are unchanged; default resets a setting to no quota, or 14 days.',
  parameters: () =>
    z.strictObject({
      Identity: storageGroupIdentity,
      ...settingParameters(defaults),
    }),
  permission: 'Server Administrator',
  change: { asks: false, describe: ({ Identity: identity }) => `Set the limits of the mailboxes of ${identity}` },
  examples: [
    {
      line: "Set-MailboxDatabase 'mbx01\\First Storage Group' -ProhibitSendReceiveQuota 2GB -DeletedItemRetention 30",
      what: 'Sets a 2 GB quota for all users, and keeps deleted items for 30 days.',
    },
  ],
  handler: async (context, { Identity: identity, ...given }) => {
    const group = findStorageGroup(await context.register(), identity);
    await setLimits(context, group, { address: null, limits: givenSettings(defaults, given) });
  },
});
