/**
 * The one registry of commands. `execute` is the only way in, for the shell as for HTTP: it finds the command, checks
 * the caller's role, validates the parameters by the command's schema, honours -WhatIf and runs the handler.
 */
import { z } from 'zod';
import { assert } from '../base/assert.ts';
import { Problem } from '../base/problem.ts';
import type { Catalog, Command, Permission, Row } from './command.ts';
import { addAcceptedDomain } from './commands/add-accepted-domain.ts';
import { addAdPermission } from './commands/add-ad-permission.ts';
import { addClusterNode } from './commands/add-cluster-node.ts';
import { addDistributionGroupMember } from './commands/add-distribution-group-member.ts';
import { addExchangeAdministrator } from './commands/add-exchange-administrator.ts';
import { backupStorageGroup } from './commands/backup-storage-group.ts';
import { connectMailbox } from './commands/connect-mailbox.ts';
import { disableContinuousReplicationHostName } from './commands/disable-continuous-replication-host-name.ts';
import { disableStorageGroupCopy } from './commands/disable-storage-group-copy.ts';
import { dismountDatabase } from './commands/dismount-database.ts';
import { enableContinuousReplicationHostName } from './commands/enable-continuous-replication-host-name.ts';
import { enableDatabaseCopy } from './commands/enable-database-copy.ts';
import { enableStorageGroupCopy } from './commands/enable-storage-group-copy.ts';
import { exportMailbox } from './commands/export-mailbox.ts';
import { exportMessage } from './commands/export-message.ts';
import { getAcceptedDomain } from './commands/get-accepted-domain.ts';
import { getAdPermission } from './commands/get-ad-permission.ts';
import { getCluster } from './commands/get-cluster.ts';
import { getClusterNetwork } from './commands/get-cluster-network.ts';
import { getClusterNode } from './commands/get-cluster-node.ts';
import { getClusterQuorum } from './commands/get-cluster-quorum.ts';
import { getClusterToken } from './commands/get-cluster-token.ts';
import { getClusterVersion } from './commands/get-cluster-version.ts';
import { getClusteredMailboxServerStatus } from './commands/get-clustered-mailbox-server-status.ts';
import { getCommand } from './commands/get-command.ts';
import { getContentIndexStatus } from './commands/get-content-index-status.ts';
import { getDistributionGroup } from './commands/get-distribution-group.ts';
import { getDistributionGroupMember } from './commands/get-distribution-group-member.ts';
import { getDkimKey } from './commands/get-dkim-key.ts';
import { getExchangeAdministrator } from './commands/get-exchange-administrator.ts';
import { getExchangeCertificate } from './commands/get-exchange-certificate.ts';
import { getFailoverHistory } from './commands/get-failover-history.ts';
import { getFailoverTest } from './commands/get-failover-test.ts';
import { getHelp } from './commands/get-help.ts';
import { getImapSettings } from './commands/get-imap-settings.ts';
import { getLdapDirectory } from './commands/get-ldap-directory.ts';
import { getLogTruncation } from './commands/get-log-truncation.ts';
import { getLossReport } from './commands/get-loss-report.ts';
import { getMailbox } from './commands/get-mailbox.ts';
import { getMailboxDatabase } from './commands/get-mailbox-database.ts';
import { getMailboxServer } from './commands/get-mailbox-server.ts';
import { getMessage } from './commands/get-message.ts';
import { getProcessStatus } from './commands/get-process-status.ts';
import { getQuarantinedChange } from './commands/get-quarantined-change.ts';
import { getQueue } from './commands/get-queue.ts';
import { getRecoverableItems } from './commands/get-recoverable-items.ts';
import { getSendConnector } from './commands/get-send-connector.ts';
import { getStorageGroup } from './commands/get-storage-group.ts';
import { getStorageGroupCopyStatus } from './commands/get-storage-group-copy-status.ts';
import { getTransportConfig } from './commands/get-transport-config.ts';
import { importMailbox } from './commands/import-mailbox.ts';
import { mountDatabase } from './commands/mount-database.ts';
import { moveClusteredMailboxServer } from './commands/move-clustered-mailbox-server.ts';
import { moveDatabasePath } from './commands/move-database-path.ts';
import { moveMailbox } from './commands/move-mailbox.ts';
import { moveStorageGroupPath } from './commands/move-storage-group-path.ts';
import { newClusterToken } from './commands/new-cluster-token.ts';
import { newClusteredMailboxServer } from './commands/new-clustered-mailbox-server.ts';
import { newDistributionGroup } from './commands/new-distribution-group.ts';
import { newDkimKey } from './commands/new-dkim-key.ts';
import { newMailbox } from './commands/new-mailbox.ts';
import { newSendConnector } from './commands/new-send-connector.ts';
import { newStorageGroup } from './commands/new-storage-group.ts';
import { optimizeStorageGroupCopy } from './commands/optimize-storage-group-copy.ts';
import { removeAcceptedDomain } from './commands/remove-accepted-domain.ts';
import { removeAdPermission } from './commands/remove-ad-permission.ts';
import { removeClusterNode } from './commands/remove-cluster-node.ts';
import { removeClusterToken } from './commands/remove-cluster-token.ts';
import { removeClusteredMailboxServer } from './commands/remove-clustered-mailbox-server.ts';
import { removeDistributionGroup } from './commands/remove-distribution-group.ts';
import { removeDistributionGroupMember } from './commands/remove-distribution-group-member.ts';
import { removeDkimKey } from './commands/remove-dkim-key.ts';
import { removeExchangeAdministrator } from './commands/remove-exchange-administrator.ts';
import { removeLdapDirectory } from './commands/remove-ldap-directory.ts';
import { removeMailbox } from './commands/remove-mailbox.ts';
import { removeMessage } from './commands/remove-message.ts';
import { removeSendConnector } from './commands/remove-send-connector.ts';
import { removeStorageGroup } from './commands/remove-storage-group.ts';
import { restoreClusterVote } from './commands/restore-cluster-vote.ts';
import { restoreMailbox } from './commands/restore-mailbox.ts';
import { restoreQuarantinedMail } from './commands/restore-quarantined-mail.ts';
import { restoreRecoverableItems } from './commands/restore-recoverable-items.ts';
import { restoreStorageGroupCopy } from './commands/restore-storage-group-copy.ts';
import { resumeQueue } from './commands/resume-queue.ts';
import { resumeStorageGroupCopy } from './commands/resume-storage-group-copy.ts';
import { retryQueue } from './commands/retry-queue.ts';
import { setCluster } from './commands/set-cluster.ts';
import { setClusterNetwork } from './commands/set-cluster-network.ts';
import { setClusterQuorum } from './commands/set-cluster-quorum.ts';
import { setClusterVersion } from './commands/set-cluster-version.ts';
import { setClusteredMailboxServer } from './commands/set-clustered-mailbox-server.ts';
import { setDistributionGroup } from './commands/set-distribution-group.ts';
import { setDkimKey } from './commands/set-dkim-key.ts';
import { setExchangeAdministrator } from './commands/set-exchange-administrator.ts';
import { setExchangeAdministratorPassword } from './commands/set-exchange-administrator-password.ts';
import { setImapSettings } from './commands/set-imap-settings.ts';
import { setLdapDirectory } from './commands/set-ldap-directory.ts';
import { setMailbox } from './commands/set-mailbox.ts';
import { setMailboxDatabase } from './commands/set-mailbox-database.ts';
import { setMailboxServer } from './commands/set-mailbox-server.ts';
import { setSendConnector } from './commands/set-send-connector.ts';
import { setStorageGroup } from './commands/set-storage-group.ts';
import { setStorageGroupCopy } from './commands/set-storage-group-copy.ts';
import { setTransportConfig } from './commands/set-transport-config.ts';
import { startClusteredMailboxServer } from './commands/start-clustered-mailbox-server.ts';
import { stopClusteredMailboxServer } from './commands/stop-clustered-mailbox-server.ts';
import { suspendQueue } from './commands/suspend-queue.ts';
import { suspendStorageGroupCopy } from './commands/suspend-storage-group-copy.ts';
import { testFailover } from './commands/test-failover.ts';
import { testLdapDirectory } from './commands/test-ldap-directory.ts';
import { testReplicationHealth } from './commands/test-replication-health.ts';
import { testStorageGroupCopy } from './commands/test-storage-group-copy.ts';
import { updateContentIndex } from './commands/update-content-index.ts';
import { updateStorageGroupCopy } from './commands/update-storage-group-copy.ts';
import type { AdminContext } from './context.ts';
import { nearestNames } from './nearest-names.ts';
import { parametersOf, withoutBlanks } from './parameters.ts';
import { suggestCommands } from './suggest-commands.ts';
import { isUnanswered, withNextStep } from './unanswered.ts';

