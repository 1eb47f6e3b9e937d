/** Get-ClusterToken: the tokens by which machines may join, and what became of them. */
import { declareCommand } from '../../command.ts';
import { tokenColumns, tokenRow } from '../cluster-tokens.ts';

export const getClusterToken = declareCommand({
  name: 'Get-ClusterToken',
  synopsis: 'Lists the join tokens for new machines.',
  description:
    'Shows whether each token was used, and when it expires. The tokens themselves are not stored: if you lose one, create a new one.',
  permission: 'View-Only Administrator',
  columns: tokenColumns,
  examples: [{ line: 'Get-ClusterToken', what: 'Shows all of them.' }],
  handler: async (context) => {
    const { joining = {} } = await context.register();
    const valid = Object.entries(joining).filter(([, { expiresMs }]) => Date.now() < expiresMs);
    return valid.map(([id, record]) => tokenRow(id, record));
  },
});
