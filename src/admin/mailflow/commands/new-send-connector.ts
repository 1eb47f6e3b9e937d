/** New-SendConnector: creates a route for outgoing mail. */
import { z } from 'zod';
import { Problem } from '../../../base/problem.ts';
import { declareCommand } from '../../command.ts';
import { quoted } from '../../objects.ts';
import { listConnectors } from '../connector-list.ts';
import { optionParameters } from '../connector-options.ts';
import { mustCarryMail } from '../relay-domains.ts';
import {
  changedConnector,
  connectorColumns,
  connectorName,
  connectorParameters,
  connectorRow,
  setConnector,
} from '../send-connectors.ts';

export const newSendConnector = declareCommand({
  name: 'New-SendConnector',
  synopsis: 'Creates a send connector for outgoing mail, direct or through a smarthost.',
  description:
    'Authenticated users can then send to these domains. Their mail is stored on every copy until it is delivered, and any hub can send it. Without a send connector, no mail is sent out.',
  parameters: () =>
    z.strictObject({
      Name: connectorName,
      ...connectorParameters.partial().shape,
      AddressSpaces: connectorParameters.shape.AddressSpaces,
      SmartHosts: connectorParameters.shape.SmartHosts.default([]),
      ...optionParameters,
    }),
  positional: ['Name'],
  permission: 'Server Administrator',
  change: { asks: false, describe: ({ Name: name }) => `Create send connector ${name}` },
  columns: connectorColumns,
  table: ['Identity', 'AddressSpaces', 'SmartHosts', 'Enabled'],
  examples: [
    {
      line: "New-SendConnector out -AddressSpaces '*' -SmartHosts relay.example.net:587 -AuthenticationCredential us -Password",
      what: "Relays all outgoing mail through a provider's server, and prompts for its password.",
    },
    { line: "New-SendConnector out -AddressSpaces '*'", what: "Delivers directly to each domain's servers." },
  ],
  handler: async (context, { Name: name, ...given }) => {
    const isThere = (await listConnectors(context)).some((each) => each.name.toLowerCase() === name.toLowerCase());
    if (isThere)
      throw new Problem(
        'ConnectorExists',
        `Cannot create send connector ${quoted(name)}: it exists. Change it with Set-SendConnector.`,
      );
    const empty = {
      name,
      addressSpaces: [],
      smartHosts: [],
      user: null,
      fqdn: null,
      requiresTls: false,
      isEnabled: true,
    };
    const connector = { password: null, ...changedConnector(empty, given) };
    if (connector.isEnabled) await mustCarryMail(context, connector.addressSpaces);
    await setConnector(context, name, connector);
    return [connectorRow(connector)];
  },
});
