/** Remove-LdapDirectory: nobody is looked up elsewhere any more. */
import { z } from 'zod';
import { declareCommand } from '../../command.ts';
import { storageGroupsOf } from '../../objects.ts';
import { flag } from '../../schemas.ts';
import { setDirectory, unbindMailbox } from '../ldap-directory.ts';

export const removeLdapDirectory = declareCommand({
  name: 'Remove-LdapDirectory',
  synopsis: 'Looks nobody up in the LDAP directory any more.',
  description:
    'Mailboxes and their mail stay, and take mail as before. Whoever had his password in the directory cannot log in until Set-Mailbox gives him one. The directory itself is not touched.',
  parameters: () =>
    z.strictObject({
      ResetBindings: flag(
        'Forgets whose each mailbox is there, too: before a directory whose entries have other GUIDs.',
      ),
    }),
  permission: 'Server Administrator',
  change: { asks: true, describe: () => 'Look nobody up in the LDAP directory any more' },
  examples: [{ line: 'Remove-LdapDirectory', what: 'Asks first.' }],
  handler: async (context, { ResetBindings: resets }) => {
    await setDirectory(context, null);
    for (const { name } of resets ? storageGroupsOf(await context.register()) : [])
      await unbindMailbox(context, name, null);
  },
});
