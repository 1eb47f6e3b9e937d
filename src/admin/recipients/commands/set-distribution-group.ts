/** Set-DistributionGroup: a group's name and addresses. */

import { z } from 'zod';
import { declareCommand } from '../../command.ts';
import { groupIdentity } from '../../schemas.ts';
import { nothingGiven } from '../../setting-parameters.ts';
import { applyChange } from '../change-mailbox.ts';
import { findGroup } from '../groups.ts';
import { namesPart } from '../mailbox-requests.ts';
import { givenNames, nameParameters } from '../name-parameters.ts';

export const setDistributionGroup = declareCommand({
  name: 'Set-DistributionGroup',
  synopsis: 'Sets the name, address and aliases of a group.',
  description: 'Omitted settings are unchanged. Mail to any of its addresses reaches the members.',
  parameters: () => z.strictObject({ Identity: groupIdentity, ...nameParameters }),
  permission: 'Recipient Administrator',
  confinedTo: 'domains',
  change: { asks: false, describe: ({ Identity: identity }) => `Change the names of group ${identity}` },
  examples: [
    {
      line: 'Set-DistributionGroup sales@example.test -AddEmailAddress shop@example.test',
      what: 'Mail to shop@example.test reaches the group too.',
    },
  ],
  handler: async (context, { Identity: identity, ...given }) => {
    const names = givenNames(given);
    if (names === undefined) throw nothingGiven('Cannot change the group', 'Give a name or an address');
    const found = await findGroup(context, identity);
    await applyChange(context, found, { names: await namesPart(context, found, names) });
  },
});
