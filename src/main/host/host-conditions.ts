/**
 * What each host says of itself beside its copies: whether people can come in, its certificates, its disk. Looked at
 * when somebody asks, and then kept for a moment, so that a dashboard costs no more than one look a second.
 */
import { statfs } from 'node:fs/promises';
import { freemem } from 'node:os';
import { join } from 'node:path';
import type { CertificateReport, DoorReport, HostCondition } from '../../admin/context.ts';
import type { Clock } from '../../base/clock.ts';
import { isProblem } from '../../base/problem.ts';
import { defaultTiming } from '../../cluster/timing.ts';
import { askDoor, type MailDoor } from '../../host/ask-door.ts';
import { reportCertificate } from '../../host/certificate-report.ts';
import { objectionTo, unusable } from '../../host/client-certificate.ts';
import type { ClientPorts, HostConfig } from '../../host/config.ts';
import { identityFolders } from '../../host/identity.ts';
import { logWaitedMs } from '../../host/pino-logger.ts';
import { TurnWatch } from '../../host/turn-watch.ts';
import type { DoorProcess } from './door-process.ts';
import { hostCertificateFault } from './host-identity.ts';
import type { HostLinks } from './host-links.ts';

/** A look is good for this long. */
const FRESH_MS = 1_000;
const DOOR_TIMEOUT_MS = 1_000;
/** Above the time that a look takes at most. */
const ANSWER_TIMEOUT_MS = 2_500;

export interface HostConditionsOptions {
  readonly config: HostConfig;
  readonly dataFolder: string;
  readonly links: Pick<HostLinks, 'ask'>;
  readonly roles: readonly DoorProcess[];
  /** Why an address that moves is not here although it should be, or not here alone. */
  readonly addressFault: () => string | undefined;
  /** What of holdfast.yaml the cluster has refused, or not taken over yet. */
  readonly configFaults: () => readonly string[];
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
      this.#latest = { condition: this.#look(), untilMs: nowMs + FRESH_MS };
    return this.#latest.condition;
  }

  async all(): Promise<readonly HostCondition[]> {
    const { config, links } = this.#options;
    const conditions = config.hosts.map(async ({ name }): Promise<readonly HostCondition[]> => {
      if (name === config.host) return [await this.own()];
      try {
        return [(await links.ask(name, 'host-condition', {}, ANSWER_TIMEOUT_MS)) as HostCondition];
      } catch (error) {
        // One of an earlier version does not know the question.
        if (!isProblem(error)) throw error;
        return [];
      }
    });
    return (await Promise.all(conditions)).flat();
  }

  async #look(): Promise<HostCondition> {
    const { config, dataFolder, roles, clock } = this.#options;
    const [freeBytes, ...doors] = await Promise.all([
      freeBytesOf(dataFolder),
      ...roles.map((role) => lookAtDoor(role, config.clients)),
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
      doors,
      configFaults: this.#options.configFaults(),
      turns: this.#turns.report(),
      isLogHung: logWaitedMs() > defaultTiming.hangMs,
    };
    return fault === undefined ? own : { ...own, addressFault: fault };
  }
}

async function freeBytesOf(folder: string): Promise<number | null> {
  try {
    const { bavail, bsize } = await statfs(folder);
    return bavail * bsize;
  } catch {
    return null;
  }
}

async function lookAtDoor(process: DoorProcess, clients: ClientPorts | undefined): Promise<DoorReport> {
  const { role } = process;
  const doors = clients === undefined ? [] : mailDoors(role, clients);
  const [report, ...faults] = await Promise.all([
    process.report(DOOR_TIMEOUT_MS),
    ...doors.map((door) => askDoor(door, DOOR_TIMEOUT_MS)),
  ]);
  const { lost = null, ...rest } = report ?? {};
  const own = process.fault && `the role ${role}: ${process.fault}`;
  return { role, faults: [own, ...faults].filter((fault) => fault !== undefined), lost, ...rest };
}

/** LMTP is for programs of the same host, and stands and falls with SMTP. */
function mailDoors(role: DoorReport['role'], { address, ...ports }: ClientPorts): readonly MailDoor[] {
  const door = (name: string, protocol: MailDoor['protocol'], port: number, isTls = false): MailDoor => {
    return { name: isTls ? `${name} inside TLS` : name, protocol, address, port, isTls };
  };
  if (role === 'access') return [door('IMAP', 'imap', ports.imap), door('IMAP', 'imap', ports.imaps, true)];
  return [
    door('SMTP', 'smtp', ports.smtp),
    door('Submission', 'smtp', ports.submission),
    ...(ports.submissions === undefined ? [] : [door('Submission', 'smtp', ports.submissions, true)]),
  ];
}

function certificatesOf(config: HostConfig, dataFolder: string, nowMs: number): readonly CertificateReport[] {
  const own = reportCertificate(join(dataFolder, identityFolders.host), 'hosts', (identity) => {
    const fault = hostCertificateFault(identity, config.host, nowMs);
    return fault && `it ${fault}. Put back the one that was made for ${config.host}, or set the clock`;
  });
  if (config.clients === undefined) return [own];
  const clients = join(dataFolder, identityFolders.clients);
  return [own, reportCertificate(clients, 'clients', (identity) => unusable(identity) ?? objectionTo(identity, nowMs))];
}
