/** Get-ReceiveConnector: lists the devices that may relay. */
import { z } from 'zod';
import { receiveConnectorsPart } from '../../../mail/policy/receive-connectors.ts';
import { declareCommand } from '../../command.ts';
import { readPolicy } from '../../policy-storage/stored-policy.ts';
import { connectorAmong, receiveConnectorName } from '../receive-connectors.ts';

export const getReceiveConnector = declareCommand({
  name: 'Get-ReceiveConnector',
  synopsis: 'Lists the devices that may relay mail without a login.',
  description: 'Mail for accepted domains, and mail of users who log in, needs no receive connector.',
  parameters: () => z.strictObject({ Identity: receiveConnectorName.optional() }),
  permission: 'View-Only Administrator',
  columns: [
    { name: 'Identity', type: 'text', description: 'The name of the connector.' },
    { name: 'RemoteIPRanges', type: 'list', description: 'The addresses of its devices.' },
    { name: 'Enabled', type: 'boolean', description: 'Whether they may relay.' },
  ],
  examples: [{ line: 'Get-ReceiveConnector', what: 'Lists all.' }],
  handler: async (context, { Identity: wanted }) => {
    const all = await readPolicy(context, receiveConnectorsPart);
    const shown = wanted === undefined ? all : [connectorAmong(all, wanted)];
    return shown.map(({ name, ranges, isEnabled }) => ({ Identity: name, RemoteIPRanges: ranges, Enabled: isEnabled }));
  },
});
