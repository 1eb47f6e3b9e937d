/** Remove-DistributionGroupMember: who no longer gets the mail to a group. */
import { z } from 'zod';
import { declareCommand } from '../../command.ts';
import { groupIdentity, memberList } from '../../schemas.ts';
import { changeMembers } from '../further-recipients.ts';
import { findGroup } from '../groups.ts';

export const removeDistributionGroupMember = declareCommand({
  name: 'Remove-DistributionGroupMember',
  synopsis: 'Takes members out of a group.',
  description: 'Takes mailboxes and groups out of a group: all of them, or none. What they have received stays.',
  parameters: () =>
    z.strictObject({
      Identity: groupIdentity,
      Member: memberList.min(1, 'it is empty').describe('Members, with commas between.'),
    }),
  positional: ['Identity', 'Member'],
  aliases: { Members: 'Member' },
  permission: 'Recipient Administrator',
  change: {
    asks: true,
    describe: ({ Identity: identity, Member: members }) => `Take ${members.join(', ')} out of ${identity}`,
  },
  examples: [
    {
      line: 'Remove-DistributionGroupMember sales@example.test -Member anna@example.test',
      what: 'Asks; then Anna gets no more mail to the group.',
    },
  ],
  handler: async (context, { Identity: identity, Member: removed }) => {
    await changeMembers(context, await findGroup(context, identity), { added: [], removed });
  },
});
