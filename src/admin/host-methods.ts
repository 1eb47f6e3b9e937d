/**
 * The RPC methods of a host's service, which are called by the host that runs a command, by other services and by its
 * own front ends. See also storage-methods.ts and transfer-methods.ts. The handlers are in service/handlers.
 */

import * as v from 'valibot';
import { DAY_MS } from '../base/units.ts';
import { commandHosts } from '../base/wire/callers.ts';
import { BYTES, defineMethod } from '../base/wire/method.ts';
import { count, unchecked } from '../base/wire/schemas.ts';
import type { NetworkChange } from '../cluster/networks/network-changes.ts';
import type { LinkStatus } from '../cluster/networks/network-status.ts';
import type { SecurityKey } from '../cluster/register/document-records.ts';
import { type EtcdSettings, isEtcdSettings } from '../cluster/register/etcd-settings.ts';
import { directoryLimits } from '../copy-api/limits.ts';
import { userDirectorySettingsSchema } from '../copy-api/mailflow/settings-methods.ts';
import type { CopyReport, HostCondition, HostProbe } from './context.ts';
import type { ClusterOverview } from './monitoring/cluster-overview.ts';

const [text, number, truth] = [v.string(), v.number(), v.boolean()];
const texts = v.array(text);
const ports = v.record(text, count);
/** The new witness for the configuration. If absent, it is unchanged. */
const witness = v.optional(
  v.union([
    v.object({ share: text }),
    v.object({ host: text }),
    v.object({ etcd: v.custom<EtcdSettings>(isEtcdSettings) }),
  ]),
);

/** The timeout is short, because status commands wait for these reports. */
const report = { callers: commandHosts, timeoutMs: 1_500 };
export const quickCall = { callers: commandHosts, timeoutMs: 10_000 };
/** A move drains the log to the target, which may have to catch up. */
export const slowCall = { callers: commandHosts, timeoutMs: 60_000 };
/** A long call has a connection to itself, on which the host reports progress. */
export const LONG_CALL_MS = DAY_MS;
export const longCall = { callers: commandHosts, timeoutMs: LONG_CALL_MS };

const catalogForms = ['summary', 'list', 'openapi'] as const;
export type CatalogForm = (typeof catalogForms)[number];

