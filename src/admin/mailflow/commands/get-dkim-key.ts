/** Get-DkimKey: the signing keys and their DNS records. */
import { z } from 'zod';
import { canonicalDomain } from '../../../mail/address.ts';
import { declareCommand } from '../../command.ts';
import { keyColumns, keyRows, listKeys, publishedKeys } from '../dkim-keys.ts';
import { keyDomain } from '../mailflow-parameters.ts';

export const getDkimKey = declareCommand({
  name: 'Get-DkimKey',
  synopsis: 'Shows the DKIM signing keys and their DNS records.',
  description:
    'Shows the keys, whether their DNS records are published, and which keys are used for signing. The private key is never shown.',
  parameters: () => z.strictObject({ Domain: keyDomain.optional() }),
  positional: ['Domain'],
  aliases: { DomainName: 'Domain', Identity: 'Domain' },
  permission: 'View-Only Administrator',
  confinedTo: 'domains',
  columns: keyColumns,
  table: ['Domain', 'Selector', 'Algorithm', 'Signing', 'Published', 'Signs'],
  examples: [
    { line: 'Get-DkimKey', what: 'Lists them.' },
    { line: 'Get-DkimKey example.org -Format List', what: 'Prints the DNS records.' },
  ],
  handler: async (context, { Domain: domain }) => {
    const keys = await listKeys(context);
    const rows = keyRows(keys, await publishedKeys(context, keys));
    return domain === undefined ? rows : rows.filter((row) => row['Domain'] === canonicalDomain(domain));
  },
});
