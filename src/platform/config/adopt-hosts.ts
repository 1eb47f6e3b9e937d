/**
 * Hosts, storage groups and domains come and go while everything runs. Every part of a process holds the same
 * configuration and asks it when it needs an address, so the lists in it are replaced in place; what is the host's own
 * never changes.
 */
import type { HostConfig } from './config.ts';

/**
 * Everything that reads `config` reads the lists of `latest` from now on;
 * `network` listens and connects by them.
 */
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
