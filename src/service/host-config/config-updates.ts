/**
 * The updates that a host needs where the register differs from its configuration. Only the difference is written to
 * holdfast.yaml, so an edit there that waits for the next start, or was refused, is kept.
 */
import { isDeepStrictEqual } from 'node:util';
import { hostOf } from '../../cluster/copy-name.ts';
import { isSameLocation, locationOf } from '../../cluster/placement/placement-changes.ts';
import { networksToLearn, portsOf } from '../../cluster/register/configuration/description.ts';
import { member, type RegisterDocument } from '../../cluster/register/register-document.ts';
import { canonicalDomain } from '../../mail/address.ts';
import { type HostConfig, parseWrittenConfig } from '../../platform/config/config.ts';
import {
  textWithDomains,
  textWithLocation,
  textWithNetworks,
  textWithStorageGroups,
} from '../../platform/config/config-edit.ts';

export interface ConfigUpdate {
  readonly what: string;
  /** Applies the update to the text of a configuration. */
  readonly change: (text: string, path: string) => string;
}

/** `moved` lists the hosts whose entries were edited here. Their ports are not updated, nor are this host's. */
export function updatesOf(
  document: RegisterDocument,
  config: HostConfig,
  moved: readonly string[],
): readonly ConfigUpdate[] {
  return [
    ...domainUpdates(document, config),
    ...storageGroupUpdates(document, config, [config.host, ...moved]),
    ...networkUpdates(document, config),
    ...locationUpdates(document, config),
  ];
}

function domainUpdates({ acceptedDomains: wanted }: RegisterDocument, config: HostConfig): readonly ConfigUpdate[] {
  if (wanted === undefined) return [];
  const add = without(wanted, config.acceptedDomains, canonicalDomain);
  const remove = without(config.acceptedDomains, wanted, canonicalDomain);
  if (add.length + remove.length === 0) return [];
  const change = { add, remove, canonical: canonicalDomain };
  return [{ what: 'accepted domains', change: (text, path) => textWithDomains(text, path, change) }];
}

function storageGroupUpdates(
  document: RegisterDocument,
  config: HostConfig,
  kept: readonly string[],
): readonly ConfigUpdate[] {
  const wanted = Object.keys(document.storageGroups);
  const known = config.clusteredMailboxServer.storageGroups;
  const [add, remove] = [without(wanted, known), without(known, wanted)];
  const newPorts = new Map(
    config.hosts.map(({ name, copyPorts }) => {
      const isNew = ([group, port]: [string, number]): boolean =>
        kept.includes(name) ? !Object.hasOwn(copyPorts, group) : member(copyPorts, group) !== port;
      return [name, Object.entries(portsOf(document, name)).filter(isNew)];
    }),
  );
  if (add.length + remove.length + [...newPorts.values()].flat().length === 0) return [];
  const change = (text: string, path: string): string => {
    const { hosts, clusteredMailboxServer: server } = parseWrittenConfig(text, path);
    const listed = [...new Set([...without(server.storageGroups, remove), ...add])];
    const ports = hosts.flatMap(({ name, copyPorts }) => {
      const staying = Object.entries(copyPorts).filter(([copy]) => !remove.includes(hostOf(copy)));
      const next = Object.fromEntries([...staying, ...(newPorts.get(name) ?? [])]);
      return isDeepStrictEqual(next, copyPorts) ? [] : [[name, next]];
    });
    const storageGroups = listed.length > 0 ? listed : wanted;
    return textWithStorageGroups(text, path, { storageGroups, copyPorts: Object.fromEntries(ports) });
  };
  return [{ what: 'storage groups', change }];
}

function networkUpdates(document: RegisterDocument, { networks = [] }: HostConfig): readonly ConfigUpdate[] {
  const changes = networksToLearn(document, networks);
  if (changes.length === 0) return [];
  return [{ what: 'settings of networks', change: (text, path) => textWithNetworks(text, path, ...changes) }];
}

function locationUpdates(document: RegisterDocument, config: HostConfig): readonly ConfigUpdate[] {
  const { site, rack } = locationOf(document, config.host);
  const location = { ...(site !== undefined && { site }), ...(rack !== undefined && { rack }) };
  if (isSameLocation(location, config.location)) return [];
  return [{ what: 'site and rack', change: (text, path) => textWithLocation(text, path, location) }];
}

export function without(names: readonly string[], others: readonly string[], keyOf = (name: string) => name): string[] {
  const keys = new Set(others.map(keyOf));
  return names.filter((name) => !keys.has(keyOf(name)));
}
