/** Set-ImapSettings: what holds for all doors of mail programs. */
import { z } from 'zod';
import { Problem } from '../../base/problem.ts';
import { setImap } from '../../cluster/register/configuration-changes.ts';
import { declareCommand } from '../command.ts';
import { connectionParameters, givenConnections } from '../connection-parameters.ts';
import { mustWriteThirdLevel } from '../local-copy.ts';

export const setImapSettings = declareCommand({
  name: 'Set-ImapSettings',
  synopsis: 'Sets how many mail programs may be connected, and how they may log in.',
  description:
    'Sets how many connections by IMAP each host with the role access takes at once, in sum and from one address. Whoever comes beyond it hears that there are too many. Every host learns it within a few seconds; connections that are there stay. After a takeover everybody may come to one host, so the sum is that of all people, not of a third of them.',
  parameters: () =>
    z.strictObject({
      ...connectionParameters,
      ScramLogin: z
        .boolean()
        .describe(
          'true: offers SCRAM-SHA-256 for IMAP and submission, by which no password is sent, as soon as everybody has logged in once or has got a new password, and never beside an LDAP directory. It has a price: from a stolen disk a password is guessed faster than without it. false: off, as by default.',
        )
        .optional(),
    }),
  permission: 'Server Administrator',
  change: { asks: false, describe: () => 'Change the settings of all hosts with the role access' },
  columns: [],
  table: [],
  examples: [
    {
      line: 'Set-ImapSettings -TrustedAddresses 192.0.2.7,10.0.0.0/8',
      what: 'A webmail server and an office have as many connections as they need.',
    },
    { line: 'Set-ImapSettings -MaxConnectionFromSingleIP 50', what: 'Everybody else has 50.' },
    { line: 'Set-ImapSettings -ScramLogin:true', what: 'Offers logins in which no password is sent.' },
  ],
  handler: async (context, { ScramLogin: offersScram, ...parameters }) => {
    const cannot = 'Cannot change the settings of mail programs';
    const settings = { ...givenConnections(parameters), ...(offersScram === undefined ? {} : { offersScram }) };
    if (Object.keys(settings).length === 0)
      throw new Problem('NothingToSet', `${cannot}: nothing was given. Get-Help Set-ImapSettings lists what there is.`);
    mustWriteThirdLevel(await context.register(), cannot);
    await context.changeRegister((document) => setImap(document, settings));
    return [];
  },
});
