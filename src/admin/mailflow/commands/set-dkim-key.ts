/** Set-DkimKey: whether a key signs, for those who know better than DNS. */
import { z } from 'zod';
import { dkimSignings } from '../../../mail/transit/dkim-key.ts';
import { declareCommand } from '../../command.ts';
import { changeKey, findKey, keyDomain, keySelector } from '../dkim-keys.ts';

export const setDkimKey = declareCommand({
  name: 'Set-DkimKey',
  synopsis: 'Sets whether mail is signed with a key.',
  description:
    'A key signs by itself as soon as its line is in DNS. Where the hubs cannot ask the DNS of the world, say Always once the line is there. Never goes back to the key before.',
  parameters: () =>
    z.strictObject({
      Domain: keyDomain,
      Selector: keySelector.optional().describe('Which key; needed only when the domain has several.'),
      Signing: z.enum(dkimSignings).describe('Auto: as soon as its line is in DNS. Always. Never.'),
    }),
  positional: ['Domain'],
  aliases: { DomainName: 'Domain', Identity: 'Domain' },
  permission: 'Server Administrator',
  change: {
    asks: false,
    describe: ({ Domain: domain, Signing: signing }) => `Sign with the key of ${domain}: ${signing}`,
  },
  examples: [{ line: 'Set-DkimKey example.org -Signing Always', what: 'Signs without asking DNS.' }],
  handler: async (context, { Domain: domain, Selector: selector, Signing: signing }) => {
    const key = await findKey(context, domain, selector);
    await changeKey(context, key, { ...key, signing });
  },
});
