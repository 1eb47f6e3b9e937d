/** Get-SendConnector: the routes of outgoing mail. */
import { z } from 'zod';
import { declareCommand } from '../../command.ts';
import { findConnector, listConnectors } from '../connector-list.ts';
import { connectorColumns, connectorName, connectorRow } from '../send-connectors.ts';

export const getSendConnector = declareCommand({
  name: 'Get-SendConnector',
  synopsis: 'Shows send connectors.',
  description: 'Shows how outgoing mail is routed. Without a send connector, none is sent.',
  parameters: () => z.strictObject({ Identity: connectorName.optional() }),
  permission: 'View-Only Administrator',
  columns: connectorColumns,
  table: ['Identity', 'AddressSpaces', 'SmartHosts', 'Enabled'],
  examples: [{ line: 'Get-SendConnector', what: 'Lists them.' }],
  handler: async (context, { Identity: identity }) => {
    const found = identity === undefined ? await listConnectors(context) : [await findConnector(context, identity)];
    return found.map(connectorRow);
  },
});
