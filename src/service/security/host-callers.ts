/** Who belongs, by this host's list, and who may ask its vote (base/wire/callers.ts). */
import { type CallerRole, commandHosts, type Gate, gateOf, memberCalled } from '../../base/wire/callers.ts';
import type { HostConfig } from '../../platform/config/config.ts';
import { hostEntry } from '../../platform/config/config-lookups.ts';

const everyHost: readonly CallerRole[] = [...commandHosts, 'witness'];

/** Of a vote: every host looks at the register; those that carry out commands change it. */
export const voteCallers = { look: everyHost, change: commandHosts } as const;

/** By the list of hosts as it is at each call. */
export function gateBy(config: HostConfig): Gate {
  const administrator = { name: `administrator of ${config.cluster.name}`, roles: ['administrator'] } as const;
  return gateOf(() => [...config.hosts, administrator]);
}

/** Whether there is a host of this name, and the certificate with `key` is its present one. */
export function belongsTo(config: HostConfig): (host: string, key?: string) => boolean {
  return (host, key) => memberCalled(config.hosts, host, key) !== undefined;
}

/** A host that runs nothing but its vote does not. */
export function takesCommands(config: HostConfig): boolean {
  return hostEntry(config, config.host).roles.some((role) => commandHosts.includes(role));
}

export function otherCommandHosts({ host, hosts }: HostConfig): readonly string[] {
  const others = hosts.filter(({ name, roles }) => name !== host && roles.some((role) => commandHosts.includes(role)));
  return others.map(({ name }) => name);
}
