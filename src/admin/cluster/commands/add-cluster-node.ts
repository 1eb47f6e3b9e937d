/**
 * Add-ClusterNode: adds a prepared machine to the running cluster. Every host gets its address, now or later from the
 * register. With the mailbox role it gets a vote, but no copy until Enable-StorageGroupCopy. Every step is idempotent,
 * so an interrupted command can be run again.
 */

import { z } from 'zod';
import { isProblem, Problem, temporaryProblem } from '../../../base/problem.ts';
import type { RequestOf } from '../../../base/wire/method.ts';
import { refuseDuringReplacement } from '../../../cluster/credentials/replacement.ts';
import { beginReplacement } from '../../../cluster/placement/node-replacement.ts';
import { addMachine, placeNode, readmitNode } from '../../../cluster/register/configuration/configuration-changes.ts';
import type { AcceptorPlace } from '../../../cluster/register/document-records.ts';
import { changeAll, changeVotes, nextPlaces, nextWitness, notifyReachableHosts } from '../../cluster-nodes.ts';
import { declareCommand } from '../../command.ts';
import type { AdminContext, ConfiguredHost } from '../../context.ts';
import { descriptionMethods } from '../../host-methods.ts';
import { networkCalled } from '../../network-facts.ts';
import { sameName } from '../../objects.ts';
import { addressOfMachine, name, nameOfHost } from '../../parameters/schemas.ts';
import { registerHostKey } from '../host-key.ts';
import { inheritCopies, replaceableNode, rolesOfNode } from '../node-replacement.ts';
import { witnessParameters } from '../quorum-parameters.ts';

const port = z.int().min(1).max(65_535).optional();
const hostRoles = z
  .array(z.enum(['mailbox', 'hub', 'access', 'witness']))
  .min(1, 'at least one')
  .describe('Its roles: mailbox, hub, access, witness. Default: those of the existing nodes.');

export const addClusterNode = declareCommand({
  name: 'Add-ClusterNode',
  synopsis: 'Adds a node to the cluster.',
  description:
    "The machine's service must already be running, with a certificate from this cluster's CA in its data folder. Every host adds the node to its holdfast.yaml without a restart; the node then gets a vote and becomes one of the redundant machines. An unreachable host reads the change from the register when it returns. If another node is down, the witness keeps its vote, and that node has none until it returns. Without -Replace the node has no copy yet: add one with Enable-StorageGroupCopy. If the command is interrupted, run it again. With -Roles it adds a hub, a front end or a witness, without a copy or a vote. For an existing host, it registers the current certificate, after `init-host` has recreated the host's folder.",
  parameters: () =>
    z.strictObject({
      Identity: nameOfHost('The name of the host, as in its certificate.'),
      Address: addressOfMachine('Its address; administrators and hosts without a list of networks use it.'),
      NetworkAddresses: z
        .array(name('NETWORK=ADDRESS').regex(/^[^=]+=[^=]+$/, 'NETWORK=ADDRESS, such as Private=10.10.10.3'))
        .max(8, 'at most eight')
        .optional()
        .describe('Its address on each network, as NETWORK=ADDRESS; required if holdfast.yaml lists networks.'),
      Roles: hostRoles.optional(),
      ClusterPort: port.describe('The port of its service. Default: that of the existing nodes.'),
      CopyPort: port.describe(
        'Gives its copies ports of their own, from this one on. Default: as on the existing nodes.',
      ),
      Replace: name('The node whose place it takes, as with New-ClusterToken -Replace.').optional(),
      ...witnessParameters,
    }),
  permission: 'Server Administrator',
  change: { asks: false, describe: ({ Identity: identity }) => `Make ${identity} a node of the cluster` },
  examples: [
    {
      line: 'Add-ClusterNode mbx01-node3 -Address 192.0.2.13 -NetworkAddresses Private=10.10.10.3,Public=192.0.2.13',
      what: 'Adds a third node; its vote replaces the witness.',
    },
    { line: 'Add-ClusterNode hub2 -Address 192.0.2.21 -Roles hub,access', what: 'Adds another front end.' },
  ],
  handler: async (context, parameters) => {
    const { Identity: identity, Replace: replaced } = parameters;
    const old = replaced === undefined ? undefined : await replaceableNode(context, replaced, identity);
    const entry = entryOf(context, { ...parameters, Roles: parameters.Roles ?? rolesOfNode(context, old) });
    refuseDuringReplacement(await context.register(), `Cannot add ${entry.name}`);
    const isNode = entry.roles.includes('mailbox');
    if (old !== undefined && !isNode)
      throw new Problem('ParameterInvalid', `Cannot replace ${old}: ${entry.name} needs the role mailbox for that.`);
    const acceptors = await context.acceptorReports();
    const next = await nextWitness(context, parameters, acceptors);
    const places = isNode
      ? await nextPlaces(context, acceptors, { joining: entry.name, leaving: old }, next)
      : undefined;
    const addresses = addressesOf(context, parameters.NetworkAddresses ?? []);
    const others = context.configuration.hosts.map((host) => host.name).filter((host) => host !== entry.name);
    const { version } = await context.register();
    const order = { entry, addresses, witness: next.named, version };
    const told = await tellOthers(context, others, order);
    const { name: host, ...place } = { ...entry, addresses };
    await changeAll(context, () => [
      (document) => readmitNode(document, host),
      (document) => placeNode(document, host, place),
    ]);
    context.reportProgress(`${entry.name} is now known to ${told.join(', ')}`);
    await noteKey(context, entry);
    if (old !== undefined) await context.changeRegister((document) => beginReplacement(document, old, entry.name));
    if (isNode) await letServe(context, entry.name, places);
    context.reportProgress(isNode ? `${entry.name} is a node` : `${entry.name} belongs to the cluster`);
    if (old !== undefined) await inheritCopies(context, old, entry.name);
  },
});

