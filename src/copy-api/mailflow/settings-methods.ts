/** What is set for the whole organisation, with its secrets: connectors, DKIM keys, certificates and the directory. */
import * as v from 'valibot';
import { type Checked, defineMethod } from '../../base/wire/method.ts';
import { count, list, text } from '../../base/wire/schemas.ts';
import { deliveryLimits } from '../../mail/transit/delivery.ts';
import { dkimAlgorithms, dkimSignings } from '../../mail/transit/outgoing/dkim-key.ts';
import { byCommands, byNodes } from '../copy-protocol.ts';
import { directoryLimits as limits } from '../limits.ts';

const domain = text(deliveryLimits.maxAddressBytes);
const connectorName = text(limits.maxConnectorNameCharacters);
const credential = text(limits.maxCredentialCharacters);
const password = v.nullable(credential);
const clientSecret = v.optional(credential);
const keyText = text(limits.maxKeyCharacters);
const selector = text(63);

const shownConnector = {
  name: connectorName,
  addressSpaces: list(domain, limits.maxAddressSpaces),
  smartHosts: list(v.strictObject({ host: text(255), port: count }), limits.maxSmartHosts),
  user: v.nullable(text(deliveryLimits.maxAddressBytes)),
  fqdn: v.nullable(text(255)),
  requiresTls: v.boolean(),
  isEnabled: v.boolean(),
  maxConnections: v.optional(count),
  ipVersion: v.optional(v.picklist([4, 6])),
  oauth: v.optional(v.strictObject({ tokenEndpoint: credential, clientId: credential, scope: v.nullable(credential) })),
};
const shownKey = {
  domain,
  selector,
  algorithm: v.picklist(dkimAlgorithms),
  publicKey: keyText,
  signing: v.picklist(dkimSignings),
  createdMs: count,
};

/** These schemas include the secrets, and are only for hubs. */
export const connectorSchema = v.strictObject({ ...shownConnector, password, clientSecret });
export const signingKeySchema = v.strictObject({ ...shownKey, privateKey: keyText });

const times = v.strictObject({ delayedAfterMs: count, expiresAfterMs: count });

const word = text(limits.maxDirectoryWordCharacters);
export const userDirectorySettingsSchema = v.strictObject({
  /** ldaps://name:port or ldap://name:port, in the order in which they are asked. */
  servers: v.pipe(list(word, limits.maxDirectoryServers), v.minLength(1)),
  /** The root of all searches. */
  baseDn: word,
  /** The bind user; null for an anonymous bind. */
  user: v.nullable(word),
  password,
  /** An additional filter that users and groups must match; null for none. */
  filter: v.nullable(word),
  requiresTls: v.boolean(),
  /** The trusted authorities as PEM; null for those that the machine trusts. */
  authority: v.nullable(text(limits.maxAuthorityCharacters)),
});
export type DirectorySettings = Checked<typeof userDirectorySettingsSchema>;
const directory = v.strictObject({ settings: v.nullable(userDirectorySettingsSchema) });

const stored = v.strictObject({ settings: v.array(v.strictObject({ name: v.string(), value: v.string() })) });
const version = v.strictObject({ version: count, stamp: text(200) });
const versioned = v.strictObject({ ...stored.entries, ...version.entries });
/** `certificate` and `key` are PEM. `directory` is the ACME directory of the authority. */
const certificateSchema = v.strictObject({
  names: list(domain, 100),
  certificate: text(limits.maxAuthorityCharacters),
  key: keyText,
  directory: word,
  validToMs: count,
  renewMs: count,
});
export type StoredCertificate = Checked<typeof certificateSchema>;
/** The id is used as a file name. */
const certificateId = v.pipe(domain, v.regex(/^[\w-][\w.-]*$/));

const policyName = v.pipe(text(500), v.regex(/^policy\/[a-z-]+(@[^\s@#]+#[^\s@#]*)?$/));

const nodesOnly = { ...byNodes, timeoutMs: 10_000 };

export const settingsMethods = {
  sendConnectors: defineMethod('send-connectors', { ...byCommands, response: v.array(v.object(shownConnector)) }),
  /** Null removes the connector. If the password or client secret is omitted, the stored one stays. */
  setSendConnector: defineMethod('set-send-connector', {
    ...byCommands,
    request: v.strictObject({
      name: connectorName,
      connector: v.nullable(v.strictObject({ ...shownConnector, password: v.optional(password), clientSecret })),
    }),
  }),
  dkimKeys: defineMethod('dkim-keys', { ...byCommands, response: v.array(v.object(shownKey)) }),
  /** A null `key` removes it. If the private key is omitted, the stored one stays. */
  setDkimKey: defineMethod('set-dkim-key', {
    ...byCommands,
    request: v.strictObject({
      domain,
      selector,
      key: v.nullable(v.strictObject({ ...shownKey, privateKey: v.optional(keyText) })),
    }),
  }),
  sendingTimes: defineMethod('sending-times', { ...byCommands, response: times }),
  setSendingTimes: defineMethod('set-sending-times', { ...byCommands, request: times }),
  /** Includes the bind password, because front ends and commands look up users in the directory. */
  userDirectorySettings: defineMethod('people-settings', {
    ...byCommands,
    response: v.strictObject({ ...directory.entries, version: v.optional(count) }),
  }),
  setUserDirectorySettings: defineMethod('set-people-settings', { ...byCommands, request: directory }),
  acmeAccount: defineMethod('acme-account', { ...nodesOnly, response: v.object({ key: v.nullable(keyText) }) }),
  setAcmeAccount: defineMethod('set-acme-account', { ...nodesOnly, request: v.strictObject({ key: keyText }) }),
  /** Includes the private keys, for the hosts that present the certificates. */
  certificates: defineMethod('certificates', {
    ...byCommands,
    response: v.object({ ...version.entries, certificates: v.record(certificateId, certificateSchema) }),
  }),
  setCertificate: defineMethod('set-certificate', {
    ...nodesOnly,
    request: v.strictObject({ id: certificateId, certificate: v.nullable(certificateSchema) }),
  }),
  /** One part of the mail policy, or all. */
  policy: defineMethod('mail-policy', {
    ...byCommands,
    timeoutMs: 10_000,
    request: v.strictObject({ name: v.optional(policyName) }),
    response: versioned,
  }),
  /** Null removes the part. `over`: its digest as it was read, or empty if it was not set. */
  setPolicy: defineMethod('set-mail-policy', {
    ...byCommands,
    request: v.strictObject({ name: policyName, value: v.nullable(v.string()), over: text(200) }),
    response: version,
  }),

  version: defineMethod('settings-version', { ...byCommands, response: version }),
  /** All settings, in their stored form. */
  versioned: defineMethod('versioned-settings', { ...nodesOnly, response: versioned }),
  /** `over` is the stamp that the stored settings are expected to have. */
  replace: defineMethod('replace-settings', {
    ...nodesOnly,
    request: v.strictObject({ ...versioned.entries, over: text(200) }),
  }),
};
