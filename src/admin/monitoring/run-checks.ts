/** Runs all health checks on the current facts. */

import { isProblem } from '../../base/problem.ts';
import { maintenanceChecks } from '../balancing/nodes-in-maintenance.ts';
import type { CheckResult } from '../check-result.ts';
import { gatherServiceFacts } from '../cluster/service-state.ts';
import { servedGroups } from '../cluster-facts.ts';
import type { AcceptorReport, AdminContext, HostCondition } from '../context.ts';
import { sendingLimitChecks } from '../mailflow/sending-limits.ts';
import { spamProtectionChecks } from '../mailflow/spam-filter.ts';
import { organisationChecks } from '../organisation.ts';
import { postmasterChecks } from '../recipients/postmaster.ts';
import { storageLockChecks } from '../storage/storage-locks.ts';
import { journalChecks } from '../transport-rules/journal-checks.ts';
import { upgradeChecks } from '../upgrade/upgrade-checks.ts';
import { backupChecks } from './backup-checks.ts';
import { credentialChecks } from './credential-checks.ts';
import { floatingAddressChecks } from './floating-address-check.ts';
import { hostChecks } from './host-checks.ts';
import { machineChecks, quorumChecks, serverChecks } from './replication-checks.ts';
import { witnessLogChecks } from './witness-log-checks.ts';

export interface CheckReports {
  readonly acceptors: readonly AcceptorReport[];
  readonly conditions: readonly HostCondition[];
}

/** The slowest part of the checks: every vote is tested with a write, and every front end with a connection. */
export async function gatherCheckReports(context: AdminContext): Promise<CheckReports> {
  const [acceptors, conditions] = await Promise.all([context.acceptorReports(), context.hostConditions()]);
  return { acceptors, conditions };
}

/** Without a quorum, only the checks that do not need the register are run. */
export async function runChecks(context: AdminContext, looked?: CheckReports): Promise<readonly CheckResult[]> {
  const [hosts, { acceptors, conditions }] = await Promise.all([
    context.hostReports(),
    looked ?? gatherCheckReports(context),
  ]);
  try {
    const facts = await gatherServiceFacts(context);
    const nowMs = conditions.find(({ host }) => host === context.hostName)?.wallMs ?? Date.now();
    return [
      ...quorumChecks(context.hostName, hosts, acceptors, undefined, context.networks),
      ...serverChecks(facts, conditions),
      ...witnessLogChecks(facts, conditions),
      ...machineChecks(facts),
      ...maintenanceChecks(facts.document),
      ...hostChecks(hosts, conditions, servedGroups(facts)),
      ...(await floatingAddressChecks(context, facts, conditions)),
      ...credentialChecks(context.hostName, facts.document, conditions),
      ...upgradeChecks(context.hostName, facts.document, hosts),
      ...(await postmasterChecks(context, facts)),
      ...(await sendingLimitChecks(context, facts)),
      ...spamProtectionChecks(facts.document),
      ...(await organisationChecks(context, facts)),
      ...(await journalChecks(context, facts)),
      ...(await storageLockChecks(context, facts)),
      ...backupChecks(facts, conditions, nowMs),
    ];
  } catch (error) {
    if (!isProblem(error)) throw error;
    return [
      ...quorumChecks(context.hostName, hosts, acceptors, error.message, context.networks),
      ...hostChecks(hosts, conditions, new Set()),
    ];
  }
}
