/** Get-DistributionGroup: the groups of the storage groups, asked of their active copies. */
import { z } from 'zod';
import { declareCommand } from '../../command.ts';
import { firstOf } from '../../cut-list.ts';
import { listEach } from '../../each-storage-group.ts';
import { adminLimits } from '../../limits.ts';
import { storageGroupsOf } from '../../objects.ts';
import { name } from '../../schemas.ts';
import { groupColumns, groupRow, groupsIn, noGroup } from '../groups.ts';
import { selectNamed } from '../mailboxes.ts';

export const getDistributionGroup = declareCommand({
  name: 'Get-DistributionGroup',
  synopsis: 'Shows groups.',
  description: 'Shows one group, or all. Get-DistributionGroupMember shows who is in it.',
  parameters: () =>
    z.strictObject({
      Identity: name('The mail address, the name before its @, the display name or the GUID of one group.').optional(),
      ResultSize: z
        .int()
        .min(1)
        .max(adminLimits.maxResultSize)
        .default(adminLimits.defaultResultSize)
        .describe('How many groups are shown at most.'),
    }),
  permission: 'View-Only Administrator',
  columns: groupColumns,
  table: ['Name', 'PrimarySmtpAddress', 'MemberCount'],
  examples: [{ line: 'Get-DistributionGroup', what: 'Lists the groups.' }],
  handler: async (context, { Identity: identity, ResultSize: limit }) => {
    const storageGroups = storageGroupsOf(await context.register());
    const groups = await listEach(
      context,
      storageGroups,
      (group) => groupsIn(context, [group]),
      (listed) => identity === undefined || selectNamed(listed, identity).length > 0,
    );
    const found = identity === undefined ? groups : selectNamed(groups, identity);
    if (identity !== undefined && found.length === 0) throw noGroup(identity);
    return firstOf(context, found, { what: 'groups', limit }).map(groupRow);
  },
});
