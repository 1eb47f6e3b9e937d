/** Remove-ReceiveConnector: ends the relaying of its devices. */
import { z } from 'zod';
import { receiveConnectorsPart } from '../../../mail/policy/receive-connectors.ts';
import { declareCommand } from '../../command.ts';
import { changePolicy } from '../../policy-storage/stored-policy.ts';
import { connectorAmong, receiveConnectorName } from '../receive-connectors.ts';

export const removeReceiveConnector = declareCommand({
  name: 'Remove-ReceiveConnector',
  synopsis: 'Removes a receive connector.',
  description: 'Its devices can then send only to accepted domains. Mail that is already queued is still sent.',
  parameters: () => z.strictObject({ Identity: receiveConnectorName }),
  permission: 'Server Administrator',
  change: { asks: true, describe: ({ Identity: name }) => `Remove receive connector ${name}` },
  examples: [{ line: 'Remove-ReceiveConnector Scanners', what: 'Removes it after confirmation.' }],
  handler: async (context, { Identity: name }) => {
    await changePolicy(context, receiveConnectorsPart, (all) =>
      all.toSpliced(all.indexOf(connectorAmong(all, name)), 1),
    );
  },
});
