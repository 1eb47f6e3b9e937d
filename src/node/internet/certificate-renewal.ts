/**
 * Gets certificates from the authority and puts them among the organisation's settings, from where every front end's
 * host takes them (certificate-files.ts). One host does it at a time. Should two during a takeover, both certificates
 * are good, and the later one stays.
 */
import type { AdminContext } from '../../admin/context.ts';
import { asciiDomain, internetOf } from '../../admin/internet/internet-facts.ts';
import type { CertificateState, internetMethods } from '../../admin/internet/internet-methods.ts';
import { askOrganisation, changeOrganisation } from '../../admin/organisation.ts';
import { untilSettingsHold } from '../../admin/until-obeyed.ts';
import type { Clock } from '../../base/clock.ts';
import type { Logger } from '../../base/logger.ts';
import { OneAtATime } from '../../base/one-at-a-time.ts';
import { isProblem, Problem } from '../../base/problem.ts';
import type { QuestionOf } from '../../base/wire/method.ts';
import { setInternet } from '../../cluster/register/configuration-changes.ts';
import { type StoredCertificate, settingsMethods } from '../../copy-api/settings-methods.ts';
import { unusable } from '../../host/certificates/client-certificate.ts';
import { AcmeClient, AcmeRefusal, newAccountKey } from '../../host/peers/acme/acme-client.ts';
import type { AcmeSettings, InternetSettings } from '../../settings/internet-settings.ts';
import {
  isDue,
  retryDelayMs,
  SERVER_CERTIFICATE,
  timesOf,
  type WantedCertificate,
  wantedCertificates,
} from './certificate-plan.ts';

const HOUR_MS = 60 * 60_000;
const MAX_WAITING_ORDERS = 4;

interface Failure {
  readonly fault: string;
  readonly count: number;
  /** On the monotonic clock. */
  readonly retryMs: number;
  /** False for a domain that has never had a certificate and has no names that lead here: these are optional. */
  readonly isAlarming: boolean;
}

interface Round {
  readonly context: AdminContext;
  readonly settings: InternetSettings;
  readonly acme: AcmeSettings;
  /** Registered by the first who needs it. */
  readonly client: () => Promise<AcmeClient>;
  readonly renewsAll: boolean;
}

export class CertificateRenewal {
  readonly #clock: Clock;
  readonly #logger: Logger;
  readonly #turns = new OneAtATime('the certificate authority', MAX_WAITING_ORDERS);
  /** By the name for people. */
  readonly #failures = new Map<string, Failure>();

  constructor({ clock, logger }: { readonly clock: Clock; readonly logger: Logger }) {
    this.#clock = clock;
    this.#logger = logger;
  }

  /** For the check AcmeRenewal. */
  get faults(): readonly string[] {
    return [...this.#failures].filter(([, each]) => each.isAlarming).map(([name, { fault }]) => `${name}: ${fault}`);
  }

  /** Problem('AcmeFailed') when the authority takes no account; then nothing has changed. */
  enable(context: AdminContext, order: QuestionOf<typeof internetMethods.enableAcme>): Promise<CertificateState[]> {
    const { directory, contact, acceptsTerms, renews } = order;
    return this.#turns.run(async () => {
      const client = new AcmeClient(directory, await accountKey(context), this.#clock);
      await openAccount(client, contact, acceptsTerms);
      const acme = { directory, contact, thumbprint: client.thumbprint };
      await context.changeRegister((document) => setInternet(document, { acme }));
      await untilSettingsHold(context);
      this.#failures.clear();
      await this.#renewAll(context, renews);
      return await this.states(context);
    });
  }

  /** Returns in how many milliseconds there is something to do again. */
  async renew(context: AdminContext): Promise<number> {
    await this.#turns.run(() => this.#renewAll(context, false));
    const delayOf = ({ name, renewMs }: CertificateState): number => {
      const { retryMs } = this.#failures.get(name) ?? {};
      return retryMs === undefined ? (renewMs ?? Infinity) - this.#clock.wallMs() : retryMs - this.#clock.monotonicMs();
    };
    return Math.min(HOUR_MS, ...(await this.states(context)).map(delayOf));
  }