export const hostMethods = {
  /** Runs a command (registry.ts), which determines the duration. The HTTP interface has checked the token. */
  command: defineMethod('admin', {
    ...longCall,
    callers: ['administrator', 'access'],
    request: BYTES,
    response: BYTES,
  }),
  /** Describes the commands in JSON. Only a host's own access process asks. */
  catalog: defineMethod('catalog', {
    callers: ['access'],
    timeoutMs: 15_000,
    request: v.object({ form: v.picklist(catalogForms), domains: v.optional(texts) }),
    response: BYTES,
  }),
  picture: defineMethod('picture', {
    callers: ['administrator', 'access'],
    timeoutMs: 15_000,
    response: unchecked<ClusterOverview>(),
  }),
  /** Stores a security key that an administrator has just presented to the HTTP interface. */
  keepSecurityKey: defineMethod('keep-security-key', {
    ...quickCall,
    callers: ['access'],
    request: v.object({ name: text, credential: text, key: unchecked<SecurityKey>(), address: v.optional(text) }),
  }),
  /** Hosts of every release answer this while an upgrade waits for them, and each omits the fields added since. */
  ping: defineMethod('ping', {
    ...report,
    callers: [...commandHosts, 'witness'],
    response: v.partial(
      v.object({
        links: unchecked<readonly LinkStatus[]>(),
        wallMs: number,
        storageGroups: texts,
        highestLevel: count,
        formats: v.object({ lowest: count, highest: count, software: text }),
      }),
    ),
  }),
  nudge: defineMethod('nudge', { ...report, callers: ['mailbox'] }),
  copyReports: defineMethod('copy-report', { ...report, response: unchecked<readonly CopyReport[]>() }),
  /** Used while the caller has no majority (cluster/addresses/outage-hold.ts). */
  addressClaim: defineMethod('address-claim', {
    callers: ['mailbox'],
    timeoutMs: 1_000,
    response: v.object({ hasMajority: v.boolean(), addresses: texts }),
  }),
  /** The caller has run the administrator's program for this address (cluster/addresses/repeated-add.ts). */
  addressCommandRan: defineMethod('address-command-ran', {
    callers: ['mailbox'],
    timeoutMs: 2_000,
    request: text,
  }),
  condition: defineMethod('host-condition', {
    ...report,
    timeoutMs: 2_500,
    response: unchecked<HostCondition>(),
  }),
  /** Probes the given storage groups. The caller extends the timeout by the probe's duration. */
  probe: defineMethod('probe', { ...report, request: texts, response: unchecked<HostProbe>() }),
  handOff: defineMethod('hand-off', {
    ...slowCall,
    request: v.object({ clusteredMailboxServer: text, target: text, comment: text }),
  }),
  /** Moves one storage group that is active on this host. `target` serves it when the call returns. */
  handOffGroup: defineMethod('hand-off-group', {
    ...slowCall,
    request: v.object({ storageGroup: text, target: text }),
  }),
  /** `lastsMs` is how long the drill continues after both test clients were served. */
  runDrill: defineMethod('run-drill', {
    ...longCall,
    request: v.object({ address: text, password: text, lastsMs: number }),
    response: v.object({ sent: number, lost: number, doubled: number, longestSendMs: number, longestReadMs: number }),
  }),
  /** `present` lists addresses that the cluster already has, so a response from them is not a conflict. */
  checkAddresses: defineMethod('check-addresses', {
    ...quickCall,
    request: v.object({ addresses: texts, command: v.nullable(text), present: texts }),
    response: v.object({ fault: v.nullish(text) }),
  }),
  /** Returns the addresses that the hub has cached for that storage group; null if it has no cache. */
  cachedAddresses: defineMethod('cached-addresses', {
    ...quickCall,
    request: v.object({ storageGroup: text, addresses: texts }),
    response: v.nullable(texts),
  }),
  /** Chooses the storage group for an LDAP user without a mailbox. */
  placeMailbox: defineMethod('place-mailbox', {
    callers: ['hub', 'access'],
    timeoutMs: directoryLimits.placeTimeoutMs,
    request: v.object({ address: text }),
    response: text,
  }),
  /** Synchronises the organisation's settings to all storage groups (service/organisation/organisation-sync.ts). */
  settleOrganisation: defineMethod('settle-organisation', {
    ...slowCall,
    response: v.object({ notes: texts, behind: texts }),
  }),
  /** Queries the LDAP directory. With `address` null, it only tests the connection. */
  askDirectory: defineMethod('ask-directory', {
    ...quickCall,
    request: v.object({ settings: userDirectorySettingsSchema, address: v.nullable(text) }),
    response: v.object({
      /** Null if the directory responds and no entry is skipped because of an error. */
      fault: v.nullable(text),
      isInvalid: truth,
      found: v.nullable(
        v.object({
          kind: v.picklist(['person', 'group']),
          entry: v.nullable(text),
          displayName: v.nullable(text),
          /** For a group, the primary address of each member. */
          addresses: texts,
          isContact: v.optional(truth),
          leftOut: v.optional(texts),
        }),
      ),
    }),
  }),
};

/** Methods on a host's description of the cluster (holdfast.yaml). The changes are idempotent. */
export const descriptionMethods = {
  addHost: defineMethod('add-host', {
    ...quickCall,
    request: v.object({
      entry: v.object({
        name: text,
        roles: texts,
        address: text,
        clusterPort: count,
        copyPorts: ports,
        key: v.exactOptional(text),
      }),
      /** The host's address on each network. Empty if the cluster has no list of networks. */
      addresses: v.record(text, text),
      witness,
      /** The register version that the request is based on. Older versions are outdated for this host. */
      version: count,
    }),
  }),
  removeHost: defineMethod('remove-host', { ...quickCall, request: v.object({ host: text, witness }) }),
  changeNetworks: defineMethod('change-networks', { ...quickCall, request: unchecked<NetworkChange>() }),
  changeDomains: defineMethod('change-accepted-domains', {
    ...quickCall,
    request: v.object({ what: v.picklist(['add', 'remove']), domain: text }),
  }),
  /** Reloads the description from the register. `faults` lists what could not be applied. */
  learnDescription: defineMethod('learn-description', {
    ...quickCall,
    response: v.object({ acceptedDomains: texts, listsNetworks: truth, faults: texts }),
  }),
  learnHosts: defineMethod('learn-hosts', quickCall),
  /** Reloads the settings from the register. The host's processes use them when the call returns. */
  learnSettings: defineMethod('learn-settings', { ...report, timeoutMs: 3_000 }),
  /** A front end calls this before it rejects a recipient or a domain as unknown. */
  mailScope: defineMethod('mail-scope', {
    callers: ['hub', 'access'],
    timeoutMs: directoryLimits.catchUpTimeoutMs,
    response: v.object({ storageGroups: texts, acceptedDomains: texts }),
  }),
};
