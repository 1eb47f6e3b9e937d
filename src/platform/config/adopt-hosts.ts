/**
 * Applies changed lists of hosts, storage groups and domains at run time. All parts of a process share one
 * configuration object, so the lists are replaced in place. The host's own settings never change.
 */
import type { HostConfig } from './config.ts';

/** Replaces the lists in `config` with those of `latest`, and makes `network` listen and connect by them. */
export function adoptHosts(
  config: HostConfig,
  latest: Pick<HostConfig, 'hosts' | 'networks'> &
    Partial<Pick<HostConfig, 'clusteredMailboxServer' | 'acceptedDomains'>>,
  network?: { placesChanged(): void },
): void {
  config.hosts.splice(0, config.hosts.length, ...latest.hosts);
  if (latest.networks !== undefined) config.networks?.splice(0, config.networks.length, ...latest.networks);
  const { storageGroups } = config.clusteredMailboxServer;
  if (latest.clusteredMailboxServer !== undefined)
    storageGroups.splice(0, storageGroups.length, ...latest.clusteredMailboxServer.storageGroups);
  if (latest.acceptedDomains !== undefined)
    config.acceptedDomains.splice(0, config.acceptedDomains.length, ...latest.acceptedDomains);
  network?.placesChanged();
}
