/**
 * The alert of a witness that reaches no node. Other alerts come from access processes, which usually die with the
 * nodes. This one runs in the witness's service, and needs only the settings on its disk. While heartbeats arrive from
 * a node, it sends no request.
 */
import { existsSync } from 'node:fs';
import { alertReportOf, isAlarmHost } from '../../admin/alerts/alarm-hosts.ts';
import {
  type AlertSender,
  alertSenderMethod,
  alertSettingsMethod,
  type TestAlertResults,
} from '../../admin/alerts/alert-methods.ts';
import type { AlarmReport, HostCondition } from '../../admin/context.ts';
import { hostMethods } from '../../admin/host-methods.ts';
import type { AlertOverview } from '../../admin/monitoring/alerts.ts';
import {
  alarmLimits,
  alarmOverview,
  type Contact,
  expectsNodes,
  isCovered,
  type NodeAnswer,
  type OtherSender,
} from '../../admin/monitoring/witness-alarm.ts';
import { isUnanswered } from '../../admin/unreachable-errors.ts';
import { type PeriodicTask, runPeriodically } from '../../base/async/periodic-task.ts';
import { ignoreProblem, isProblem } from '../../base/problem.ts';
import { hostFiles } from '../../platform/config/cluster-files.ts';
import type { HostConfig } from '../../platform/config/config.ts';
import { hostEntry } from '../../platform/config/config-lookups.ts';
import { replaceFileOnPool } from '../../platform/disk/synced-files.ts';
import type { HostLinks } from '../../processes/common/host-links.ts';
import { rereadSettings, saveLocalSettings } from '../../processes/common/local-settings.ts';
import type { HostNetworks } from '../network/host-networks.ts';
import type { AlertNotifier } from './alert-notifier.ts';
import { type HostAlertsOptions, startAlerts } from './host-alerts.ts';

export interface WitnessAlarmOptions extends Omit<HostAlertsOptions, 'picture' | 'ticks'> {
  readonly config: HostConfig;
  readonly links: Pick<HostLinks, 'ask'>;
  readonly networks: Pick<HostNetworks, 'status'>;
  /** The time since the machine has booted. */
  readonly uptimeMs: () => number;
}

/** Does nothing on a host that is not a witness, is also a node, or sends all alerts from its access process. */
export class WitnessAlarm {
  readonly #options: WitnessAlarmOptions;
  #contact: Contact = 'never';
  #notifier: AlertNotifier | undefined;
  #contactTask: PeriodicTask | undefined;
  /** When the settings were last read from the register or requested from a node, on the monotonic clock. */
  #settingsMs = Number.NEGATIVE_INFINITY;

  constructor(options: WitnessAlarmOptions) {
    this.#options = options;
  }

  start(): void {
    const { config, dataFolder, clock, logger } = this.#options;
    if (!isAlarmHost(hostEntry(config, config.host))) return;
    if (existsSync(hostFiles.nodeContact(dataFolder))) this.#contact = 'before-start';
    this.#notifier = startAlerts({ ...this.#options, picture: () => this.#observe(), ticks: { phaseMs: 0 } });
    const period = { clock, logger, name: 'contact with nodes', intervalMs: alarmLimits.contactMs, phaseMs: 0 };
    this.#contactTask = runPeriodically(period, async () => {
      if (this.#contact !== 'since-start') await this.#tryFirstContact();
      if (clock.monotonicMs() - this.#settingsMs >= alarmLimits.settingsMs) await this.#fetchSettings();
    });
  }

  /** Called for each read of the register, whose settings the service saves. */
  seen(): void {
    this.#settingsMs = this.#options.clock.monotonicMs();
  }

  async stop(): Promise<void> {
    this.#contactTask?.stop();
    await this.#notifier?.stop();
  }

