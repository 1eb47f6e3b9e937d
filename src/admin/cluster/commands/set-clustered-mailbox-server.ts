/** Set-ClusteredMailboxServer: sets the floating addresses of a clustered mailbox server. */

import { z } from 'zod';
import { declareCommand } from '../../command.ts';
import { findServer } from '../../objects.ts';
import { name } from '../../parameters/schemas.ts';
import { nothingGiven } from '../../parameters/setting-parameters.ts';
import { addressParameters, changeMovingAddresses, changesAddresses } from '../floating-addresses.ts';

export const setClusteredMailboxServer = declareCommand({
  name: 'Set-ClusteredMailboxServer',
  synopsis: 'Sets the floating IP addresses of a clustered mailbox server.',
  description:
    'One of its machines holds the addresses at a time: one with working front ends, preferably the active one. If that machine fails, another takes them over within the failover time. With -SpreadAddresses, different machines hold them, and an address returns to its machine when that has been healthy for 30 seconds. Each address must be unused and in a subnet where all these machines have an address; with a prefix length, as in 192.0.2.20/24, it is added to the interface of that subnet. The machines add it themselves, which needs the CAP_NET_ADMIN capability, or run a program of yours. The given addresses replace the previous ones.',
  parameters: () =>
    z.strictObject({
      Identity: name('The clustered mailbox server.'),
      ...addressParameters,
    }),
  permission: 'Server Administrator',
  change: { asks: false, describe: ({ Identity: identity }) => `Change the addresses of ${identity}` },
  examples: [
    {
      line: 'Set-ClusteredMailboxServer mbx01 -Address 192.0.2.20',
      what: 'Users reach mbx01 at this address, whichever machine is active.',
    },
    {
      line: 'Set-ClusteredMailboxServer mbx01 -Address 192.0.2.20/24,2001:db8::20/64',
      what: 'The same with IPv6.',
    },
    {
      line: 'Set-ClusteredMailboxServer mbx01 -Address 192.0.2.20,192.0.2.21 -SpreadAddresses:true',
      what: 'Two machines hold one address each, so a failure disconnects half of the clients.',
    },
    { line: 'Set-ClusteredMailboxServer mbx01 -Address none', what: "Users connect to the machines' own addresses." },
  ],
  handler: async (context, { Identity: identity, ...given }) => {
    const server = findServer(await context.register(), identity);
    if (!changesAddresses(given)) {
      const cannot = `Cannot change the addresses of ${server.name}`;
      throw nothingGiven(cannot, 'Give -Address, -AddressCommand or -SpreadAddresses');
    }
    await changeMovingAddresses(context, server.name, given);
  },
});
