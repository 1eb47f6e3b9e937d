/**
 * Gives the nodes of a new demo one certificate for clients. A browser's exception for an unknown authority covers one
 * certificate, so with one per node it would reject the floating address after a failover.
 */
import { join } from 'node:path';
import { identityFolders, readIdentity, writeIdentity } from '../../platform/certificates/identity.ts';
import { clusterFiles } from '../../platform/config/cluster-files.ts';
import type { ClusterSpecification } from '../../service/formation/cluster-specification.ts';
import { issuedBy } from '../../service/formation/form-cluster.ts';

export async function shareNodeCertificate(folder: string, specification: ClusterSpecification): Promise<void> {
  const { server, hosts, addresses = [] } = specification;
  if (addresses.length === 0) return;
  const nodes = hosts.filter(({ roles }) => roles.includes('mailbox'));
  const alternativeNames = ['localhost', ...addresses, ...nodes.flatMap(({ name, address }) => [name, address])];
  const issue = issuedBy(readIdentity(clusterFiles.authority(folder)));
  const identity = await issue({ name: server, role: 'clients', alternativeNames });
  for (const { name } of nodes) writeIdentity(join(clusterFiles.host(folder, name), identityFolders.clients), identity);
}
