/** Get-DkimKey: by which keys mail is signed, and what DNS must say of them. */
import { z } from 'zod';
import { canonicalDomain } from '../../../mail/address.ts';
import { declareCommand } from '../../command.ts';
import { keyColumns, keyDomain, keyRows, listKeys, publishedKeys } from '../dkim-keys.ts';

export const getDkimKey = declareCommand({
  name: 'Get-DkimKey',
  synopsis: 'Shows the keys by which mail is signed, and their lines for DNS.',
  description:
    'Shows which keys there are, whether DNS has their lines, and which of them sign. The secret half of a key is never shown.',
  parameters: () => z.strictObject({ Domain: keyDomain.optional() }),
  positional: ['Domain'],
  aliases: { DomainName: 'Domain', Identity: 'Domain' },
  permission: 'View-Only Administrator',
  columns: keyColumns,
  table: ['Domain', 'Selector', 'Algorithm', 'Signing', 'Published', 'Signs'],
  examples: [
    { line: 'Get-DkimKey', what: 'Lists them.' },
    { line: 'Get-DkimKey example.org -Format List', what: 'Prints the lines for DNS.' },
  ],
  handler: async (context, { Domain: domain }) => {
    const keys = await listKeys(context);
    const rows = keyRows(keys, await publishedKeys(context, keys));
    return domain === undefined ? rows : rows.filter((row) => row['Domain'] === canonicalDomain(domain));
  },
});
