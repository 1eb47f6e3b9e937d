/** Get-MailboxDatabase: the limits that a storage group's mailboxes have when nothing is set for them. */
import { z } from 'zod';
import { limitSettings } from '../../../settings/mailbox-settings.ts';
import { provisioningSettings } from '../../../settings/provisioning-settings.ts';
import { declareCommand } from '../../command.ts';
import { selectStorageGroups } from '../../objects.ts';
import { defaultLimits } from '../../recipients/mailboxes.ts';
import { storageGroupIdentity } from '../../schemas.ts';
import { settingColumns, shownSettings } from '../../setting-parameters.ts';

export const getMailboxDatabase = declareCommand({
  name: 'Get-MailboxDatabase',
  synopsis: "Shows a storage group's default quotas and retention, and how it takes new mailboxes.",
  description:
    'Shows the limits for those mailboxes of a storage group that have none of their own, as reported by the active copies. An empty value was never set: there is then no quota, and deleted items are recoverable for 14 days.',
  parameters: () => z.strictObject({ Identity: storageGroupIdentity.optional() }),
  permission: 'View-Only Administrator',
  columns: [
    { name: 'Identity', type: 'text', description: 'The storage group.' },
    ...settingColumns(limitSettings),
    ...settingColumns(provisioningSettings),
  ],
  table: ['Identity', ...Object.values(limitSettings).map(({ name }) => name)],
  examples: [{ line: 'Get-MailboxDatabase', what: 'Shows the quotas of every storage group.' }],
  handler: async (context, { Identity: identity }) => {
    const groups = selectStorageGroups(await context.register(), { identity, server: undefined });
    return Promise.all(
      groups.map(async (group) => ({
        Identity: group.identity,
        ...shownSettings(limitSettings, await defaultLimits(context, group)),
        ...shownSettings(provisioningSettings, group.record.provisioning),
      })),
    );
  },
});
