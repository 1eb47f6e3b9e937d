/**
 * Validates and applies a change of the cluster's networks. Their settings go into the register. Addresses are sent to
 * every host.
 */
import { Problem } from '../../base/problem.ts';
import { checkNetworks } from '../../cluster/networks/check-networks.ts';
import type { ClusterNetwork } from '../../cluster/networks/cluster-network.ts';
import { changeNetworks, type NetworkChange } from '../../cluster/networks/network-changes.ts';
import { networksToLearn, setNetworks } from '../../cluster/register/configuration/description.ts';
import type { RegisterDocument } from '../../cluster/register/register-document.ts';
import { notifyHosts, spreadDescription, syncDescription } from '../cluster-nodes.ts';
import type { AdminContext } from '../context.ts';
import { descriptionMethods } from '../host-methods.ts';

/** Returns whether every host has already applied the change. Problem('NetworksUnfit' | 'HostsSilent' | 'NoQuorum') */
export async function setNetwork(context: AdminContext, change: NetworkChange): Promise<boolean> {
  if (!(await syncDescription(context, context.hostName)).listsNetworks) {
    await applyToNetworks(context, change);
    return true;
  }
  let before = context.networks.networks;
  await context.changeRegister((document) => {
    before = describedNetworks(context, document);
    const after = changeNetworks(before, change);
    return checkNetworks(after, context.networks.hosts).refused.length > 0 ? undefined : setNetworks(document, after);
  });
  judge(context, before, change);
  return await spreadDescription(context);
}

function describedNetworks(
  { networks: { networks } }: AdminContext,
  document: RegisterDocument,
): readonly ClusterNetwork[] {
  return networksToLearn(document, networks).reduce(changeNetworks, [...networks]);
}

/**
 * The host `first` is notified before the others, because it may refuse. This host comes last, so that an interrupted
 * command still finds its subject when it is run again. Problem('NetworksUnfit' | 'HostsSilent'), or a host's Problem.
 */
export async function applyToNetworks(context: AdminContext, change: NetworkChange, first?: string): Promise<void> {
  judge(context, context.networks.networks, change);
  // Drop removed networks from the register, so that a new network of the same name does not inherit their settings.
  if (change.what === 'enable-name')
    await context.changeRegister(
      (document) => document.networks && setNetworks(document, describedNetworks(context, document)),
    );
  const rank = (name: string): number => (name === first ? 0 : name === context.hostName ? 2 : 1);
  const names = context.configuration.hosts.map(({ name }) => name);
  await notifyHosts(
    context,
    names.toSorted((left, right) => rank(left) - rank(right)),
    descriptionMethods.changeNetworks,
    change,
  );
}

/** Validates the change, and reports the warnings that it adds. Problem('NetworksUnfit') */
function judge(context: AdminContext, networks: readonly ClusterNetwork[], change: NetworkChange): void {
  const { hosts } = context.networks;
  const after = checkNetworks(changeNetworks(networks, change), hosts);
  if (after.refused.length > 0) {
    throw new Problem('NetworksUnfit', `Cannot change the networks: ${after.refused.join('; ')}. Nothing was changed.`);
  }
  const known = checkNetworks(networks, hosts).warnings;
  for (const warning of after.warnings) if (!known.includes(warning)) context.reportProgress(`Warning: ${warning}`);
}
