/**
 * Gathers the hosts' reports on themselves and their copies. A host that does not respond in time is reported as
 * unreachable, because status commands are needed most when something hangs.
 */
import type { CopyReport, HostProbe, HostReport } from '../../admin/context.ts';
import { hostMethods } from '../../admin/host-methods.ts';
import type { Clock } from '../../base/clock.ts';
import type { Logger } from '../../base/logger.ts';
import { isProblem } from '../../base/problem.ts';
import type { ClusterService } from '../../cluster/cluster-service.ts';
import { hostOf } from '../../cluster/copy-name.ts';
import type { SoftwareFormats } from '../../cluster/register/document-records.ts';
import type { RegisterDocument } from '../../cluster/register/register-document.ts';
import type { HostConfig } from '../../platform/config/config.ts';
import type { HostLinks } from '../../processes/common/host-links.ts';
import type { HostNetworks } from '../network/host-networks.ts';
import type { HostCopies } from '../supervision/host-copies.ts';
import type { HostFrontEnds } from '../supervision/host-front-ends.ts';

export const REPORT_TIMEOUT_MS = hostMethods.ping.timeoutMs;
/** The limit for a read through a front end and for a disk sync. Anything slower is not `Online`. */
const PROBE_LIMIT_MS = 2_000;

export interface ClusterReportsOptions {
  readonly config: HostConfig;
  readonly formats: SoftwareFormats;
  readonly cluster: ClusterService;
  readonly copies: HostCopies;
  readonly frontEnds: HostFrontEnds;
  readonly links: HostLinks;
  readonly networks: HostNetworks;
  readonly clock: Clock;
  readonly logger: Logger;
}

export class ClusterReports {
  readonly #options: ClusterReportsOptions;
  /** Hosts whose silence has been logged. Monitoring polls every second, and one line is enough. */
  readonly #silent = new Set<string>();

  constructor(options: ClusterReportsOptions) {
    this.#options = options;
  }

  local(): CopyReport[] {
    const { copies, cluster } = this.#options;
    const { resources } = cluster.status();
    return copies.all.map((own) => {
      const facts = { view: null, logs: null, maintenance: null, upkeep: null, turns: null, ...copies.facts(own) };
      const waitReason = copies.failureOf(own) ?? resources.get(own.storageGroup)?.waitReason;
      const report = { storageGroup: own.storageGroup, host: own.copy, ...facts };
      return waitReason === undefined ? report : { ...report, waitReason };
    });
  }

  async ofCopies(document: RegisterDocument): Promise<readonly CopyReport[]> {
    const hosts = new Set(Object.values(document.storageGroups).flatMap((group) => group.copies.map(hostOf)));
    const byHost = new Map(
      await Promise.all([...hosts].map(async (host) => [host, await this.ofCopiesOn(host)] as const)),
    );
    return Object.entries(document.storageGroups).flatMap(([storageGroup, group]) =>
      group.copies.map((copy) => {
        const reports = byHost.get(hostOf(copy)) ?? [];
        const found = reports.find((report) => report.storageGroup === storageGroup && report.host === copy);
        return found ?? { storageGroup, host: copy, view: null, logs: null };
      }),
    );
  }

  async ofCopiesOn(host: string): Promise<readonly CopyReport[]> {
    const { config, links, logger } = this.#options;
    if (host === config.host) return this.local();
    try {
      const reports = await links.ask(host, hostMethods.copyReports, undefined);
      this.#silent.delete(host);
      return reports;
    } catch (error) {
      if (!isProblem(error)) throw error;
      if (!this.#silent.has(host)) logger.info({ peer: host, reason: error.message }, 'a host did not report');
      this.#silent.add(host);
      return [];
    }
  }

  ofHosts(): Promise<readonly HostReport[]> {
    const { config, links, networks, formats, clock } = this.#options;
    return Promise.all(
      config.hosts.map(async ({ name, roles }) => {
        const reached = { host: name, reachable: true, roles };
        if (name === config.host)
          return { ...reached, links: networks.status(), clockAheadMs: 0, highestLevel: formats.highest, formats };
        try {
          const askedMs = clock.wallMs();
          const response = await links.ask(name, hostMethods.ping, undefined);
          const { wallMs, links: heard = [], storageGroups, ...versions } = response;
          const clockAheadMs = wallMs === undefined ? {} : { clockAheadMs: wallMs - (askedMs + clock.wallMs()) / 2 };
          const listed = storageGroups === undefined ? {} : { storageGroups };
          return { ...reached, links: heard, ...versions, ...clockAheadMs, ...listed };
        } catch (error) {
          if (!isProblem(error)) throw error;
          return { host: name, reachable: false, roles };
        }
      }),
    );
  }

  /** Probes these storage groups through this host's front ends and disks. */
  async localProbe(storageGroups: readonly string[]): Promise<HostProbe> {
    const { config, copies, frontEnds } = this.#options;
    const diskOf = async (storageGroup: string) => {
      const fault = await copies.probe(storageGroup, PROBE_LIMIT_MS);
      return fault === undefined ? [] : [{ storageGroup, fault }];
    };
    const [read, ...disks] = await Promise.all([
      frontEnds.probe(storageGroups, PROBE_LIMIT_MS),
      ...storageGroups.map(diskOf),
    ]);
    return { host: config.host, doors: read, disks: disks.flat() };
  }

  async probe(hosts: readonly string[], storageGroups: readonly string[]): Promise<readonly HostProbe[]> {
    const { config, links } = this.#options;
    const probeOn = async (host: string): Promise<HostProbe> => {
      if (host === config.host) return await this.localProbe(storageGroups);
      try {
        return await links.ask(host, hostMethods.probe, storageGroups, PROBE_LIMIT_MS + REPORT_TIMEOUT_MS);
      } catch (error) {
        if (!isProblem(error)) throw error;
        return silentProbe(config, host, storageGroups);
      }
    };
    return await Promise.all(hosts.map(probeOn));
  }
}

/** The result for a host that did not respond: all of its front ends count as failed. */
function silentProbe(config: HostConfig, host: string, storageGroups: readonly string[]): HostProbe {
  const failed = (role: 'hub' | 'access') =>
    storageGroups.map((storageGroup) => ({ role, storageGroup, fault: `${host} does not answer`, unreadMs: 0 }));
  const { roles = [] } = config.hosts.find(({ name }) => name === host) ?? {};
  const frontEnds = (['hub', 'access'] as const).filter((role) => roles.includes(role));
  return { host, doors: frontEnds.flatMap(failed), disks: [] };
}
