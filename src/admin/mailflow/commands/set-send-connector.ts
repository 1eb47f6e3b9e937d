/** Set-SendConnector: changes a route for outgoing mail. */
import { z } from 'zod';
import { declareCommand } from '../../command.ts';
import { findConnector } from '../connector-list.ts';
import { optionParameters } from '../connector-options.ts';
import { mustCarryMail } from '../relay-domains.ts';
import { changedConnector, connectorName, connectorParameters, setConnector } from '../send-connectors.ts';

export const setSendConnector = declareCommand({
  name: 'Set-SendConnector',
  synopsis: 'Changes a send connector.',
  description:
    'Omitted settings are unchanged. Queued mail uses the new route at its next retry; Retry-Queue retries it now.',
  parameters: () =>
    z.strictObject({
      Identity: connectorName,
      ...connectorParameters.partial().shape,
      ...optionParameters,
    }),
  permission: 'Server Administrator',
  change: { asks: false, describe: ({ Identity: identity }) => `Change send connector ${identity}` },
  examples: [
    { line: 'Set-SendConnector out -SmartHosts relay2.example.net:587', what: 'Switches to another server.' },
    {
      line: 'Set-SendConnector out -MaxOutboundConnections 3 -IPVersion IPv4',
      what: 'Uses three connections, by IPv4.',
    },
    { line: 'Set-SendConnector out -Enabled:false', what: 'Disables the connector.' },
  ],
  handler: async (context, { Identity: identity, ...given }) => {
    const connector = await findConnector(context, identity);
    const changed = changedConnector(connector, given);
    const isOpened =
      changed.isEnabled && (!connector.isEnabled || changed.addressSpaces.join() !== connector.addressSpaces.join());
    if (isOpened) await mustCarryMail(context, changed.addressSpaces);
    await setConnector(context, connector.name, changed);
  },
});
