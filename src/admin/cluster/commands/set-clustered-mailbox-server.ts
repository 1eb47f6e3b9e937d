/**
 * Set-ClusteredMailboxServer: the addresses that lead people to a clustered mailbox server, whichever host serves it.
 */
import { z } from 'zod';
import { Problem } from '../../../base/problem.ts';
import { declareCommand } from '../../command.ts';
import { findServer } from '../../objects.ts';
import { name } from '../../schemas.ts';
import { addressParameters, changeMovingAddresses } from '../moving-addresses.ts';

export const setClusteredMailboxServer = declareCommand({
  name: 'Set-ClusteredMailboxServer',
  synopsis: 'Gives a clustered mailbox server addresses that move to the host where people reach it.',
  description:
    'The addresses belong to one of its machines at a time: one whose front ends are open, and the one that serves if it is among these. When that machine fails, another one has them within the time of a failover. Each is free, and in a subnet where all these machines have an address; with the length of the subnet behind it, as in 192.0.2.20/24, it goes to the network card of that subnet. The machines add it to the card themselves, which takes the right CAP_NET_ADMIN, or run a program of yours. Addresses that are given replace those from before.',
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
      what: 'People reach mbx01 at this address from now on, whichever machine serves it.',
    },
    {
      line: 'Set-ClusteredMailboxServer mbx01 -Address 192.0.2.20/24,2001:db8::20/64',
      what: 'The same with IPv6.',
    },
    { line: 'Set-ClusteredMailboxServer mbx01 -Address none', what: "People use the machines' own addresses." },
  ],
  handler: async (context, { Identity: identity, ...given }) => {
    const server = findServer(await context.register(), identity);
    if (given.Address === undefined && given.AddressCommand === undefined) {
      const cannot = `Cannot change the addresses of ${server.name}`;
      throw new Problem('NothingToSet', `${cannot}: nothing was given. Give -Address or -AddressCommand.`);
    }
    await changeMovingAddresses(context, server.name, given);
  },
});
