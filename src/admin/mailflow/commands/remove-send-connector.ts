/** Remove-SendConnector: removes a route for outgoing mail. */
import { z } from 'zod';
import { declareCommand } from '../../command.ts';
import { findConnector } from '../connector-list.ts';
import { connectorName, setConnector } from '../send-connectors.ts';

export const removeSendConnector = declareCommand({
  name: 'Remove-SendConnector',
  synopsis: 'Removes a send connector.',
  description:
    'Mail for its domains is then rejected, unless another connector covers them. Queued mail is kept, and bounces if there is still no route after two days.',
  parameters: () => z.strictObject({ Identity: connectorName }),
  permission: 'Server Administrator',
  change: { asks: true, describe: ({ Identity: identity }) => `Remove send connector ${identity}` },
  examples: [{ line: 'Remove-SendConnector out', what: 'Removes it.' }],
  handler: async (context, { Identity: identity }) => {
    const { name } = await findConnector(context, identity);
    await setConnector(context, name, null);
  },
});
