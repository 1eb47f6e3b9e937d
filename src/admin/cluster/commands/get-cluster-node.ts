/** Get-ClusterNode: one row per node. An evicted node is listed until it is added again, to explain its absence. */

import { z } from 'zod';
import { isOn } from '../../../cluster/copy-name.ts';
import { addressOn } from '../../../cluster/networks/cluster-network.ts';
import { replacementOf } from '../../../cluster/placement/node-replacement.ts';
import { locationOf } from '../../../cluster/placement/placement-changes.ts';
import { isInMaintenance, maintenanceOf } from '../../../cluster/register/configuration/node-maintenance.ts';
import { softwareOf } from '../../../cluster/register/format-level.ts';
import { isEvicted, member, type RegisterDocument } from '../../../cluster/register/register-document.ts';
import { type ClusterFacts, gatherFacts, isServing } from '../../cluster-facts.ts';
import { declareCommand, type Row } from '../../command.ts';
import type { AcceptorReport, AdminContext } from '../../context.ts';
import { hostNotFound, isoTime, sameName, storageGroupsOf } from '../../objects.ts';
import { name } from '../../parameters/schemas.ts';

type NodeState = 'Up' | 'Maintenance' | 'Paused' | 'Joining' | 'Down' | 'Evicted';

export const getClusterNode = declareCommand({
  name: 'Get-ClusterNode',
  synopsis: 'Shows the cluster nodes: state, vote, addresses and version.',
  description:
    'One row for each host with the mailbox role, including evicted ones that were not added again. Up: its service is running. Maintenance: it is running, and Start-NodeMaintenance has emptied it. Paused: it is running, but all its copies are suspended, so it cannot take over. Joining: it responds, but has not joined the register yet. Down: it does not respond. Evicted: removed with Remove-ClusterNode.',
  parameters: () => z.strictObject({ Identity: name('Only this node.').optional() }),
  permission: 'View-Only Administrator',
  columns: [
    { name: 'Name', type: 'text', description: 'The host name.' },
    { name: 'State', type: 'text', description: 'Up, Maintenance, Paused, Joining, Down or Evicted.' },
    {
      name: 'MaintenanceSince',
      type: 'time',
      description: 'When its maintenance began, also while it is Down; null if it is in service.',
    },
    { name: 'MaintenanceComment', type: 'text', description: 'The reason given to Start-NodeMaintenance.' },
    { name: 'ReplacedBy', type: 'text', description: 'The node that is taking its place, until that is finished.' },
    { name: 'Vote', type: 'text', description: 'Counts, None, or why it does not count now.' },
    { name: 'Incarnation', type: 'number', description: 'How many times its service has joined; 0 if never.' },
    { name: 'Addresses', type: 'list', description: 'Its address on each network.' },
    { name: 'Site', type: 'text', description: 'Its site, as set by Set-ClusterNode.' },
    { name: 'Rack', type: 'text', description: 'Its rack within the site.' },
    { name: 'ClusterPort', type: 'number', description: 'The port of its service.' },
    { name: 'ActiveCopies', type: 'list', description: 'Storage groups that are active on it.' },
    { name: 'PassiveCopies', type: 'list', description: 'Storage groups of which it has another copy.' },
    { name: 'SoftwareVersion', type: 'text', description: 'The version when it last joined.' },
    { name: 'FormatLevels', type: 'text', description: 'The lowest and highest format level that it supports.' },
  ],
  table: ['Name', 'State', 'Vote', 'Incarnation', 'Addresses'],
  examples: [
    { line: 'Get-ClusterNode', what: 'Shows which nodes are up, and whose votes count.' },
    { line: 'Get-ClusterNode mbx01-node2 -Format List', what: 'Shows one node with its copies and version.' },
  ],
  handler: async (context, { Identity: identity }) => {
    const [facts, acceptors] = await Promise.all([gatherFacts(context), context.acceptorReports()]);
    const names = nodeNames(context, facts, acceptors);
    const wanted = identity === undefined ? undefined : sameName(names, identity);
    if (identity !== undefined && wanted === undefined) throw hostNotFound(identity, names);
    return names
      .filter((host) => wanted === undefined || host === wanted)
      .map((host) => nodeRow(host, context, facts, acceptors));
  },
});

function nodeNames(context: AdminContext, { document }: ClusterFacts, acceptors: readonly AcceptorReport[]): string[] {
  const configured = context.configuration.hosts.filter(({ roles }) => roles.includes('mailbox'));
  const voting = acceptors.filter(({ kind }) => kind === 'host');
  const evicted = (document.evicted ?? []).filter((host) => isEvicted(document, host));
  return [...new Set([...[...configured, ...voting].map((host) => host.name), ...evicted])];
}

function nodeRow(host: string, context: AdminContext, facts: ClusterFacts, acceptors: readonly AcceptorReport[]): Row {
  const { document } = facts;
  const node = member(document.nodes, host);
  const copies = storageGroupsOf(document).filter(({ record }) => record.copies.some((copy) => isOn(copy, host)));
  const isActive = (group: (typeof copies)[number]): boolean =>
    isOn(group.record.active, host) && isServing(facts, group);
  const mark = maintenanceOf(facts.document, host);
  const entry = context.configuration.hosts.find((each) => each.name === host);
  return {
    Name: host,
    State: stateOf(host, facts),
    MaintenanceSince: isoTime(mark?.sinceMs ?? null),
    MaintenanceComment: mark?.comment ?? null,
    ReplacedBy: replacementOf(document, host)?.by ?? null,
    Vote: voteOf(acceptors.find((each) => each.kind === 'host' && each.name === host)),
    Incarnation: node?.incarnation ?? 0,
    Addresses: addressesOf(host, facts, entry?.address),
    Site: locationOf(document, host).site ?? null,
    Rack: locationOf(document, host).rack ?? null,
    ClusterPort: entry?.clusterPort ?? null,
    ActiveCopies: copies.filter(isActive).map(({ identity }) => identity),
    PassiveCopies: copies.filter((group) => !isActive(group)).map(({ identity }) => identity),
    SoftwareVersion: softwareOf(node).version,
    FormatLevels: node?.formats === undefined ? null : `${node.formats.lowest}-${node.formats.highest}`,
  };
}

function stateOf(host: string, { document, hosts }: ClusterFacts): NodeState {
  if (isEvicted(document, host)) return 'Evicted';
  if (!hosts.some((report) => report.host === host && report.reachable)) return 'Down';
  if (member(document.nodes, host) === undefined) return 'Joining';
  if (isInMaintenance(document, host)) return 'Maintenance';
  return isPaused(document, host) ? 'Paused' : 'Up';
}

function isPaused(document: RegisterDocument, host: string): boolean {
  const groups = Object.values(document.storageGroups).filter(({ copies }) => copies.includes(host));
  return groups.length > 0 && groups.every(({ suspended }) => Object.hasOwn(suspended, host));
}

function voteOf(report: AcceptorReport | undefined): string {
  if (report === undefined) return 'None';
  return report.failure ?? 'Counts';
}

/** Without a list of networks, a host has only one address. */
function addressesOf(host: string, { networks }: ClusterFacts, address: string | undefined): readonly string[] {
  const listed = networks.networks.flatMap((network) => {
    const there = addressOn(network, host);
    return there === undefined ? [] : [`${network.name}=${there}`];
  });
  return listed.length > 0 || address === undefined ? listed : [address];
}
