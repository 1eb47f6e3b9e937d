/**
 * Enable-ContinuousReplicationHostName: adds a named address to a node for traffic between nodes, mainly log shipping
 * and seeding. It is run once per node and network. The name exists only in the cluster, not in DNS or a directory.
 */
import { z } from 'zod';
import { Problem } from '../../../base/problem.ts';
import { parseIpAddress } from '../../../base/wire/ip-address.ts';
import { MAX_NETWORK_PRIORITY } from '../../../cluster/limits.ts';
import { addressOn, type ClusterNetwork, defaultHeartbeat } from '../../../cluster/networks/cluster-network.ts';
import { freePriority, networkOfSubnet } from '../../../cluster/networks/network-changes.ts';
import { declareCommand } from '../../command.ts';
import type { AdminContext } from '../../context.ts';
import { findServer, hostNotFound, sameName } from '../../objects.ts';
import { name, nameOfHost } from '../../parameters/schemas.ts';
import { applyToNetworks } from '../cluster-networks.ts';

const USUAL_PREFIX = { v4: 24, v6: 64 } as const;

export const enableContinuousReplicationHostName = declareCommand({
  name: 'Enable-ContinuousReplicationHostName',
  synopsis: 'Adds an address to a node for log shipping and seeding.',
  description:
    "The address must already be on one of the node's interfaces. If it is in the subnet of a network that carries traffic between nodes, the node joins that network; otherwise a private network is created from -Network, -PrefixLength and -Priority. Log shipping uses it once another node has an address there and no network with a lower priority number is up. Update-StorageGroupCopy accepts the name in -DataHostNames. All hosts must be reachable; none is restarted.",
  parameters: () =>
    z.strictObject({
      Identity: name('The clustered mailbox server.'),
      TargetMachine: name('The node.'),
      HostName: nameOfHost('The name of this address.'),
      IPv4Address: name('A static address of the node (IPv6 is also accepted).'),
      Network: name('The name of a new network.').optional(),
      PrefixLength: z.int().min(1).max(128).optional().describe('For a new network. Default: 24, or 64 for IPv6.'),
      Priority: z
        .int()
        .min(1)
        .max(MAX_NETWORK_PRIORITY)
        .optional()
        .describe('For a new network. Default: the lowest free number.'),
    }),
  positional: ['Identity', 'TargetMachine'],
  permission: 'Server Administrator',
  change: {
    asks: false,
    describe: ({ TargetMachine: machine, HostName: hostName, IPv4Address: address }) =>
      `Use ${address} of ${machine} as ${hostName} between nodes`,
  },
  examples: [
    {
      line: 'Enable-ContinuousReplicationHostName mbx01 mbx01-node1 -HostName mbx01-node1-repl -IPv4Address 10.10.20.1',
      what: 'Starts a second network between the nodes; repeat it for the other node.',
    },
  ],
  handler: async (context, parameters) => {
    const { Identity: identity, HostName: hostName, IPv4Address: address } = parameters;
    const { redundantMachines } = findServer(await context.register(), identity).record;
    const host = sameName(redundantMachines, parameters.TargetMachine);
    if (host === undefined) throw hostNotFound(parameters.TargetMachine, redundantMachines);
    const network = networkFor(context, host, parameters);
    await applyToNetworks(context, { what: 'enable-name', host, hostName, address, network }, host);
    context.reportProgress(`${hostName} is ${host} on ${network.name}`);
  },
});

interface Wanted {
  readonly HostName: string;
  readonly IPv4Address: string;
  readonly Network?: string | undefined;
  readonly PrefixLength?: number | undefined;
  readonly Priority?: number | undefined;
}

/** Problem('NetworkForClients' | 'AddressKnown' | 'NetworkExists' | 'PrioritiesUsedUp') */
function networkFor(context: AdminContext, host: string, wanted: Wanted): ClusterNetwork {
  const { networks } = context.networks;
  const { IPv4Address: address, HostName: hostName } = wanted;
  const known = networkOfSubnet(networks, address);
  if (known === undefined) return newNetwork(networks, wanted);
  if (known.role === 'public') {
    throw new Problem(
      'NetworkForClients',
      `Cannot use ${address} between nodes: ${known.name} is for clients. Set-ClusterNetwork ${known.name} -Role mixed lets it carry both.`,
    );
  }
  const present = addressOn(known, host);
  const isSame = present === address && known.hostNames?.[host] === hostName;
  if (present === undefined || isSame) return known;
  throw new Problem(
    'AddressKnown',
    `Cannot use ${address} between nodes: ${host} is on ${known.name} with ${present} already, and that network carries log shipping and seeding. No change is needed.`,
  );
}

function newNetwork(networks: readonly ClusterNetwork[], wanted: Wanted): ClusterNetwork {
  const names = networks.map(({ name: known }) => known);
  const called = wanted.Network ?? freeName(names);
  if (sameName(names, called) !== undefined) {
    throw new Problem(
      'NetworkExists',
      `Cannot create a network ${called} for ${wanted.IPv4Address}: a network with this name exists in another subnet. Give another name with -Network.`,
    );
  }
  const priority = wanted.Priority ?? freePriority(networks, MAX_NETWORK_PRIORITY);
  if (priority === undefined) throw new Problem('PrioritiesUsedUp', 'Cannot create a network: no priority is free.');
  const usual = parseIpAddress(wanted.IPv4Address)?.bytes.length === 16 ? USUAL_PREFIX.v6 : USUAL_PREFIX.v4;
  return {
    name: called,
    role: 'private',
    priority,
    prefixLength: wanted.PrefixLength ?? usual,
    heartbeat: defaultHeartbeat,
    addresses: {},
  };
}

function freeName(names: readonly string[]): string {
  let number = 1;
  const called = (): string => (number === 1 ? 'Replication' : `Replication ${number}`);
  while (sameName(names, called()) !== undefined) number += 1;
  return called();
}
