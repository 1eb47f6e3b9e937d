/** Remove-DkimKey: removes a signing key. */
import { z } from 'zod';
import { declareCommand } from '../../command.ts';
import { changeKey, findKey } from '../dkim-keys.ts';
import { keyDomain, keySelector } from '../mailflow-parameters.ts';

export const removeDkimKey = declareCommand({
  name: 'Remove-DkimKey',
  synopsis: 'Removes a DKIM key.',
  description:
    "Mail is then signed with the newest remaining key. Keep the removed key's DNS record for a week: mail in transit is verified against it.",
  parameters: () =>
    z.strictObject({
      Domain: keyDomain,
      Selector: keySelector.optional().describe('The key; required only if the domain has several.'),
    }),
  positional: ['Domain', 'Selector'],
  aliases: { DomainName: 'Domain', Identity: 'Domain' },
  permission: 'Server Administrator',
  change: {
    asks: true,
    describe: ({ Domain: domain, Selector: selector = 'the only one' }) => `Remove DKIM key ${selector} of ${domain}`,
  },
  examples: [{ line: 'Remove-DkimKey example.org -Selector s2025', what: 'Removes the key that was replaced.' }],
  handler: async (context, { Domain: domain, Selector: selector }) => {
    await changeKey(context, await findKey(context, domain, selector), null);
  },
});
