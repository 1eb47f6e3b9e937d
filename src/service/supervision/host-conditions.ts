/**
 * Each host's status apart from its copies: its front ends, certificates and disk. It is gathered on demand and cached,
 * so that dashboards cause at most one check a second.
 */

import { freemem } from 'node:os';
import { join } from 'node:path';
import type { CertificateReport, FrontEndReport, HostCondition, InternetReport } from '../../admin/context.ts';
import { hostMethods } from '../../admin/host-methods.ts';
import type { Clock } from '../../base/clock.ts';
import { ignoreProblem } from '../../base/problem.ts';
import { defaultTiming } from '../../cluster/timing.ts';
import { reportCertificate } from '../../platform/certificates/certificate-report.ts';
import { whyClientsReject, whyUnusable } from '../../platform/certificates/client-certificate.ts';
import { identityFolders } from '../../platform/certificates/identity.ts';
import type { ClientPorts, HostConfig } from '../../platform/config/config.ts';
import { freeBytesIn } from '../../platform/disk/folders.ts';
import { type MailPort, probePort } from '../../platform/network/probe-port.ts';
import { openFilesLimit } from '../../platform/process/open-files.ts';
import { logWaitedMs } from '../../platform/process/pino-logger.ts';
import { unitObstacle } from '../../platform/process/systemd-unit.ts';
import { scaledTimeout } from '../../platform/process/timeout-scale.ts';
import { TurnWatch } from '../../platform/process/turn-watch.ts';
import type { HostLinks } from '../../processes/common/host-links.ts';
import { hostCertificateFault } from '../security/host-identity.ts';
import type { FrontEndProcess } from './front-end-process.ts';
import { addTraffic, mergeReports } from './merged-reports.ts';

const FRESH_MS = 1_000;
const FRONT_END_TIMEOUT_MS = 1_000;

export interface HostConditionsOptions {
  readonly config: HostConfig;
  readonly dataFolder: string;
  readonly links: Pick<HostLinks, 'ask'>;
  readonly roles: readonly FrontEndProcess[];
  /** Why a floating address that belongs here is missing, or is also held by another machine. */
  readonly addressFault: () => string | undefined;
  /** The edits of holdfast.yaml that the cluster has refused, or has not applied yet. */
  readonly configFaults: () => readonly string[];
  readonly keyFault: () => string | undefined;
  readonly etcdFault: () => Promise<string | undefined>;
  readonly etcdSpace: () => HostCondition['etcdSpace'];
  readonly internet: () => InternetReport;
  readonly description: () => HostCondition['description'];
  readonly awaitedShares: () => HostCondition['awaitedShares'];
  readonly overload: () => HostCondition['overload'];
  readonly alarm: { report(): HostCondition['alarm'] };
  readonly keeper: { condition(freeBytes: number | null): HostCondition['keeper'] };
  readonly jobs: { turns(): Promise<HostCondition['jobTurns']> };
  readonly balancing: () => Pick<HostCondition, 'isInMaintenance' | 'stuckMoves'>;
  readonly clock: Clock;
}

export class HostConditions {
  readonly #options: HostConditionsOptions;
  readonly #turns = new TurnWatch();
  #latest: { readonly condition: Promise<HostCondition>; readonly untilMs: number } | undefined;

  constructor(options: HostConditionsOptions) {
    this.#options = options;
  }