  report(): AlarmReport | undefined {
    const notifier = this.#notifier;
    return notifier && { ...notifier.report(), expectsNodes: this.#expectsNodes, hasRaised: notifier.hasOpenAlerts };
  }

  async test(): Promise<TestAlertResults> {
    if (this.#notifier === undefined) return [];
    await this.#fetchSettings();
    return await this.#notifier.test();
  }

  get #expectsNodes(): boolean {
    return expectsNodes(this.#contact, this.#options.uptimeMs());
  }

  async #tryFirstContact(): Promise<void> {
    if ((await this.#askNodes()).every(({ failure }) => failure !== null)) return;
    const isFirstEver = this.#contact === 'never';
    this.#contact = 'since-start';
    if (isFirstEver) await replaceFileOnPool(hostFiles.nodeContact(this.#options.dataFolder), '');
  }

  /** Only a node with a quorum responds, so current settings are never replaced by outdated ones. */
  async #fetchSettings(): Promise<void> {
    const { dataFolder, links, clock } = this.#options;
    this.#settingsMs = clock.monotonicMs();
    const answer = (await this.#askNodes()).find(({ failure }) => failure === null);
    const settings = answer && (await links.ask(answer.node, alertSettingsMethod, undefined).catch(ignoreProblem));
    if (!settings) return;
    await saveLocalSettings(hostFiles.alertSettings(dataFolder), settings);
    rereadSettings();
  }

  async #observe(): Promise<AlertOverview> {
    const { config, clock } = this.#options;
    const answers = await this.#askNodes();
    const isAlarming = answers.every(({ failure }) => failure !== null) && (await this.#isResponsible());
    const names = { witness: config.host, server: config.clusteredMailboxServer.name };
    return alarmOverview({ ...names, answers, isAlarming, atMs: clock.wallMs() });
  }

  /** An alert that was sent stays open until a node answers, whichever other host returns meanwhile. */
  async #isResponsible(): Promise<boolean> {
    if (this.#notifier?.hasOpenAlerts === true) return true;
    return this.#expectsNodes && !isCovered(await this.#otherSenders(), this.#notifier?.usesFile === true);
  }

  async #askNodes(): Promise<readonly NodeAnswer[]> {
    const { config, networks } = this.#options;
    const nodes = config.hosts.filter(({ roles }) => roles.includes('mailbox')).map(({ name }) => name);
    const links = networks.status();
    const heard = nodes.filter((node) => links.some(({ peer, state }) => peer === node && state === 'up'));
    if (heard.length > 0) return heard.map((node) => ({ node, failure: null }));
    return await Promise.all(nodes.map(async (node) => ({ node, failure: await this.#ping(node) })));
  }

  async #ping(node: string): Promise<string | null> {
    try {
      await this.#options.links.ask(node, hostMethods.ping, undefined);
      return null;
    } catch (error) {
      if (!isProblem(error)) throw error;
      return isUnanswered(error) ? error.message : null;
    }
  }

  async #otherSenders(): Promise<readonly OtherSender[]> {
    const { hosts, host: own } = this.#options.config;
    const ownIndex = hosts.findIndex(({ name }) => name === own);
    const senders = hosts.map(async (host, index) => {
      const hasAccess = host.roles.includes('access') && !host.roles.includes('mailbox');
      if (index === ownIndex || !(hasAccess || isAlarmHost(host))) return [];
      return [{ ...(await this.#askSender(host.name)), goesFirst: hasAccess || index < ownIndex }];
    });
    return (await Promise.all(senders)).flat();
  }

  async #askSender(host: string): Promise<AlertSender> {
    try {
      return await this.#options.links.ask(host, alertSenderMethod, undefined);
    } catch (error) {
      if (!isProblem(error)) throw error;
      return { sendsAlerts: false, hasAlertFile: false, hasRaised: false };
    }
  }
}

/** What a host tells a witness about its own alerts. */
export function alertSenderOf(condition: Pick<HostCondition, 'doors' | 'alarm'>): AlertSender {
  const [report, { alarm }] = [alertReportOf(condition), condition];
  return {
    sendsAlerts: report.sendsAlerts === true && alarm?.expectsNodes !== false,
    hasAlertFile: report.alertFile !== undefined,
    hasRaised: alarm?.hasRaised === true,
  };
}
