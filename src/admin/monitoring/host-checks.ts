/** Checks of a host's own report, such as front ends, certificates and disk space. Each is pure; undefined passes. */
import { DAY_MS, MINUTE_MS } from '../../base/units.ts';
import { isFrontEnd } from '../../cluster/addresses/front-end-state.ts';
import { overloadLimits } from '../../cluster/ownership/overload-watch.ts';
import { MAX_GRACE_MS } from '../../cluster/timing.ts';
import type { CheckResult } from '../check-result.ts';
import type { CertificateReport, FrontEndReport, FrontEndTraffic, HostCondition, HostReport } from '../context.ts';
import { adminLimits } from '../limits.ts';
import { spamChecks } from '../mailflow/spam-filter.ts';
import { joined, lowDiskSpace } from './replication-checks.ts';

const MOST_NAMED = 5;
/** With this many, a front end admits 12,000 clients. */
const MIN_OPEN_FILES = 16_384;
const LOG_HUNG = "this host's log disk is hung: lines are buffered, and dropped beyond 1 MiB";

/** `served` lists the storage groups that have a serving copy, which a front end must therefore find. */
export function hostChecks(
  hosts: readonly HostReport[],
  conditions: readonly HostCondition[],
  served: ReadonlySet<string>,
): readonly CheckResult[] {
  return hosts.flatMap((host) => {
    const { host: server, reachable, roles } = host;
    const condition = conditions.find((each) => each.host === server);
    if (!reachable && isFrontEnd(host)) return [{ server, check: 'ClientAccess', error: `${server} does not answer` }];
    if (condition === undefined) return [];
    const { addressFault: address } = condition;
    const frontEnds = condition.doors.flatMap((frontEnd) => frontEndFaults(frontEnd, served));
    if (address !== undefined) frontEnds.push(address);
    return [
      ...(isFrontEnd(host) ? [{ server, check: 'ClientAccess', error: joined(frontEnds) }] : []),
      ...directoryChecks(server, condition.doors),
      ...spamChecks(server, condition.doors),
      { server, check: 'Certificates', error: joined(condition.certificates.flatMap(certificateError(condition))) },
      ...(roles.includes('hub') ? queueChecks(condition) : []),
      ...configurationChecks(condition),
      ...(condition.etcdFault === undefined ? [] : [{ server, check: 'EtcdAccess', error: condition.etcdFault }]),
      ...etcdSpaceChecks(condition),
      ...internetChecks(condition),
      ...moveChecks(condition),
      ...overloadChecks(condition),
      ...startChecks(condition),
      ...(isFrontEnd(host) || roles.includes('mailbox') ? openFilesChecks(condition) : []),
      ...(condition.isLogHung ? [{ server, check: 'HostLog', error: LOG_HUNG }] : []),
    ];
  });
}

function directoryChecks(server: string, frontEnds: readonly FrontEndReport[]): readonly CheckResult[] {
  const heard = frontEnds.flatMap(({ directoryFault }) => (directoryFault === undefined ? [] : [directoryFault]));
  const error = heard.find((fault) => fault !== null) ?? undefined;
  if (heard.length === 0) return [];
  const ofEntries = frontEnds.find(({ entryFault }) => entryFault)?.entryFault ?? undefined;
  return [
    { server, check: 'LdapDirectory', error },
    { server, check: 'LdapEntries', error: ofEntries },
  ];
}

function configurationChecks({ host: server, configFaults }: HostCondition): readonly CheckResult[] {
  if (configFaults.length === 0) return [];
  const error = joined(["holdfast.yaml differs from the cluster's settings", ...configFaults]);
  return [{ server, check: 'HostConfiguration', error }];
}

function etcdSpaceChecks({ host: server, etcdSpace }: HostCondition): readonly CheckResult[] {
  if (etcdSpace === undefined) return [];
  return [
    { server, check: 'EtcdCompaction', error: etcdSpace.compactionFault },
    { server, check: 'EtcdSize', error: etcdSpace.sizeFault },
  ];
}

function internetChecks({ host: server, internet = {} }: HostCondition): readonly CheckResult[] {
  const checks = { DomainSetup: internet.domainFaults, AcmeRenewal: internet.acmeFaults };
  return Object.entries(checks).flatMap(([check, faults]) => {
    if (faults === undefined) return [];
    const more = faults.length > MOST_NAMED ? [`and ${faults.length - MOST_NAMED} more`] : [];
    return { server, check, error: joined([...faults.slice(0, MOST_NAMED), ...more]) };
  });
}

function moveChecks({ host: server, stuckMoves = [] }: HostCondition): readonly CheckResult[] {
  return stuckMoves.length === 0 ? [] : [{ server, check: 'MailboxMoves', error: joined(stuckMoves) }];
}

