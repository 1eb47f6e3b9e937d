/** Get-LdapDirectory: where people are kept by somebody else. */
import { z } from 'zod';
import { declareCommand } from '../../command.ts';
import { directoryColumns, directoryRow, directorySettings } from '../ldap-directory.ts';

export const getLdapDirectory = declareCommand({
  name: 'Get-LdapDirectory',
  synopsis: 'Shows the LDAP directory in which people, aliases and groups are looked up.',
  description: 'Shows how the directory is reached. Nothing is shown where there is none.',
  parameters: () => z.strictObject({}),
  permission: 'View-Only Administrator',
  columns: directoryColumns,
  table: ['Servers', 'BaseDN', 'User', 'RequireTLS'],
  examples: [{ line: 'Get-LdapDirectory', what: 'Shows it.' }],
  handler: async (context) => {
    const settings = await directorySettings(context);
    return settings === null ? [] : [directoryRow(settings)];
  },
});
