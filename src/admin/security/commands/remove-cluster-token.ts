/** Remove-ClusterToken: a token that fell into wrong hands, or is not needed, opens nothing any more. */
import { z } from 'zod';
import { removeJoinRecord } from '../../../cluster/joining/join-records.ts';
import { declareCommand } from '../../command.ts';
import { name } from '../../schemas.ts';
import { tokenCalled } from '../cluster-tokens.ts';

export const removeClusterToken = declareCommand({
  name: 'Remove-ClusterToken',
  synopsis: 'Makes a token for a new machine useless at once.',
  description:
    'For a token that others may have seen. A machine that has joined with it stays; Remove-ClusterNode evicts it.',
  parameters: () => z.strictObject({ Identity: name('The token, as Get-ClusterToken names it.') }),
  permission: 'Server Administrator',
  change: { asks: false, describe: ({ Identity: identity }) => `Remove the token ${identity}` },
  examples: [{ line: 'Remove-ClusterToken 3f9a01c2', what: 'Nobody joins with it any more.' }],
  handler: async (context, { Identity: identity }) => {
    const id = tokenCalled(await context.register(), identity);
    await context.changeRegister((document) => removeJoinRecord(document, id));
  },
});
