/** Get-MailboxDatabase: the limits that a storage group's mailboxes have when nothing is set for them. */
import { z } from 'zod';
import { limitSettings } from '../../../settings/mailbox-settings.ts';
import { declareCommand } from '../../command.ts';
import { selectStorageGroups } from '../../objects.ts';
import { defaultLimits } from '../../people/mailboxes.ts';
import { storageGroupIdentity } from '../../schemas.ts';
import { settingColumns, shownSettings } from '../../setting-parameters.ts';

export const getMailboxDatabase = declareCommand({
  name: 'Get-MailboxDatabase',
  synopsis: "Shows the limits of a storage group's mailboxes.",
  description:
    'Shows the limits that hold for the mailboxes of a storage group that have none of their own. The active copies are asked. What is empty was never set: there is no limit then, and deleted items can be got back for 14 days.',
  parameters: () => z.strictObject({ Identity: storageGroupIdentity.optional() }),
  permission: 'View-Only Administrator',
  columns: [{ name: 'Identity', type: 'text', description: 'The storage group.' }, ...settingColumns(limitSettings)],
  examples: [{ line: 'Get-MailboxDatabase', what: 'Shows the limits of every storage group.' }],
  handler: async (context, { Identity: identity }) => {
    const groups = selectStorageGroups(await context.register(), { identity, server: undefined });
    return Promise.all(
      groups.map(async (group) => ({
        Identity: group.identity,
        ...shownSettings(limitSettings, await defaultLimits(context, group)),
      })),
    );
  },
});
