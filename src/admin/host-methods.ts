/**
 * What a host's service is asked: by the host that carries a command out, by the other services, and by its own front
 * ends. service/handlers/host-handlers.ts has the handlers.
 */

import * as v from 'valibot';
import { DAY_MS } from '../base/units.ts';
import { commandHosts } from '../base/wire/callers.ts';
import { BYTES, defineMethod } from '../base/wire/method.ts';
import { count, unchecked } from '../base/wire/schemas.ts';
import type { EtcdSettings } from '../cluster/etcd/etcd.ts';
import type { LinkStatus } from '../cluster/heartbeat/heartbeats.ts';
import type { NetworkChange } from '../cluster/networks/network-changes.ts';
import type { SecurityKey } from '../cluster/register/administrators.ts';
import { isEtcdSettings } from '../cluster/register/etcd-settings.ts';
import { directoryLimits } from '../copy-api/limits.ts';
import { peopleSettingsSchema } from '../copy-api/settings-methods.ts';
import type { CopyReport, HostCondition, HostProbe } from './context.ts';
import type { ClusterOverview } from './monitoring/cluster-overview.ts';

const [text, number, truth] = [v.string(), v.number(), v.boolean()];
const texts = v.array(text);
const ports = v.record(text, count);
/** As the configuration names it from now on; absent leaves it. */
const witness = v.optional(
  v.union([
    v.object({ share: text }),
    v.object({ host: text }),
    v.object({ etcd: v.custom<EtcdSettings>(isEtcdSettings) }),
  ]),
);

/** A report that a status waits for. */
const report = { callers: commandHosts, timeoutMs: 1_500 };
export const quickCall = { callers: commandHosts, timeoutMs: 10_000 };
/** A move drains the log to the target, which may have to catch up. */
export const slowCall = { callers: commandHosts, timeoutMs: 60_000 };
/** It goes on a connection of its own, on which the host tells how far it is. */
export const LONG_CALL_MS = DAY_MS;
export const longCall = { callers: commandHosts, timeoutMs: LONG_CALL_MS };

/** About the host itself. */
export const hostMethods = {
  /** A command (registry.ts). The HTTP interface has checked its caller's token. Its time goes by the command. */
  command: defineMethod('admin', {
    ...longCall,
    callers: ['administrator', 'access'],
    question: BYTES,
    answer: BYTES,
  }),
  picture: defineMethod('picture', {
    callers: ['administrator', 'access'],
    timeoutMs: 15_000,
    level: 6,
    answer: unchecked<ClusterOverview>(),
  }),
  /** One that an administrator has just shown to the HTTP interface. */
  keepSecurityKey: defineMethod('keep-security-key', {
    ...quickCall,
    callers: ['access'],
    level: 6,
    question: v.object({ name: text, credential: text, key: unchecked<SecurityKey>(), address: v.optional(text) }),
  }),
  /** An earlier version says less. */
  ping: defineMethod('ping', {
    ...report,
    callers: [...commandHosts, 'witness'],
    answer: v.partial(
      v.object({
        links: unchecked<readonly LinkStatus[]>(),
        wallMs: number,
        storageGroups: texts,
        highestLevel: count,
      }),
    ),
  }),
  nudge: defineMethod('nudge', { ...report, callers: ['mailbox'] }),
  copyReports: defineMethod('copy-report', { ...report, answer: unchecked<readonly CopyReport[]>() }),
  /** While the caller has no majority (cluster/addresses/outage-hold.ts). */
  addressClaim: defineMethod('address-claim', {
    callers: ['mailbox'],
    timeoutMs: 1_000,
    level: 8,
    answer: v.object({ hasMajority: v.boolean(), addresses: texts }),
  }),
  /** The caller has run the administrator's program for this address (cluster/addresses/repeated-add.ts). */
  addressCommandRan: defineMethod('address-command-ran', {
    callers: ['mailbox'],
    timeoutMs: 2_000,
    level: 8,
    question: text,
  }),
  condition: defineMethod('host-condition', {
    ...report,
    timeoutMs: 2_500,
    level: 6,
    answer: unchecked<HostCondition>(),
  }),
  /** Of these storage groups. Who asks adds the time that it takes. */
  probe: defineMethod('probe', { ...report, level: 7, question: texts, answer: unchecked<HostProbe>() }),
  handOff: defineMethod('hand-off', {
    ...slowCall,
    question: v.object({ clusteredMailboxServer: text, target: text, comment: text }),
  }),
  /** Of one storage group that is active on this host. `target` serves it when this answers. */
  handOffGroup: defineMethod('hand-off-group', {
    ...slowCall,
    level: 7,
    question: v.object({ storageGroup: text, target: text }),
  }),
  /** `lastsMs`: how long it goes on after both clients were served. */
  runDrill: defineMethod('run-drill', {
    ...longCall,
    level: 6,
    question: v.object({ address: text, password: text, lastsMs: number }),
    answer: v.object({ sent: number, lost: number, doubled: number, longestSendMs: number, longestReadMs: number }),
  }),
  /** `present`: the cluster has them already, so somebody who answers there is no stranger. */
  checkAddresses: defineMethod('check-addresses', {
    ...quickCall,
    level: 6,
    question: v.object({ addresses: texts, command: v.nullable(text), present: texts }),
    answer: v.object({ fault: v.nullish(text) }),
  }),
  /** Those of the addresses that its hub has last heard of in that storage group; null: it has heard nothing. */
  cachedAddresses: defineMethod('cached-addresses', {
    ...quickCall,
    level: 7,
    question: v.object({ storageGroup: text, addresses: texts }),
    answer: v.nullable(texts),
  }),
  /** The storage group for a person of the directory who has no mailbox. Null: his address decides. */
  placeMailbox: defineMethod('place-mailbox', {
    callers: ['hub', 'access'],
    timeoutMs: directoryLimits.placeTimeoutMs,
    level: 7,
    question: v.object({ address: text }),
    answer: v.nullable(text),
  }),
  /** As of service/organisation/organisation-sync.ts, for all storage groups. */
  settleOrganisation: defineMethod('settle-organisation', {
    ...slowCall,
    level: 7,
    answer: v.object({ notes: texts, behind: texts }),
  }),
  /** `address` null: only whether it answers. */
  askDirectory: defineMethod('ask-directory', {
    ...quickCall,
    level: 6,
    question: v.object({ settings: peopleSettingsSchema, address: v.nullable(text) }),
    answer: v.object({
      /** Null: it answers, and nobody is left out by an error. */
      fault: v.nullable(text),
      isInvalid: truth,
      found: v.nullable(
        v.object({
          kind: v.picklist(['person', 'group']),
          entry: v.nullable(text),
          displayName: v.nullable(text),
          /** Of a group: the primary address of each member. */
          addresses: texts,
          /** An earlier version says neither. */
          isContact: v.optional(truth),
          leftOut: v.optional(texts),
        }),
      ),
    }),
  }),
};

