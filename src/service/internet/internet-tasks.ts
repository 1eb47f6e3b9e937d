/**
 * A host's background tasks once the cluster has a public name. Every host with front ends keeps its certificate files
 * current. The node of the organisation's home storage group also renews the certificates and tests the domains, and
 * reports the results to the health checks. After a failover the next node restarts both.
 */

import type { AdminContext, InternetReport } from '../../admin/context.ts';
import { domainFaults, testDomains } from '../../admin/internet/domain-test.ts';
import { asciiDomain, gatherInternetFacts, internetOf } from '../../admin/internet/internet-facts.ts';
import { internetHost, internetMethods } from '../../admin/internet/internet-methods.ts';
import type { Clock } from '../../base/clock.ts';
import type { Logger } from '../../base/logger.ts';
import { isProblem, messageOf } from '../../base/problem.ts';
import { HOUR_MS, MINUTE_MS } from '../../base/units.ts';
import { isLoopback, parseIpAddress } from '../../base/wire/ip-address.ts';
import { handler, type MethodHandler } from '../../base/wire/method.ts';
import type { RegisterDocument } from '../../cluster/register/register-document.ts';
import type { HostConfig } from '../../platform/config/config.ts';
import { hostEntry } from '../../platform/config/config-lookups.ts';
import { sourceAddresses } from '../../platform/network/source-addresses.ts';
import { copyCertificates } from './certificate-files.ts';
import { CertificateRenewal } from './certificate-renewal.ts';

/** The delay before a task is retried after a temporary failure of the cluster, such as a failover. */
const RETRY_MS = 5_000;
/**
 * The delay before a failing domain is tested again; it doubles each time. It is shorter than the delay of an alert, so
 * that a lost packet raises none.
 */
const FIRST_RETEST_MS = 15_000;
const MAX_RETEST_MS = 10 * MINUTE_MS;

export interface InternetTasksOptions {
  readonly config: HostConfig;
  readonly dataFolder: string;
  readonly context: (reportProgress: (line: string) => void) => AdminContext;
  readonly clock: Clock;
  readonly logger: Logger;
}

export class InternetTasks {
  readonly #options: InternetTasksOptions;
  readonly #renewal: CertificateRenewal;
  readonly #tasks: Readonly<Record<'files' | 'certificates' | 'domains', Task>>;
  /** The fault of each domain, or '' if it has none. */
  #domainFaults: Readonly<Record<string, string>> = {};
  #retestMs = FIRST_RETEST_MS;