  /** The server's first. */
  async states(context: AdminContext): Promise<CertificateState[]> {
    const { fqdn } = internetOf(await context.register());
    const stored = await storedCertificates(context);
    return wantedCertificates(fqdn, context.acceptedDomains.map(asciiDomain)).map(({ id, name }) => {
      const { names = [], validToMs = null, renewMs = null } = stored.get(id) ?? {};
      return { name, names, validToMs, renewMs, fault: this.#failures.get(name)?.fault ?? null };
    });
  }

  async #renewAll(context: AdminContext, renewsAll: boolean): Promise<void> {
    const settings = internetOf(await context.register());
    const { acme, fqdn } = settings;
    if (!acme) return;
    const [stored, key] = [await storedCertificates(context), await accountKey(context)];
    const client = new AcmeClient(acme.directory, key, this.#clock);
    await keepThumbprint(context, acme, client.thumbprint);
    let registered: Promise<AcmeClient> | undefined;
    const register = () => (registered ??= client.register(acme.contact).then(() => client));
    const round = { context, settings, acme, client: register, renewsAll };
    const wanted = wantedCertificates(fqdn, context.acceptedDomains.map(asciiDomain));
    for (const name of this.#failures.keys())
      if (!wanted.some((each) => each.name === name)) this.#failures.delete(name);
    for (const each of wanted) await this.#attempt(round, each, stored.get(each.id));
    for (const id of stored.keys().filter((each) => !wanted.some((other) => other.id === each)))
      await changeOrganisation(context, settingsMethods.setCertificate, { id, certificate: null });
  }

  async #attempt(round: Round, wanted: WantedCertificate, stored: StoredCertificate | undefined): Promise<void> {
    const { name } = wanted;
    const before = this.#failures.get(name);
    if (before !== undefined && this.#clock.monotonicMs() < before.retryMs) return;
    try {
      await this.#renewOne(round, wanted, stored);
      this.#failures.delete(name);
    } catch (error) {
      if (!isProblem(error) || !error.code.startsWith('Acme')) throw error;
      const isDns = error.code === 'AcmeNamesMissing';
      const count = isDns ? 1 : (before?.count ?? 0) + 1;
      const delayMs = retryDelayMs(count, error instanceof AcmeRefusal ? error.retryAfterMs : 0);
      const isAlarming = !isDns || stored !== undefined || wanted.id === SERVER_CERTIFICATE;
      const retryMs = this.#clock.monotonicMs() + delayMs;
      this.#failures.set(name, { fault: error.message, count, retryMs, isAlarming });
      if (isAlarming) this.#logger.error({ name, reason: error.message, delayMs }, 'acme: no certificate was obtained');
    }
  }

  async #renewOne(round: Round, wanted: WantedCertificate, stored: StoredCertificate | undefined): Promise<void> {
    const { context, renewsAll } = round;
    const { directory } = round.acme;
    const isDueFor = (names: readonly string[]): boolean =>
      renewsAll || isDue(stored, { names, directory, nowMs: this.#clock.wallMs() });
    if (!isDueFor(wanted.names)) return;
    const names = await namesThatLeadHere(round, wanted.names);
    if (!isDueFor(names)) return;
    if (names.length === 0) {
      const state = `DNS does not lead ${wanted.names.join(', ')} to this server`;
      throw new Problem('AcmeNamesMissing', `${state}. Test-Domain says what to publish`);
    }
    context.reportProgress(`Ordering a certificate for ${names.join(', ')}`);
    const issued = await (await round.client()).obtain(names);
    const fault = unusable(issued);
    if (fault !== undefined) throw new AcmeRefusal(`what the authority has issued cannot be used (${fault})`);
    const certificate = { ...issued, ...timesOf(issued), names, directory };
    await changeOrganisation(context, settingsMethods.setCertificate, { id: wanted.id, certificate });
    this.#logger.info({ names, until: new Date(certificate.validToMs) }, 'acme: a certificate was obtained');
    await untilSettingsHold(context);
  }
}

async function openAccount(client: AcmeClient, contact: string, acceptsTerms: boolean): Promise<void> {
  try {
    const terms = await client.termsOfService();
    if (terms !== undefined && !acceptsTerms)
      throw new AcmeRefusal(`the authority's terms of service are not accepted. Read ${terms}, and add -AcceptTerms`);
    await client.register(contact);
  } catch (cause) {
    if (!isProblem(cause)) throw cause;
    throw new Problem('AcmeFailed', `Cannot enable ACME: ${cause.message}. Nothing was changed.`, { cause });
  }
}

/** The key is another one after the settings were lost, or restored from an older backup. */
async function keepThumbprint(context: AdminContext, acme: AcmeSettings, thumbprint: string): Promise<void> {
  if (acme.thumbprint === thumbprint) return;
  await context.changeRegister((document) =>
    document.internet?.acme ? setInternet(document, { acme: { ...document.internet.acme, thumbprint } }) : undefined,
  );
  await untilSettingsHold(context);
}

async function accountKey(context: AdminContext): Promise<string> {
  const [known] = await askOrganisation(context, settingsMethods.acmeAccount);
  if (known?.key) return known.key;
  const key = newAccountKey();
  await changeOrganisation(context, settingsMethods.setAcmeAccount, { key });
  return key;
}

async function storedCertificates(context: AdminContext): Promise<ReadonlyMap<string, StoredCertificate>> {
  const [answer] = await askOrganisation(context, settingsMethods.certificates);
  return new Map(Object.entries(answer?.certificates ?? {}));
}

/** Authorities limit failed validations. The public name's addresses are the measure, also in split DNS. */
async function namesThatLeadHere({ context, settings }: Round, names: readonly string[]): Promise<readonly string[]> {
  const lookUp = context.internet.dnsAt(settings.dnsServers[0]);
  const addressesAt = async (name: string): Promise<readonly string[]> => {
    const [v4, v6] = await Promise.all([lookUp(name, 'A'), lookUp(name, 'AAAA')]);
    if (v4 === undefined) throw new Problem('AcmeDnsSilent', `DNS does not answer for ${name}`);
    return [...v4, ...(v6 ?? [])];
  };
  const [ours = [], ...found] = await Promise.all([settings.fqdn, ...names].map(addressesAt));
  return names.filter((_, index) => found[index]?.some((address) => ours.includes(address)));
}