const MAX_NAME_CHARACTERS = 80;

/** What comes over the wire: the RPC method `admin`, and the body of an HTTP request with its path. */
export const adminRequestSchema = z.strictObject({
  command: z.string().max(100),
  parameters: z.record(z.string(), z.unknown()),
});
export type AdminRequest = z.infer<typeof adminRequestSchema>;

export interface AdminAnswer {
  readonly rows: readonly Row[];
  /** With -WhatIf: what would have been done. */
  readonly whatIf?: string;
  /** Absent without any (warnings.ts). */
  readonly warnings?: readonly string[];
}

class Registry implements Catalog {
  readonly commands: readonly Command[];
  readonly #byName: ReadonlyMap<string, Command>;

  constructor(commands: readonly Command[]) {
    this.commands = commands.toSorted((left, right) => (left.name < right.name ? -1 : 1));
    this.#byName = new Map(commands.map((command) => [command.name.toLowerCase(), command]));
  }

  find(name: string): Command {
    const command = this.#byName.get(name.toLowerCase());
    if (command !== undefined) return command;
    const near = suggestCommands(
      name.slice(0, MAX_NAME_CHARACTERS),
      this.commands.map((each) => each.name),
    );
    const next = near.length > 0 ? `Did you mean ${near.join(' or ')}?` : 'Get-Command lists all.';
    throw new Problem(
      'CommandUnknown',
      `Cannot run ${JSON.stringify(name.slice(0, MAX_NAME_CHARACTERS))}: there is no such command. ${next}`,
    );
  }
}