  constructor(options: InternetTasksOptions) {
    this.#options = options;
    this.#renewal = new CertificateRenewal(options);
    const context = (): AdminContext => options.context(() => undefined);
    this.#tasks = {
      files: new Task(options, 'copying certificates', async (document) =>
        (await copyCertificates(context(), document, options.dataFolder)) ? Infinity : RETRY_MS,
      ),
      certificates: new Task(options, 'renewing certificates', () => this.#renewal.renew(context())),
      domains: new Task(options, 'testing domains', () => this.#testDomains(context())),
    };
  }

  get handlers(): readonly MethodHandler<{ readonly onProgress: (line: string) => void }>[] {
    const { context, config } = this.#options;
    return [
      handler(internetMethods.sourceAddresses, () => {
        const { address } = hostEntry(config, config.host);
        const ip = parseIpAddress(address);
        return ip !== undefined && isLoopback(ip) ? [address] : sourceAddresses();
      }),
      handler(internetMethods.noteDomains, (faults) => {
        this.#domainFaults = { ...this.#domainFaults, ...faults };
      }),
      handler(internetMethods.certificates, () => this.#renewal.states(context(() => undefined))),
      handler(internetMethods.enableAcme, (order, { onProgress }: { onProgress: (line: string) => void }) =>
        this.#renewal.enable(context(onProgress), order),
      ),
    ];
  }

  get report(): InternetReport {
    const { files, certificates, domains } = this.#tasks;
    const accepted = this.#options.config.acceptedDomains.map(asciiDomain);
    const failing = accepted.filter((domain) => this.#domainFaults[domain]);
    const acmeFaults = [...(certificates.isOn ? this.#renewal.faults : []), ...certificates.faults, ...files.faults];
    return {
      ...(domains.isOn && {
        domainFaults: [...failing.map((domain) => `${domain}: ${this.#domainFaults[domain]}`), ...domains.faults],
      }),
      ...((certificates.isOn || acmeFaults.length > 0) && { acmeFaults }),
    };
  }

  seen(document: RegisterDocument): void {
    const { config } = this.#options;
    const { fqdn, acme, checksDomains } = internetOf(document);
    const isOurs = fqdn !== '' && internetHost(document) === config.host;
    const stamp = document.organisation?.stamp ?? '';
    const state = isOurs ? JSON.stringify([document.internet, config.acceptedDomains, stamp]) : undefined;
    this.#tasks.files.update(acme && config.clients !== undefined ? stamp : undefined, document);
    this.#tasks.certificates.update(acme ? state : undefined, document);
    this.#tasks.domains.update(checksDomains ? state : undefined, document);
  }

  /** Resolves when the certificate files match the last register that was seen, or the failure has been logged. */
  filesWritten(): Promise<void> {
    return this.#tasks.files.idle;
  }

  async #testDomains(context: AdminContext): Promise<number> {
    const facts = await gatherInternetFacts(context, 'Cannot test the domains');
    const results = await testDomains(context, facts, context.acceptedDomains.map(asciiDomain), HOUR_MS);
    this.#domainFaults = domainFaults(results);
    const isWell = Object.values(this.#domainFaults).every((fault) => fault === '');
    const delayMs = isWell ? HOUR_MS : this.#retestMs;
    this.#retestMs = isWell ? FIRST_RETEST_MS : Math.min(2 * delayMs, MAX_RETEST_MS);
    return delayMs;
  }
}

/** Work that runs when its input has changed or its timer is due, but never concurrently with itself. */
class Task {
  readonly #options: Pick<InternetTasksOptions, 'clock' | 'logger'>;
  readonly #name: string;
  readonly #work: (document: RegisterDocument) => Promise<number>;
  #wanted: { readonly state: string; readonly document: RegisterDocument } | undefined;
  #doneState: string | undefined;
  #dueMs = 0;
  #running: Promise<void> | undefined;
  #fault: string | undefined;

  /** `work` returns the delay in milliseconds until its next run. */
  constructor(options: InternetTasksOptions, name: string, work: (document: RegisterDocument) => Promise<number>) {
    this.#options = options;
    this.#name = name;
    this.#work = work;
  }

  get isOn(): boolean {
    return this.#wanted !== undefined;
  }

  get faults(): readonly string[] {
    return this.isOn && this.#fault !== undefined ? [`${this.#name} has failed: ${this.#fault}`] : [];
  }

  get idle(): Promise<void> {
    return this.#running ?? Promise.resolve();
  }

  /** `state` is undefined while this host is not responsible for the task. */
  update(state: string | undefined, document: RegisterDocument): void {
    this.#wanted = state === undefined ? undefined : { state, document };
    if (state === undefined) this.#doneState = undefined;
    else if (state !== this.#doneState || this.#options.clock.monotonicMs() >= this.#dueMs)
      this.#running ??= this.#run().finally(() => {
        this.#running = undefined;
      });
  }

  async #run(): Promise<void> {
    do {
      if (this.#wanted === undefined) return;
      this.#doneState = this.#wanted.state;
      const delayMs = await this.#attempt(this.#wanted.document);
      this.#dueMs = this.#options.clock.monotonicMs() + delayMs;
    } while (this.#wanted?.state !== this.#doneState);
  }

  /** Temporary Problems are not recorded as faults: they are failures of the cluster, which other checks report. */
  async #attempt(document: RegisterDocument): Promise<number> {
    const before = this.#fault;
    try {
      const delayMs = await this.#work(document);
      this.#fault = undefined;
      return delayMs;
    } catch (error) {
      if (isProblem(error) && error.temporary) return RETRY_MS;
      this.#fault = messageOf(error);
      if (this.#fault !== before)
        this.#options.logger.error({ work: this.#name, error: this.#fault }, 'periodic work failed');
      return MAX_RETEST_MS;
    }
  }
}
