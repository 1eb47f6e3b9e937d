/** New-DistributionGroup: one address for several people. */
import { z } from 'zod';
import { peopleMethods } from '../../../copy-api/people-methods.ts';
import { declareCommand } from '../../command.ts';
import { adminLimits } from '../../limits.ts';
import { chooseStorageGroup } from '../../objects.ts';
import { lineOfText, mailAddress, memberList, name } from '../../schemas.ts';
import { recipientsNamed } from '../further-recipients.ts';
import { findGroup, groupColumns, groupRow } from '../groups.ts';
import { checkAddresses } from '../people.ts';

export const newDistributionGroup = declareCommand({
  name: 'New-DistributionGroup',
  synopsis: 'Makes a group: mail to it goes to all of its members.',
  description:
    'Makes a group of mailboxes, other groups and people of other domains. Each person gets a message once, in however many of its recipients he is. While a group has no members, mail to it is refused.',
  parameters: () =>
    z.strictObject({
      Identity: mailAddress.describe('The mail address; its domain must be an accepted one.'),
      DisplayName: lineOfText(adminLimits.nameCharacters).default('').describe('The name that people see.'),
      Members: memberList
        .default([])
        .describe('Mailboxes, groups, and addresses in other domains, with commas between.'),
      StorageGroup: name(
        'The storage group that keeps it, as server\\name or by its name; needed only when there are several. Members may be of any.',
      ).optional(),
    }),
  aliases: { Name: 'DisplayName', PrimarySmtpAddress: 'Identity' },
  permission: 'Recipient Administrator',
  change: { asks: false, describe: ({ Identity: address }) => `Make group ${address}` },
  columns: groupColumns,
  table: ['Name', 'PrimarySmtpAddress', 'MemberCount'],
  examples: [
    {
      line: 'New-DistributionGroup sales@example.test -Members anna@example.test,bo@example.test',
      what: 'Anna and Bo get the mail to sales@example.test.',
    },
  ],
  handler: async (context, { Identity: address, DisplayName: displayName, ...given }) => {
    const group = chooseStorageGroup(await context.register(), given.StorageGroup);
    await checkAddresses(context, group, [address]);
    const { addresses: members, ...places } = await recipientsNamed(context, { group, address }, given.Members);
    await context.askActiveCopy(group.name, peopleMethods.createGroup, { address, displayName, members, ...places });
    return [groupRow(await findGroup(context, address))];
  },
});
