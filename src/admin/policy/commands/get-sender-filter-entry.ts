/** Get-SenderFilterEntry: lists one sender list as rows, for searching and export. */
import { z } from 'zod';
import { kindOfEntry } from '../../../mail/policy/sender-lists.ts';
import { declareCommand } from '../../command.ts';
import { findListOwner, ownerParameters } from '../sender-list-owners.ts';

const types = {
  Senders: 'Address',
  Domains: 'Domain',
  DomainsAndSubdomains: 'Domain and subdomains',
  IPRanges: 'IP range',
};

export const getSenderFilterEntry = declareCommand({
  name: 'Get-SenderFilterEntry',
  synopsis: 'Lists the entries of a block list or an allow list.',
  description: 'Set-SenderFilterConfig -BlockFromFile and -AllowFromFile read the output of -Format Csv.',
  parameters: () =>
    z.strictObject({
      List: z.enum(['Blocked', 'Allowed']).default('Blocked').describe('Which list.'),
      ...ownerParameters,
    }),
  permission: 'View-Only Administrator',
  confinedTo: 'domains',
  columns: [
    { name: 'Entry', type: 'text', description: 'The address, domain or IP range.' },
    { name: 'Type', type: 'text', description: 'What the entry matches.' },
  ],
  examples: [{ line: 'Get-SenderFilterEntry -Format Csv', what: "Exports the organisation's block list." }],
  handler: async (context, given) => {
    const { blocked, allowed } = await (await findListOwner(context, given)).read();
    return (given.List === 'Blocked' ? blocked : allowed).map((entry) => ({
      Entry: entry,
      Type: types[kindOfEntry(entry)],
    }));
  },
});