/** About what a host knows of the cluster (holdfast.yaml). Given again, each changes nothing. */
export const descriptionMethods = {
  addHost: defineMethod('add-host', {
    ...quickCall,
    question: v.object({
      entry: v.object({
        name: text,
        roles: texts,
        address: text,
        clusterPort: count,
        copyPorts: ports,
        key: v.exactOptional(text),
      }),
      /** By network; empty where there is no list of networks. */
      addresses: v.record(text, text),
      witness,
      /** The version of the register that the order was given over; what an older one says of the host is past. */
      version: count,
    }),
  }),
  removeHost: defineMethod('remove-host', { ...quickCall, question: v.object({ host: text, witness }) }),
  changeNetworks: defineMethod('change-networks', { ...quickCall, question: unchecked<NetworkChange>() }),
  /** `copyPorts`: by host, all ports of its copies. */
  changeStorageGroups: defineMethod('change-storage-groups', {
    ...quickCall,
    level: 6,
    question: v.object({ storageGroups: texts, copyPorts: v.record(text, ports) }),
  }),
  changeDomains: defineMethod('change-accepted-domains', {
    ...quickCall,
    level: 6,
    question: v.object({ what: v.picklist(['add', 'remove']), domain: text }),
  }),
  /** From the register. `faults`: what it could not take over. */
  learnDescription: defineMethod('learn-description', {
    ...quickCall,
    level: 6,
    answer: v.object({ acceptedDomains: texts, listsNetworks: truth, faults: texts }),
  }),
  learnHosts: defineMethod('learn-hosts', { ...quickCall, level: 6 }),
  /** From the register. Its processes go by them when it answers. */
  learnSettings: defineMethod('learn-settings', { ...report, timeoutMs: 3_000, level: 7 }),
  /** Before a front end says that there is nobody of some name, or that a domain is not ours. */
  mailScope: defineMethod('mail-scope', {
    callers: ['hub', 'access'],
    timeoutMs: directoryLimits.catchUpTimeoutMs,
    level: 7,
    answer: v.object({ storageGroups: texts, acceptedDomains: texts }),
  }),
};
