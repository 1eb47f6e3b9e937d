/** Get-SenderFilterConfig: shows the sender lists with Exchange's properties. */
import { z } from 'zod';
import { kindOfEntry } from '../../../mail/policy/sender-lists.ts';
import { declareCommand } from '../../command.ts';
import { findListOwner, ownerParameters } from '../sender-list-owners.ts';
import { listProperties } from '../sender-list-parameters.ts';

export const getSenderFilterConfig = declareCommand({
  name: 'Get-SenderFilterConfig',
  synopsis: 'Shows the blocked and allowed senders, domains and IP ranges.',
  description:
    'Shows the lists of the organisation, a domain or a user. Get-SenderFilterEntry prints one entry in each row.',
  parameters: () => z.strictObject(ownerParameters),
  permission: 'View-Only Administrator',
  confinedTo: 'domains',
  columns: [
    { name: 'Identity', type: 'text', description: 'The owner of the lists.' },
    ...listProperties.map(({ name, description }) => ({ name, type: 'list' as const, description })),
  ],
  defaultFormat: 'List',
  examples: [{ line: 'Get-SenderFilterConfig', what: "Shows the organisation's lists." }],
  handler: async (context, given) => {
    const owner = await findListOwner(context, given);
    const lists = await owner.read();
    const cells = listProperties.map(({ name, list, kind }) => [
      name,
      lists[list].filter((entry) => kindOfEntry(entry) === kind),
    ]);
    return [{ Identity: owner.identity, ...Object.fromEntries(cells) }];
  },
});