  own(): Promise<HostCondition> {
    const nowMs = this.#options.clock.monotonicMs();
    if (this.#latest === undefined || nowMs > this.#latest.untilMs)
      this.#latest = { condition: this.#gather(), untilMs: nowMs + FRESH_MS };
    return this.#latest.condition;
  }

  invalidate(): void {
    this.#latest = undefined;
  }

  async all(only?: readonly string[]): Promise<readonly HostCondition[]> {
    const { config, links } = this.#options;
    const asked = config.hosts.filter(({ name }) => only?.includes(name) ?? true);
    const conditions = asked.map(({ name }) =>
      name === config.host ? this.own() : links.ask(name, hostMethods.condition, undefined).catch(ignoreProblem),
    );
    return (await Promise.all(conditions)).filter((condition) => condition !== undefined);
  }

  async #gather(): Promise<HostCondition> {
    const { config, dataFolder, roles, clock } = this.#options;
    const [freeBytes, etcdFault, jobTurns, unit, ...frontEnds] = await Promise.all([
      freeBytesIn(dataFolder).catch(() => null),
      this.#options.etcdFault(),
      this.#options.jobs.turns(),
      unitObstacle(),
      ...Map.groupBy(roles, ({ role }) => role)
        .entries()
        .map(([role, all]) => checkFrontEnd(role, all, config.clients)),
    ]);
    const wallMs = clock.wallMs();
    const certificates = certificatesOf(config, dataFolder, wallMs);
    const fault = this.#options.addressFault();
    const own = {
      host: config.host,
      wallMs,
      freeBytes,
      freeMemoryBytes: freemem(),
      certificates,
      doors: frontEnds,
      alarm: this.#options.alarm.report(),
      keeper: this.#options.keeper.condition(freeBytes),
      configFaults: this.#options.configFaults(),
      ...(etcdFault !== undefined && { etcdFault }),
      keyFault: this.#options.keyFault(),
      etcdSpace: this.#options.etcdSpace(),
      internet: this.#options.internet(),
      description: this.#options.description(),
      ...this.#options.balancing(),
      awaitedShares: this.#options.awaitedShares(),
      overload: this.#options.overload(),
      turns: this.#turns.report(),
      ...(jobTurns !== undefined && { jobTurns }),
      ...(unit !== undefined && { unitObstacle: unit }),
      openFilesLimit: openFilesLimit(),
      isLogHung: logWaitedMs() > defaultTiming.hangMs,
    };
    return fault === undefined ? own : { ...own, addressFault: fault };
  }
}

/** A role counts as silent while any of its processes is. */
async function checkFrontEnd(
  role: FrontEndReport['role'],
  processes: readonly FrontEndProcess[],
  clients: ClientPorts | undefined,
): Promise<FrontEndReport> {
  const frontEnds = clients === undefined ? [] : mailPorts(role, clients);
  const [responses, ...portFaults] = await Promise.all([
    Promise.all(processes.map((process) => process.report(FRONT_END_TIMEOUT_MS))),
    ...frontEnds.map((frontEnd) => probePort(frontEnd, scaledTimeout(FRONT_END_TIMEOUT_MS).timeoutMs)),
  ]);
  const own = new Set(processes.map(({ fault }) => fault && `the role ${role}: ${fault}`));
  const faults = [...own, ...portFaults].filter((fault) => fault !== undefined);
  const reports = responses.filter((report) => report !== undefined);
  if (reports.length === 0) return { role, faults, lost: null };
  const { lost, ...rest } = reports.reduce(mergeReports);
  const traffic = processes.flatMap((process) => process.traffic ?? []).reduce(addTraffic);
  return { role, faults, lost: reports.length === processes.length ? lost : null, ...rest, traffic };
}

/** LMTP is not probed: it serves programs on the same host, and fails together with SMTP. */
function mailPorts(role: FrontEndReport['role'], { address, ...ports }: ClientPorts): readonly MailPort[] {
  const frontEnd = (name: string, protocol: MailPort['protocol'], port: number, isTls = false): MailPort => {
    return { name: isTls ? `${name} inside TLS` : name, protocol, address, port, isTls };
  };
  if (role === 'access') return [frontEnd('IMAP', 'imap', ports.imap), frontEnd('IMAP', 'imap', ports.imaps, true)];
  return [
    frontEnd('SMTP', 'smtp', ports.smtp),
    frontEnd('Submission', 'smtp', ports.submission),
    ...(ports.submissions === undefined ? [] : [frontEnd('Submission', 'smtp', ports.submissions, true)]),
  ];
}

function certificatesOf(config: HostConfig, dataFolder: string, nowMs: number): readonly CertificateReport[] {
  const own = reportCertificate(join(dataFolder, identityFolders.host), 'hosts', (identity) => {
    const fault = hostCertificateFault(identity, config.host, nowMs);
    return fault && `it ${fault}. Put back the one that was made for ${config.host}, or set the clock`;
  });
  if (config.clients === undefined) return [own];
  const clients = join(dataFolder, identityFolders.clients);
  return [
    own,
    reportCertificate(clients, 'clients', (identity) => whyUnusable(identity) ?? whyClientsReject(identity, nowMs)),
  ];
}