function overloadChecks({ host: server, overload }: HostCondition): readonly CheckResult[] {
  if (overload === undefined) return [];
  const { failovers, stalls, graceMs } = overload;
  const facts = [
    `failovers in the last ${overloadLimits.failoverWindowMs / MINUTE_MS} minutes: ${failovers}`,
    `stalls in the last ${overloadLimits.stallWindowMs / MINUTE_MS}: ${stalls}`,
  ];
  const longerSeconds = Math.ceil(Math.min(4 * graceMs, MAX_GRACE_MS) / 1_000);
  const setting = graceMs < MAX_GRACE_MS ? `, or run Set-Cluster -TakeoverTime ${longerSeconds}s` : '';
  const state = `this host is overloaded, and has lost storage groups while it was running (${facts.join(', ')})`;
  const error = `${state}. Reduce the load on its CPUs, disks and network${setting}`;
  return [{ server, check: 'HostOverload', error }];
}

function startChecks({ host: server, unitObstacle }: HostCondition): readonly CheckResult[] {
  if (unitObstacle === undefined) return [];
  const next = `${unitObstacle === 'masked' ? 'systemctl unmask holdfast && ' : ''}systemctl enable holdfast`;
  const error = `holdfast.service is ${unitObstacle}, so this host stays down after a reboot. Run there, as root: ${next}`;
  return [{ server, check: 'StartAtBoot', error }];
}

function openFilesChecks({ host: server, openFilesLimit = MIN_OPEN_FILES }: HostCondition): readonly CheckResult[] {
  if (openFilesLimit >= MIN_OPEN_FILES) return [];
  const state = `the limit on open files is ${openFilesLimit}, and each client's connection needs one`;
  const error = `${state}. Raise it to 524288 (LimitNOFILE in a systemd unit, or ulimit -n), and restart the service`;
  return [{ server, check: 'OpenFiles', error }];
}

function queueChecks({ host: server, freeBytes, doors: frontEnds }: HostCondition): readonly CheckResult[] {
  const space = { server, check: 'QueueDiskSpace', error: lowDiskSpace(freeBytes) };
  const traffic = frontEnds.find(({ role }) => role === 'hub')?.traffic;
  // A hub that is just starting has no report yet.
  if (traffic?.otherHubs === undefined) return [space];
  return [space, { server, check: 'QueueRedundancy', error: loneQueue(traffic) }];
}

/** Mail that waits for a copy, or is kept for a lossy failover, should be on the disks of two hubs. */
function loneQueue({ queues, otherHubs }: FrontEndTraffic): string | undefined {
  const messages = queues.reduce((sum, { exposedMessages }) => sum + exposedMessages, 0);
  if (messages > 0) return `accepted mail is queued on this disk only (messages: ${messages})`;
  const delivered = queues.reduce((sum, { exposedDumpsterMessages }) => sum + exposedDumpsterMessages, 0);
  if (delivered > 0) return `delivered mail is in the transport dumpster of this hub alone (messages: ${delivered})`;
  if (otherHubs === undefined || otherHubs.known === 0 || otherHubs.reached > 0) return undefined;
  return 'no other hub can keep a shadow of the mail queued here: check that one runs, and the port below the cluster port';
}

function frontEndFaults(report: FrontEndReport, served: ReadonlySet<string>): readonly string[] {
  const { role, lost, portFaults = [] } = report;
  const faults = [...report.faults, ...portFaults];
  if (lost === null) return [`the process of the role ${role} does not answer: the host's log says why`, ...faults];
  const missed = lost.filter((storageGroup) => served.has(storageGroup));
  if (missed.length === 0) return faults;
  return [...faults, `the role ${role} does not find the active copy of ${missed.join(', ')}: check the network`];
}

/**
 * For a load balancer: every front end greets, and finds an active copy. One is enough: a storage group that is down
 * everywhere must not take every host out of service. A node in maintenance reports false, so that clients leave before
 * it is switched off.
 */
export function isServingMail({ doors, isInMaintenance }: HostCondition, storageGroups: readonly string[]): boolean {
  return (
    isInMaintenance !== true &&
    doors.every(
      ({ faults, lost }) => faults.length === 0 && lost !== null && storageGroups.some((name) => !lost.includes(name)),
    )
  );
}

/** What is wrong with the certificate at `nowMs`, by the clock of its host. */
export function certificateFault(report: CertificateReport, nowMs: number): string | undefined {
  const { fault, validFromMs, validToMs } = report;
  if (fault !== null) return fault;
  const endMs = validToMs ?? Number.POSITIVE_INFINITY;
  const leftMs = endMs - nowMs;
  // A short-lived certificate is renewed when a third of its lifetime is left, so warn only below a quarter.
  if (leftMs >= Math.min(adminLimits.certificateNoticeMs, (endMs - (validFromMs ?? 0)) / 4)) return undefined;
  return `it expires in ${Math.max(0, Math.floor(leftMs / DAY_MS))} days. Renew it`;
}

function certificateError({ wallMs }: HostCondition): (report: CertificateReport) => readonly string[] {
  return (report) => {
    const fault = certificateFault(report, wallMs);
    return fault === undefined ? [] : [`the certificate for ${report.shownTo}: ${fault}`];
  };
}
