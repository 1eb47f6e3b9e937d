/** Get-ImapSettings: what is set for all doors of mail programs. */
import { z } from 'zod';
import { defaultImapConnections } from '../../base/connection-limits.ts';
import { type Column, declareCommand } from '../command.ts';
import { connectionColumns, shownConnections } from '../connection-parameters.ts';

const columns: readonly Column[] = [
  ...connectionColumns,
  { name: 'ScramLogin', type: 'boolean', description: 'Whether SCRAM-SHA-256 is offered when everybody has his keys.' },
];

export const getImapSettings = declareCommand({
  name: 'Get-ImapSettings',
  synopsis: 'Shows how many mail programs may be connected, and how they may log in.',
  description:
    'Shows how many connections by IMAP each host with the role access takes at once, in sum and from one address.',
  parameters: () => z.strictObject({}),
  permission: 'View-Only Administrator',
  columns,
  table: columns.map(({ name }) => name),
  examples: [{ line: 'Get-ImapSettings', what: 'Shows all of it.' }],
  handler: async (context) => {
    const { imap } = await context.register();
    return [{ ...shownConnections({ ...defaultImapConnections, ...imap }), ScramLogin: imap?.offersScram === true }];
  },
});
