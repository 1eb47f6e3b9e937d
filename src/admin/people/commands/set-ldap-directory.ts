/** Set-LdapDirectory: people log in with the passwords that they have in an organisation's directory. */
import { z } from 'zod';
import { Problem } from '../../../base/problem.ts';
import { declareCommand } from '../../command.ts';
import {
  askDirectoryFrom,
  changedDirectory,
  directoryParameters,
  directorySettings,
  setDirectory,
} from '../ldap-directory.ts';

export const setLdapDirectory = declareCommand({
  name: 'Set-LdapDirectory',
  synopsis: 'Sets the LDAP directory in which people, aliases and groups are looked up.',
  description:
    'Works with Active Directory and OpenLDAP. People who are there log in with the password that they have there, and get a mailbox with their first mail or login. Mail to the aliases and groups there reaches their mailboxes. Mailboxes that have a password of their own keep it. What is not given stays as it is. All hosts follow within a few seconds.',
  parameters: () =>
    z.strictObject({
      Servers: directoryParameters.Servers.optional(),
      BaseDN: directoryParameters.BaseDN.optional(),
      User: directoryParameters.User.optional(),
      Password: directoryParameters.Password.optional(),
      RecipientFilter: directoryParameters.RecipientFilter.optional(),
      RequireTLS: directoryParameters.RequireTLS.optional(),
      CertificateAuthority: directoryParameters.CertificateAuthority.optional(),
    }),
  permission: 'Server Administrator',
  change: { asks: false, describe: () => 'Change how the LDAP directory is reached' },
  examples: [
    {
      line: 'Set-LdapDirectory -Servers ldaps://dc1.example.org,ldaps://dc2.example.org -BaseDN dc=example,dc=org -User holdfast@example.org -Password',
      what: 'Looks people up in Active Directory, and asks for the password of the account that does it.',
    },
    {
      line: "Set-LdapDirectory -RecipientFilter '(memberOf=cn=mail,ou=groups,dc=example,dc=org)'",
      what: 'Only for the members of one group.',
    },
  ],
  handler: async (context, given) => {
    if (Object.values(given).every((each) => each === undefined))
      throw new Problem(
        'NothingToSet',
        'Cannot change the directory: nothing was given. Get-Help Set-LdapDirectory lists what there is.',
      );
    const settings = changedDirectory(await directorySettings(context), given);
    const { fault, isInvalid } = await askDirectoryFrom(context, context.hostName, settings, null);
    if (fault !== null && isInvalid) throw new Problem('ParameterInvalid', fault);
    await setDirectory(context, settings);
    if (fault !== null) context.reportProgress(`It is set, but does not work yet. ${fault}`);
  },
});
