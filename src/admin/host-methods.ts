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
import type { CopyComparison, CopyReport, HostCondition, HostProbe } from './context.ts';
import type { ClusterOverview } from './monitoring/cluster-overview.ts';

const [text, number, truth] = [v.string(), v.number(), v.boolean()];
const texts = v.array(text);
const ports = v.record(text, count);
/** `copy` absent: the host's first one. */
const copy = { storageGroup: text, copy: v.optional(text) };
const ofCopy = v.object(copy);
const backupType = v.picklist(['Full', 'Incremental']);
/** As the configuration names it from now on; absent leaves it. */
const witness = v.optional(
  v.union([
    v.object({ share: text }),
    v.object({ host: text }),
    v.object({ etcd: v.custom<EtcdSettings>(isEtcdSettings) }),
  ]),
);
/** `targetFolder` null: every message into the folder that it was in. */
const mergeTarget = { address: text, guid: v.optional(text), targetFolder: v.nullable(text) };

/** A report that a status waits for. */
const report = { callers: commandHosts, timeoutMs: 1_500 };
const order = { callers: commandHosts, timeoutMs: 10_000 };
/** A move drains the log to the target, which may have to catch up. */
const slowOrder = { callers: commandHosts, timeoutMs: 60_000 };
/** It goes on a connection of its own, on which the host tells how far it is. */
export const LONG_ORDER_MS = DAY_MS;
const longOrder = { callers: commandHosts, timeoutMs: LONG_ORDER_MS };

