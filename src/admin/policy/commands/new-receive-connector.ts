/** New-ReceiveConnector: lets devices send to other domains without a login. */
import { z } from 'zod';
import { Problem } from '../../../base/problem.ts';
import { receiveConnectorsPart } from '../../../mail/policy/receive-connectors.ts';
import { declareCommand } from '../../command.ts';
import { adminLimits } from '../../limits.ts';
import { changePolicy } from '../../policy-storage/stored-policy.ts';
import { checkedRanges, isNamed, receiveConnectorName, remoteRanges } from '../receive-connectors.ts';

export const newReceiveConnector = declareCommand({
  name: 'New-ReceiveConnector',
  synopsis: 'Lets devices relay mail by their IP address, without a login.',
  description:
    'For printers, scanners and applications that cannot log in. They connect to the SMTP port, and must send from an accepted domain. Their mail is signed with DKIM and leaves by a send connector. Wide ranges are refused.',
  parameters: () => z.strictObject({ Name: receiveConnectorName, RemoteIPRanges: remoteRanges }),
  positional: ['Name'],
  permission: 'Server Administrator',
  change: { asks: false, describe: ({ Name: name }) => `Create receive connector ${name}` },
  examples: [
    { line: 'New-ReceiveConnector Scanners -RemoteIPRanges 10.0.5.20,10.0.5.21', what: 'Lets two scanners relay.' },
  ],
  handler: async (context, { Name: name, RemoteIPRanges: given }) => {
    const ranges = await checkedRanges(context, given);
    const cannot = `Cannot create the receive connector ${name}`;
    await changePolicy(context, receiveConnectorsPart, (all) => {
      if (all.some((each) => isNamed(each, name)))
        throw new Problem('ConnectorExists', `${cannot}: it exists. Change it with Set-ReceiveConnector.`);
      if (all.length >= adminLimits.receiveConnectors)
        throw new Problem('TooManyEntries', `${cannot}: ${all.length} exist. Add the addresses to one of them.`);
      return [...all, { name, ranges, isEnabled: true }];
    });
  },
});
