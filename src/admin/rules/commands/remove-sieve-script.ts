/** Remove-SieveScript: deletes a script, also the active one. */
import { z } from 'zod';
import { ruleMethods } from '../../../copy-api/rule-methods.ts';
import { declareCommand } from '../../command.ts';
import { changeScript, ownerText, scriptName, scriptOwner } from '../script-owners.ts';

export const removeSieveScript = declareCommand({
  name: 'Remove-SieveScript',
  synopsis: 'Removes a mail rule (Sieve script).',
  description: 'A script that includes the removed one fails from then on, unless it includes it with :optional.',
  parameters: () => z.strictObject({ Identity: scriptName, Mailbox: scriptOwner }),
  permission: 'Server Administrator',
  confinedTo: 'domains',
  change: {
    asks: true,
    describe: ({ Identity: name, Mailbox: mailbox }) => `Remove the script ${name} of ${ownerText(mailbox)}`,
  },
  examples: [{ line: 'Remove-SieveScript old -Mailbox anna@example.test', what: "Removes one of Anna's scripts." }],
  handler: (context, { Identity: name, Mailbox: mailbox }) =>
    changeScript(context, mailbox, ruleMethods.removeScript, (owner) => ({ owner, name })),
});