export const registry: Catalog = new Registry([
  addAdPermission,
  getAdPermission,
  removeAdPermission,
  addDistributionGroupMember,
  getDistributionGroup,
  getDistributionGroupMember,
  newDistributionGroup,
  removeDistributionGroup,
  removeDistributionGroupMember,
  setDistributionGroup,
  addExchangeAdministrator,
  getExchangeAdministrator,
  removeExchangeAdministrator,
  setExchangeAdministrator,
  setExchangeAdministratorPassword,
  addAcceptedDomain,
  addClusterNode,
  backupStorageGroup,
  connectMailbox,
  disableStorageGroupCopy,
  disableContinuousReplicationHostName,
  dismountDatabase,
  enableContinuousReplicationHostName,
  enableDatabaseCopy,
  enableStorageGroupCopy,
  getAcceptedDomain,
  getCluster,
  getClusterNetwork,
  getClusterNode,
  getClusterQuorum,
  getClusterToken,
  getClusterVersion,
  getClusteredMailboxServerStatus,
  getCommand,
  getContentIndexStatus,
  getDkimKey,
  getExchangeCertificate,
  getFailoverHistory,
  getFailoverTest,
  getHelp,
  getLdapDirectory,
  getLogTruncation,
  getProcessStatus,
  getQuarantinedChange,
  getLossReport,
  getMailbox,
  getMailboxDatabase,
  getMailboxServer,
  getRecoverableItems,
  getMessage,
  getQueue,
  getSendConnector,
  getStorageGroup,
  getStorageGroupCopyStatus,
  exportMailbox,
  exportMessage,
  importMailbox,
  getImapSettings,
  getTransportConfig,
  mountDatabase,
  moveClusteredMailboxServer,
  newDkimKey,
  moveDatabasePath,
  moveMailbox,
  moveStorageGroupPath,
  newClusteredMailboxServer,
  newClusterToken,
  newMailbox,
  newSendConnector,
  newStorageGroup,
  optimizeStorageGroupCopy,
  removeAcceptedDomain,
  removeClusterNode,
  removeClusterToken,
  removeDkimKey,
  removeClusteredMailboxServer,
  removeLdapDirectory,
  removeMailbox,
  removeMessage,
  removeSendConnector,
  removeStorageGroup,
  restoreClusterVote,
  restoreMailbox,
  restoreQuarantinedMail,
  restoreRecoverableItems,
  restoreStorageGroupCopy,
  resumeStorageGroupCopy,
  resumeQueue,
  retryQueue,
  setLdapDirectory,
  setMailbox,
  setMailboxDatabase,
  setCluster,
  setClusterNetwork,
  setClusterQuorum,
  setClusterVersion,
  setDkimKey,
  setClusteredMailboxServer,
  setMailboxServer,
  setSendConnector,
  setStorageGroup,
  setStorageGroupCopy,
  setImapSettings,
  setTransportConfig,
  startClusteredMailboxServer,
  stopClusteredMailboxServer,
  suspendQueue,
  suspendStorageGroupCopy,
  testFailover,
  testLdapDirectory,
  testReplicationHealth,
  testStorageGroupCopy,
  updateContentIndex,
  updateStorageGroupCopy,
]);

