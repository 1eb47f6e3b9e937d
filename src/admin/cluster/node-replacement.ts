/** The steps of a node's replacement that commands take. The new node's service finishes it. */
import { neededLevel } from '../../base/format-levels.ts';
import { Problem, temporaryProblem } from '../../base/problem.ts';
import { addressOwners } from '../../cluster/addresses/address-owners.ts';
import { isOn } from '../../cluster/copy-name.ts';
import {
  groupsToInherit,
  inheritCopy,
  replacementOf,
  replacementsBy,
} from '../../cluster/placement/node-replacement.ts';
import { countedCopies } from '../../cluster/placement/wanted-copies.ts';
import { mustWriteLevel } from '../../cluster/register/format-level.ts';
import { type RegisterDocument, traitsOf } from '../../cluster/register/register-document.ts';
import { gatherFacts, isServing } from '../cluster-facts.ts';
import type { AdminContext } from '../context.ts';
import { hostNotFound, sameName, storageGroupsOf } from '../objects.ts';
import { prepareHost, shareWithHost } from '../storage/storage-group-list.ts';

/**
 * The named node, which may be evicted already. `by` is its successor, if that is known.
 * Problem('HostNotFound' | 'FormatLevelTooLow' | 'NodeBeingReplaced' | 'NotActive')
 */
export async function replaceableNode(context: AdminContext, identity: string, by?: string): Promise<string> {
  const facts = await gatherFacts(context);
  const { document } = facts;
  const nodes = context.configuration.hosts.filter(({ roles }) => roles.includes('mailbox')).map(({ name }) => name);
  const old = sameName([...nodes, ...(document.evicted ?? [])], identity);
  if (old === undefined) throw hostNotFound(identity, nodes);
  const cannot = `Cannot replace ${old}`;
  mustWriteLevel(document, neededLevel.nodeReplacement, cannot, 'Or join a machine with -WithCopies, then evict it.');
  const other = replacementOf(document, old)?.by ?? old;
  if (other === by) return old;
  if (other !== old && nodes.includes(other)) {
    const next = `If that one is lost too, give -Replace ${other}; Remove-ClusterNode ${other} cancels the replacement`;
    throw new Problem('NodeBeingReplaced', `${cannot}: ${other} is taking its place. ${next}.`);
  }
  const inherited = groupsToInherit(document, old);
  const idle = storageGroupsOf(document).find((group) => inherited.includes(group.name) && !isServing(facts, group));
  if (idle === undefined) return old;
  throw temporaryProblem(
    'NotActive',
    `${cannot}: no copy of ${idle.identity} is active, so none could be seeded. Get-ClusteredMailboxServerStatus says what it waits for.`,
  );
}

/** Undefined if the node is not configured, or no longer. */
export function rolesOfNode({ configuration }: AdminContext, node: string | undefined): readonly string[] | undefined {
  return configuration.hosts.find(({ name }) => name === node)?.roles;
}

/** Gives `node` the copies that it still lacks. The cluster seeds them in the background. */
export async function inheritCopies(context: AdminContext, old: string, node: string): Promise<void> {
  for (const [replaced, { storageGroups }] of replacementsBy(await context.register(), node)) {
    for (const name of storageGroups) {
      const group = storageGroupsOf(await context.register()).find((each) => each.name === name);
      if (group !== undefined && !group.record.copies.includes(node))
        await (group.record.sharedStorage ? shareWithHost : prepareHost)(context, group, node);
      await context.changeRegister((document) => inheritCopy(document, replaced, name));
    }
  }
  context.reportProgress(`${node} takes the place of ${old}. Its copies are seeded in the background`);
  for (const line of await tasksOutside(context, old)) context.reportProgress(`To do: ${line}`);
}

/** What the cluster cannot do for the new machine, as far as this cluster uses it. */
export async function tasksOutside(context: AdminContext, old: string): Promise<readonly string[]> {
  const document = await context.register();
  const { archive, transport = {}, internet = {} } = document;
  const address = context.configuration.hosts.find(({ name }) => name === old)?.address;
  const votes = (await context.acceptorReports()).filter(({ kind }) => kind === 'share' || kind === 'disk');
  const filters = [transport.spamFilter, transport.spamController].filter(Boolean);
  const resolvers = internet.dnssecResolvers ?? [];
  const commands = new Set(addressOwners(document).flatMap(([, owner]) => owner.addressCommand ?? []));
  return [
    `update the DNS records that name ${old}${address === undefined ? '' : ` or ${address}`}: A, AAAA, SPF and reverse DNS. Get-DnsRecord lists them, and Test-Domain checks them`,
    ...(archive === undefined || archive.to.startsWith('s3://')
      ? []
      : [`mount the archive at ${archive.to} on the new machine. Test-Archive checks it`]),
    ...(filters.length === 0
      ? []
      : [`install the spam filter on the new machine, or let it reach ${filters.join(' and ')}`]),
    ...votes.map(({ path }) => `mount ${path} on the new machine before it joins: it holds a vote`),
    ...(resolvers.length === 0 ? [] : [`let the new machine reach the DNSSEC resolvers ${resolvers.join(', ')}`]),
    ...[...commands].map((command) => `install the address command ${command} on the new machine`),
    ...copyTasks(document, old),
  ];
}

/** Shared storage must be mounted. Standby copies and those on a second disk are choices for the new machine. */
function copyTasks(document: RegisterDocument, old: string): readonly string[] {
  return storageGroupsOf(document).flatMap(({ identity, record }) =>
    record.copies
      .filter((copy) => isOn(copy, old))
      .flatMap((copy) => {
        const { folder, standby } = traitsOf(record, copy);
        if (record.sharedStorage) return `mount ${folder} on the new machine before it joins: it holds ${identity}`;
        if (countedCopies(record).includes(copy)) return [];
        const option = standby === undefined ? `-CopyLogFolderPath ${folder}` : '-ReplayLagTime';
        return `add the ${standby === undefined ? 'second' : 'standby'} copy of ${identity} again with Enable-StorageGroupCopy ${option}`;
      }),
  );
}
