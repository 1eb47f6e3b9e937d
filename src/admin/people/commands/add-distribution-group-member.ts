/** Add-DistributionGroupMember: who else gets the mail to a group. */
import { z } from 'zod';
import { declareCommand } from '../../command.ts';
import { groupIdentity, memberList } from '../../schemas.ts';
import { changeMembers } from '../further-recipients.ts';
import { findGroup } from '../groups.ts';

export const addDistributionGroupMember = declareCommand({
  name: 'Add-DistributionGroupMember',
  synopsis: 'Adds members to a group.',
  description:
    'Adds mailboxes, groups and addresses in other domains: all of them, or none. A group may have 10,000 people, those of groups in it included, and may not be a member of itself, directly or through others.',
  parameters: () =>
    z.strictObject({
      Identity: groupIdentity,
      Member: memberList
        .min(1, 'it is empty')
        .describe('Mailboxes, groups, and addresses in other domains, with commas between.'),
    }),
  positional: ['Identity', 'Member'],
  aliases: { Members: 'Member' },
  permission: 'Recipient Administrator',
  change: {
    asks: false,
    describe: ({ Identity: identity, Member: members }) => `Add ${members.join(', ')} to ${identity}`,
  },
  examples: [
    {
      line: 'Add-DistributionGroupMember sales@example.test -Member anna@example.test',
      what: 'Anna gets the mail to the group from now on.',
    },
  ],
  handler: async (context, { Identity: identity, Member: added }) => {
    await changeMembers(context, await findGroup(context, identity), { added, removed: [] });
  },
});