/** Every role that a caller with `permission` has: whoever may change may also look. */
function isAllowed(needed: Permission, held: Permission): boolean {
  return held === 'Server Administrator' || needed === 'View-Only Administrator' || needed === held;
}

/**
 * Runs one command. Problem('RequestInvalid' | 'CommandUnknown' | 'PermissionDenied' | 'ParameterInvalid'), or what the
 * command's handler says.
 */
export async function execute(context: AdminContext, request: unknown, held: Permission): Promise<AdminAnswer> {
  const { name, values } = readRequest(request);
  const command = registry.find(name);
  if (!isAllowed(command.permission, held)) {
    const state = `it needs the role ${command.permission}, and you have ${held}`;
    throw new Problem('PermissionDenied', `Cannot run ${command.name}: ${state}`);
  }
  const { whatIf, ...given } = takeWhatIf(command, values);
  const parameters = validate(command, given.values);
  if (whatIf) return { rows: [], whatIf: await whatWouldBeDone(context, command, parameters) };
  try {
    return { rows: await command.handler(context, parameters, registry) };
  } catch (error) {
    throw isUnanswered(error) ? withNextStep(error, command.change !== undefined) : error;
  }
}

async function whatWouldBeDone(
  context: AdminContext,
  command: Command,
  parameters: Readonly<Record<string, unknown>>,
): Promise<string> {
  const done = command.change?.describe(parameters) ?? '';
  const consequence = await command.change?.consequence?.(context, parameters);
  return consequence === undefined ? done : `${done}: ${consequence}`;
}

/** For the commands that need no cluster: they never look at their context. */
export async function executeLocally(request: AdminRequest): Promise<AdminAnswer> {
  assert(!registry.find(request.command).needsCluster, `${request.command} needs a cluster`);
  return await execute(undefined as unknown as AdminContext, request, 'View-Only Administrator');
}

function readRequest(request: unknown): { name: string; values: Record<string, unknown> } {
  const result = adminRequestSchema.safeParse(request);
  if (result.success) return { name: result.data.command, values: result.data.parameters };
  throw new Problem('RequestInvalid', `Cannot run a command: ${z.prettifyError(result.error).split('\n')[0]}`);
}

function takeWhatIf(
  command: Command,
  values: Record<string, unknown>,
): { whatIf: boolean; values: Record<string, unknown> } {
  if (command.change === undefined || !Object.hasOwn(values, 'WhatIf')) return { whatIf: false, values };
  const { WhatIf: whatIf, ...rest } = values;
  if (typeof whatIf !== 'boolean') {
    throw new Problem('ParameterInvalid', `Cannot run ${command.name}: -WhatIf is true or false`);
  }
  return { whatIf, values: rest };
}

function validate(command: Command, values: Record<string, unknown>): Record<string, unknown> {
  const result = command.parameters.safeParse(withoutBlanks(command, values));
  if (result.success) return result.data;
  const issue = result.error.issues[0];
  throw new Problem(
    'ParameterInvalid',
    `Cannot run ${command.name}: ${describeIssue(command, issue)}. Get-Help ${command.name} says more.`,
  );
}

function describeIssue(command: Command, issue: z.core.$ZodIssue | undefined): string {
  if (issue === undefined) return 'its parameters are invalid';
  if (issue.code === 'unrecognized_keys') return unknownParameter(command, issue.keys[0] ?? '');
  const name = String(issue.path[0] ?? '');
  const parameter = parametersOf(command).find((each) => each.name === name);
  if (issue.code === 'invalid_type' && issue.input === undefined && parameter?.required) return `-${name} is missing`;
  return `-${name}: ${issue.message}`;
}

function unknownParameter(command: Command, name: string): string {
  const near = nearestNames(
    name,
    parametersOf(command).map((each) => each.name),
    1,
  );
  const hint = near[0] === undefined ? '' : `, perhaps -${near[0]}`;
  return `it has no parameter ${JSON.stringify(name.slice(0, 80))}${hint}`;
}
