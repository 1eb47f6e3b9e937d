/**
 * The organisation's settings (store/outbox/organisation-settings.ts): send connectors, DKIM keys, certificates, times
 * and the directory. Their secrets go to the hosts that need them and to no others.
 */
import { Problem } from '../../base/problem.ts';
import { type DirectorySettings, settingsMethods } from '../../copy-api/mailflow/settings-methods.ts';
import type { DkimKey, SigningKey } from '../../mail/transit/outgoing/dkim-key.ts';
import { defaultSendingTimes } from '../../mail/transit/outgoing/outgoing.ts';
import type { SendConnector } from '../../mail/transit/outgoing/send-connector.ts';
import type { MailStore } from '../../store/mail-store.ts';
import { CONNECTOR_SETTING } from '../../store/outbox/organisation-settings.ts';
import { TIMES_SETTING } from '../../store/outbox/plan-outgoing.ts';
import { type CopyHandler, type CopyStore, committed } from '../committed.ts';

/** The name prefix of DKIM keys in the settings. Domain and selector follow, in lower case. */
const KEY = 'dkim/';

/** The name prefix of certificates in the settings. The certificate's id follows. */
const CERTIFICATE = 'certificate/';
const ACME_ACCOUNT = 'acme-account';
/** The name of the setting that describes the connection to the user directory. */
export const DIRECTORY_SETTING = 'people';

export function sendConnectors(store: Pick<MailStore, 'outbox'>): readonly SendConnector[] {
  return settingsOf(store, CONNECTOR_SETTING) as SendConnector[];
}

export function signingKeys(store: Pick<MailStore, 'outbox'>): readonly SigningKey[] {
  return settingsOf(store, KEY) as SigningKey[];
}

/** The values are not validated again, because the store's checksums protect them. */
function settingsOf({ outbox }: Pick<MailStore, 'outbox'>, kind: string): readonly unknown[] {
  const settings = outbox.settings.all().filter(({ name }) => name.startsWith(kind));
  return settings.map(({ value }): unknown => JSON.parse(value.toString('utf8')));
}

function withoutSecrets(connector: SendConnector) {
  const { name, addressSpaces, smartHosts, user, fqdn, requiresTls, isEnabled } = connector;
  const { maxConnections, ipVersion, oauth } = connector;
  const optional = {
    ...(maxConnections && { maxConnections }),
    ...(ipVersion && { ipVersion }),
    ...(oauth && { oauth }),
  };
  return { name, addressSpaces, smartHosts, user, fqdn, requiresTls, isEnabled, ...optional };
}

function shownPart({ domain, selector, algorithm, publicKey, signing, createdMs }: SigningKey): DkimKey {
  return { domain, selector, algorithm, publicKey, signing, createdMs };
}

function set({ outbox }: CopyStore, name: string, value: object | null): Promise<void> {
  return outbox.settings.set(name, value && Buffer.from(JSON.stringify(value)));
}

export const settingsHandlers: readonly CopyHandler[] = [
  committed(settingsMethods.sendConnectors, (store) => sendConnectors(store).map(withoutSecrets)),
  committed(settingsMethods.setSendConnector, (store, { name, connector }) => {
    const before = sendConnectors(store).find((each) => each.name.toLowerCase() === name.toLowerCase());
    const password = connector?.password === undefined ? (before?.password ?? null) : connector.password;
    const clientSecret = connector?.oauth && (connector.clientSecret ?? before?.clientSecret);
    return set(store, CONNECTOR_SETTING + name.toLowerCase(), connector && { ...connector, password, clientSecret });
  }),
  committed(settingsMethods.dkimKeys, (store) => signingKeys(store).map(shownPart)),
  committed(settingsMethods.setDkimKey, (store, { domain, selector, key }) => {
    const isThis = (each: SigningKey): boolean => each.domain === domain && each.selector === selector;
    const privateKey = key?.privateKey ?? signingKeys(store).find(isThis)?.privateKey;
    if (key !== null && privateKey === undefined)
      throw new Problem('DkimKeyNotFound', `Cannot change the DKIM key ${selector}: it is not here. Make a new one.`);
    return set(store, `${KEY}${domain}/${selector}`, key && { ...key, privateKey });
  }),
  committed(settingsMethods.sendingTimes, (store) => ({
    ...defaultSendingTimes,
    ...(settingsOf(store, TIMES_SETTING)[0] as object | undefined),
  })),
  committed(settingsMethods.setSendingTimes, (store, times) => set(store, TIMES_SETTING, times)),
  committed(settingsMethods.userDirectorySettings, (store) => {
    const { version } = store.outbox.settings.version();
    const settings = (settingsOf(store, DIRECTORY_SETTING)[0] as DirectorySettings | undefined) ?? null;
    // Without a version, the caller does not rely on this storage group alone (user-directory/directory-settings.ts).
    return version === 0 ? { settings } : { settings, version };
  }),
  committed(settingsMethods.setUserDirectorySettings, (store, { settings }) => set(store, DIRECTORY_SETTING, settings)),
  committed(settingsMethods.acmeAccount, (store) => ({ key: null, ...(settingsOf(store, ACME_ACCOUNT)[0] as object) })),
  committed(settingsMethods.setAcmeAccount, (store, account) => set(store, ACME_ACCOUNT, account)),
  committed(settingsMethods.certificates, ({ outbox }) => {
    const stored = outbox.settings.all().filter(({ name }) => name.startsWith(CERTIFICATE));
    const entries = stored.map(({ name, value }) => [name.slice(CERTIFICATE.length), JSON.parse(value.toString())]);
    return { ...outbox.settings.version(), certificates: Object.fromEntries(entries) };
  }),
  committed(settingsMethods.setCertificate, (store, { id, certificate }) => set(store, CERTIFICATE + id, certificate)),
  committed(settingsMethods.policy, ({ outbox: { settings } }, { name }) => ({
    ...settings.version(),
    settings: settings.policy(name),
  })),
  committed(settingsMethods.setPolicy, async ({ outbox: { settings } }, { name, value, over }) => {
    await settings.setPolicy(name, value, over);
    return settings.version();
  }),

  committed(settingsMethods.version, ({ outbox }) => outbox.settings.version()),
  committed(settingsMethods.versioned, ({ outbox }) => ({
    ...outbox.settings.version(),
    settings: [
      ...outbox.settings.all().map(({ name, value }) => ({ name, value: value.toString('utf8') })),
      ...outbox.settings.policy(),
    ],
  })),
  committed(settingsMethods.replace, ({ outbox }, { settings, over, ...version }) => {
    const stored = settings.map(({ name, value }) => ({ name, value: Buffer.from(value) }));
    return outbox.settings.replace(stored, version, over);
  }),
];
