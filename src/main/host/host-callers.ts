/** Who belongs, by this host's list, and which roles need what of a host's service (base/callers.ts). */
import { type CallerRole, type Gate, gateOf, memberCalled } from '../../base/callers.ts';
import type { RpcHandler } from '../../base/rpc.ts';
import { commandHosts } from '../../directory/copy-callers.ts';
import { type HostConfig, hostEntry } from '../../host/config.ts';

const everyHost: readonly CallerRole[] = ['mailbox', 'hub', 'access', 'witness'];

/** By the question. What is asked on the way of an administrator's command comes from the host that carries it out. */
export const hostCallers = {
  // The HTTP interface has checked its caller's token.
  admin: ['administrator', 'access'],
  picture: ['administrator', 'access'],
  // A key that an administrator has just shown to the HTTP interface.
  'keep-security-key': ['access'],
  ping: everyHost,
  nudge: ['mailbox'],
  'copy-report': commandHosts,
  'host-condition': commandHosts,
  probe: commandHosts,
  'release-copy': commandHosts,
  'suspend-copy': commandHosts,
  'resume-copy': commandHosts,
  'copy-suspended': commandHosts,
  'compare-copy': commandHosts,
  'log-files': commandHosts,
  'quarantined-changes': commandHosts,
  'return-quarantined': commandHosts,
  'restore-copy': commandHosts,
  'backup-taken': commandHosts,
  'rebuild-content-index': commandHosts,
  'hand-off': commandHosts,
  'add-host': commandHosts,
  'change-networks': commandHosts,
  'check-addresses': commandHosts,
  'change-storage-groups': commandHosts,
  'copy-sending-settings': commandHosts,
  'change-accepted-domains': commandHosts,
  'learn-description': commandHosts,
  'learn-hosts': commandHosts,
  // A door, before it says that there is nobody of some name, or that a domain is not ours.
  'mail-scope': ['hub', 'access'],
  'ask-directory': commandHosts,
  'remove-host': commandHosts,
  'update-copy': commandHosts,
  'prepare-copy': commandHosts,
  'lock-storage': commandHosts,
  'back-up-copy': commandHosts,
  'optimize-copy': commandHosts,
  'restore-mailbox': commandHosts,
  'import-mailbox': commandHosts,
  'export-mailbox': commandHosts,
  'export-message': commandHosts,
  'move-mailbox': commandHosts,
  'run-drill': commandHosts,
  'kill-copy': commandHosts,
  'move-copy': commandHosts,
} as const satisfies Readonly<Record<string, readonly CallerRole[]>>;

/** So that a new question has its line above. */
export type HostHandlers<K extends keyof typeof hostCallers = keyof typeof hostCallers> = Readonly<
  Record<K, RpcHandler>
>;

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