/** Problem('NetworksUnfit') is thrown before any host has applied the change. */
async function tellOthers(
  context: AdminContext,
  others: readonly string[],
  order: RequestOf<typeof descriptionMethods.addHost>,
): Promise<readonly string[]> {
  try {
    return await notifyReachableHosts(context, others, descriptionMethods.addHost, order);
  } catch (error) {
    if (!isProblem(error) || error.code !== 'NetworksUnfit') throw error;
    const wanted = context.networks.networks.map((network) => `'${network.name}=ADDRESS'`).join(',');
    throw new Problem(
      'NetworksUnfit',
      `Cannot add ${order.entry.name}: its addresses do not fit the networks of the cluster. Give its address on each network: -NetworkAddresses ${wanted}.`,
      { cause: error },
    );
  }
}

async function letServe(context: AdminContext, host: string, places: readonly AcceptorPlace[] | undefined) {
  await changeVotes(context, places);
  await changeAll(context, (document) =>
    Object.keys(document.clusteredMailboxServers).map((server) => (each) => addMachine(each, server, host)),
  );
}

/** Problem('NodeDoesNotAnswer') */
async function noteKey(context: AdminContext, host: ConfiguredHost): Promise<void> {
  if (!(await registerHostKey(context, host.name))) throw doesNotAnswer(host);
}

interface EntryParameters {
  readonly Identity: string;
  readonly Address: string;
  readonly Roles?: readonly string[] | undefined;
  readonly ClusterPort?: number | undefined;
  readonly CopyPort?: number | undefined;
}

/**
 * The new entry is like those of the existing nodes, except for the name, the address and any given ports.
 * Problem('NodeExists' | 'AddressOfHost' | 'NoNodeToBeLike')
 */
function entryOf(context: AdminContext, parameters: EntryParameters): ConfiguredHost {
  const { Identity: identity, Address: address, Roles: wanted } = parameters;
  const { hosts } = context.configuration;
  const present = hosts.find((host) => sameName([host.name], identity) !== undefined);
  if (present !== undefined && (present.address !== address || !hasRoles(present, wanted ?? present.roles))) {
    throw new Problem(
      'NodeExists',
      `Cannot add ${identity}: a host of this name is at ${present.address} (${present.roles.join(', ')}). If that one is lost, evict it first with Remove-ClusterNode.`,
    );
  }
  const like = present ?? hosts.find(({ roles }) => roles.includes('mailbox'));
  if (like === undefined)
    throw new Problem('NoNodeToBeLike', `Cannot add ${identity}: ${context.hostName} has no node configured.`);
  const clusterPort = parameters.ClusterPort ?? like.clusterPort;
  const other = hosts.find((host) => host !== present && host.address === address && host.clusterPort === clusterPort);
  if (other !== undefined) {
    throw new Problem(
      'AddressOfHost',
      `Cannot add ${identity}: ${other.name} is at ${address}:${clusterPort}. Give the machine's own address.`,
    );
  }
  const roles = wanted ?? like.roles;
  const first = parameters.CopyPort;
  const copyPorts = Object.entries(like.copyPorts).map(([group, known], index) => [
    group,
    first ? first + index : known,
  ]);
  return {
    name: present?.name ?? identity,
    roles,
    address,
    clusterPort,
    copyPorts: (roles.includes('mailbox') ? Object.fromEntries(copyPorts) : {}) as Record<string, number>,
  };
}

function hasRoles({ roles }: ConfiguredHost, wanted: readonly string[]): boolean {
  return roles.length === wanted.length && wanted.every((role) => roles.includes(role));
}

/** Problem('NetworkUnknown') */
function addressesOf(context: AdminContext, given: readonly string[]): Record<string, string> {
  return Object.fromEntries(
    given.map((each) => {
      const [called = '', address = ''] = each.split('=');
      return [networkCalled(context.networks, called).name, address];
    }),
  );
}

function doesNotAnswer({ name: host, address, clusterPort }: ConfiguredHost): Problem {
  return temporaryProblem(
    'NodeDoesNotAnswer',
    `Cannot give ${host} a vote: it does not answer at ${address}:${clusterPort}. Start it with its folder, then run the command again.`,
  );
}