/** About the host itself. */
export const hostMethods = {
  /** A command (registry.ts). The HTTP interface has checked its caller's token. Its time goes by the command. */
  command: defineMethod('admin', {
    ...longOrder,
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
    ...order,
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
    ...slowOrder,
    question: v.object({ clusteredMailboxServer: text, target: text, comment: text }),
  }),
  /** Of one storage group that is active on this host. `target` serves it when this answers. */
  handOffGroup: defineMethod('hand-off-group', {
    ...slowOrder,
    level: 7,
    question: v.object({ storageGroup: text, target: text }),
  }),
  /** `lastsMs`: how long it goes on after both clients were served. */
  runDrill: defineMethod('run-drill', {
    ...longOrder,
    level: 6,
    question: v.object({ address: text, password: text, lastsMs: number }),
    answer: v.object({ sent: number, lost: number, doubled: number, longestSendMs: number, longestReadMs: number }),
  }),
  /** `present`: the cluster has them already, so somebody who answers there is no stranger. */
  checkAddresses: defineMethod('check-addresses', {
    ...order,
    level: 6,
    question: v.object({ addresses: texts, command: v.nullable(text), present: texts }),
    answer: v.object({ fault: v.nullish(text) }),
  }),
  /** Those of the addresses that its hub has last heard of in that storage group; null: it has heard nothing. */
  cachedAddresses: defineMethod('cached-addresses', {
    ...order,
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
    ...slowOrder,
    level: 7,
    answer: v.object({ notes: texts, behind: texts }),
  }),
  /** `address` null: only whether it answers. */
  askDirectory: defineMethod('ask-directory', {
    ...order,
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
    ...order,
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
  removeHost: defineMethod('remove-host', { ...order, question: v.object({ host: text, witness }) }),
  changeNetworks: defineMethod('change-networks', { ...order, question: unchecked<NetworkChange>() }),
  /** `copyPorts`: by host, all ports of its copies. */
  changeStorageGroups: defineMethod('change-storage-groups', {
    ...order,
    level: 6,
    question: v.object({ storageGroups: texts, copyPorts: v.record(text, ports) }),
  }),
  changeDomains: defineMethod('change-accepted-domains', {
    ...order,
    level: 6,
    question: v.object({ what: v.picklist(['add', 'remove']), domain: text }),
  }),
  /** From the register. `faults`: what it could not take over. */
  learnDescription: defineMethod('learn-description', {
    ...order,
    level: 6,
    answer: v.object({ acceptedDomains: texts, listsNetworks: truth, faults: texts }),
  }),
  learnHosts: defineMethod('learn-hosts', { ...order, level: 6 }),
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

/** About a copy on the host. */
export const storageMethods = {
  release: defineMethod('release-copy', { ...order, level: 7, question: ofCopy }),
  kill: defineMethod('kill-copy', { ...order, level: 6, question: ofCopy }),
  /** In the register, and at the copy's host. */
  suspend: defineMethod('suspend-copy', {
    ...order,
    question: v.object({ storageGroup: text, host: text, comment: text }),
  }),
  resume: defineMethod('resume-copy', { ...order, question: v.object({ storageGroup: text, host: text }) }),
  /** `comment` null: it was resumed. */
  suspended: defineMethod('copy-suspended', { ...order, question: v.object({ ...copy, comment: v.nullable(text) }) }),
  activate: defineMethod('restore-copy', {
    ...order,
    question: v.object({
      ...copy,
      /** The point to which it goes back before: a time, or an LSN. Absent: it leads with everything that it has. */
      restorePoint: v.optional(text),
      /** Of the register, in which the owner before has given up. */
      version: v.optional(count),
    }),
  }),
  seed: defineMethod('update-copy', {
    ...longOrder,
    question: v.object({
      ...copy,
      deleteExistingFiles: truth,
      manualResume: truth,
      maxBytesPerSecond: v.nullable(number),
      /** Absent from a host of an earlier version. */
      network: v.nullish(text),
      /** Only where there is an archive, and so from format level 7 on. */
      fromArchive: v.optional(truth),
    }),
  }),
  prepare: defineMethod('prepare-copy', {
    ...order,
    level: 6,
    question: v.object({
      storageGroup: text,
      copy: text,
      /** Absent: in the data folder of this host. */
      folder: v.optional(text),
      /** All hosts of the storage group reach the folder: who comes first writes this there, and the others find it. */
      sharedToken: v.optional(text),
      /** The files are there and in use: a host that reaches them leaves the token, and one more is to find it. */
      inUse: v.optional(v.picklist(['leave', 'find'])),
      /**
       * The folder is on a file system that one host mounts at a time. With `detach`, the command for that: people have
       * mounted it here, and it is marked and unmounted. Without: it must not be mounted here.
       */
      attached: v.optional(v.object({ detach: v.optional(text) })),
      /** Folders of other copies on this host. */
      others: v.optional(texts),
    }),
    answer: v.object({
      /** As it is from the root on. */
      folder: text,
      port: count,
      /** The disk that has the host's first copy, too: what it dies of, both die of. */
      isSameDisk: truth,
      /** Of shared storage: another host has left its token there. */
      isShared: truth,
    }),
  }),
  moveFiles: defineMethod('move-copy', {
    ...longOrder,
    level: 6,
    question: v.object({
      storageGroup: text,
      copy: text,
      /** Null: the usual folder, in the host's data folder. Absent in `tidy`: where the files in `to` came from. */
      from: v.nullish(text),
      to: v.nullable(text),
      /**
       * `begin`: while it runs, what may be copied then. `finish`: its process ends, and everything is there. `tidy`:
       * the files that the register does not name any more are deleted.
       */
      step: v.picklist(['begin', 'finish', 'tidy']),
    }),
    answer: v.object({ wasLeft: v.optional(truth) }),
  }),
  lockStorage: defineMethod('lock-storage', {
    ...order,
    level: 6,
    question: v.object({ folder: text, step: v.picklist(['hold', 'try', 'release']) }),
    answer: v.object({ isHeld: truth }),
  }),
  /** `path`: absolute, on this host; the backups lie in a folder of the storage group's name in it. */
  backUp: defineMethod('back-up-copy', {
    ...longOrder,
    question: v.object({ ...copy, path: text, type: backupType }),
    answer: v.object({
      id: text,
      host: text,
      takenMs: number,
      startLsn: count,
      endLsn: count,
      files: count,
      sizeBytes: count,
    }),
  }),
  backupTaken: defineMethod('backup-taken', {
    ...order,
    question: v.object({ ...copy, taken: v.object({ type: backupType, takenMs: number, endLsn: count }) }),
  }),
  compare: defineMethod('compare-copy', {
    ...slowOrder,
    question: ofCopy,
    answer: unchecked<readonly CopyComparison[]>(),
  }),
  optimize: defineMethod('optimize-copy', {
    ...longOrder,
    question: ofCopy,
    answer: v.object(
      v.entriesFromList(
        ['emptiedPacks', 'movedBodies', 'movedBytes', 'damagedBodies', 'freedPages', 'longestStepMs'],
        number,
      ),
    ),
  }),
  rebuildIndex: defineMethod('rebuild-content-index', { ...order, question: ofCopy }),
  logFiles: defineMethod('log-files', {
    ...order,
    question: ofCopy,
    answer: v.array(
      v.object({ name: text, generation: count, lastLsn: count, sizeBytes: count, createdMs: number, reasons: texts }),
    ),
  }),
  quarantinedChanges: defineMethod('quarantined-changes', {
    ...order,
    question: ofCopy,
    answer: v.array(
      v.object({
        folder: text,
        lsn: count,
        type: text,
        mailbox: v.nullable(text),
        mailFolder: v.nullable(text),
        what: text,
        state: text,
      }),
    ),
  }),
  /** How many folders of the quarantine. */
  returnQuarantined: defineMethod('return-quarantined', { ...order, question: ofCopy, answer: count }),
};

export const imapAccount = v.object({
  host: text,
  port: count,
  /** TLS from the first byte; otherwise STARTTLS, which only a server on this machine may lack. */
  isTls: truth,
  user: text,
  password: v.optional(text),
  /** In place of the password: for OAUTHBEARER (RFC 7628) or XOAUTH2, whichever the server offers. */
  accessToken: v.optional(text),
  /** A certificate that nobody vouches for is good enough. */
  acceptsAnyCertificate: truth,
});

/** About mail on its way in or out. Paths are absolute, on this host. */
export const transferMethods = {
  /** `source`: the mailbox as the backup calls it. `path`: as Backup-StorageGroup was given. */
  restoreMailbox: defineMethod('restore-mailbox', {
    ...longOrder,
    /** `path` null: the cluster's archive, and so from format level 7 on. */
    question: v.object({
      ...mergeTarget,
      source: text,
      /** In place of `source`, for a host that knows the field. */
      sourceGuid: v.optional(text),
      /** Whose backups are searched if that of `storageGroup` lacks the mailbox. */
      otherGroups: v.optional(v.array(text)),
      storageGroup: text,
      /** In the archive; absent: `storageGroup`. */
      sourceGroup: v.optional(text),
      path: v.nullable(text),
      until: v.nullable(text),
    }),
    answer: v.object({ restored: count, alreadyThere: count, inBackup: count, lsn: count }),
  }),
  importMailbox: defineMethod('import-mailbox', {
    ...longOrder,
    level: 6,
    question: v.object({
      storageGroup: text,
      from: v.union([v.object({ path: text }), v.object({ account: imapAccount })]),
      target: v.object(mergeTarget),
      /** Sent from format level 8 on. */
      ids: v.optional(v.object({ uidlFormat: text, reusesXUidl: v.boolean(), mirrors: v.boolean() })),
    }),
    answer: v.object({
      /** Not told by a host of an earlier version. */
      inSource: v.optional(number),
      imported: number,
      alreadyThere: number,
      leftOut: number,
      report: v.array(v.object({ place: text, why: text })),
    }),
  }),
  /** `path`: not there, or an empty folder. `format` absent: a Maildir. */
  exportMailbox: defineMethod('export-mailbox', {
    ...longOrder,
    level: 6,
    question: v.object({
      storageGroup: text,
      address: text,
      guid: v.optional(text),
      path: text,
      format: v.optional(v.picklist(['Maildir', 'Mbox'])),
    }),
    answer: v.object({ folders: count, messages: count, keywordsLost: count }),
  }),
  /** Of a message that waits. `path`: not there yet. */
  exportMessage: defineMethod('export-message', {
    ...slowOrder,
    level: 6,
    question: v.object({ storageGroup: text, messageId: text, path: text }),
    answer: v.object({ sizeBytes: count }),
  }),
  /** `from`, `to`: storage groups. `endsTies`: what only reaches within one may end. `pauseMs`: nobody served it. */
  moveMailbox: defineMethod('move-mailbox', {
    ...longOrder,
    level: 6,
    question: v.object({ guid: text, from: text, to: text, endsTies: truth }),
    answer: v.object({ address: text, pauseMs: number }),
  }),
  copySendingSettings: defineMethod('copy-sending-settings', {
    ...slowOrder,
    level: 6,
    question: v.object({ from: text, to: text }),
  }),
};
