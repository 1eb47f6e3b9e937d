/**
 * The schema of the register's document: the shape of each field, and the relations between fields. Sizes are checked
 * before contents. Unknown fields are accepted, because a later version may have written them.
 */
import * as v from 'valibot';
import { Problem } from '../../base/problem.ts';
import { count, text } from '../../base/wire/schemas.ts';
import { accountPolicySettings } from '../../settings/account-policy.ts';
import { alertSettingLimits } from '../../settings/alert-settings.ts';
import { imapSettings } from '../../settings/imap-settings.ts';
import { internetSettings } from '../../settings/internet-settings.ts';
import { selfServiceSettings } from '../../settings/self-service-settings.ts';
import { storedEntries } from '../../settings/setting.ts';
import { switchedSettings } from '../../settings/switched-protocols.ts';
import { hubSettings, sendingLimitSettings, smtpConnectionSettings } from '../../settings/transport-settings.ts';
import { MAX_AUTHORITY_LENGTH, replacementSteps } from '../credential-replacement.ts';
import {
  MAX_ACCEPTED_DOMAINS_BYTES,
  MAX_ADMINISTRATORS,
  MAX_BOUND_DOMAINS,
  MAX_CLUSTERED_MAILBOX_SERVERS,
  MAX_COMMENT_LENGTH,
  MAX_DOMAIN_ADMINISTRATORS,
  MAX_EPOCH,
  MAX_FAILOVER_TESTS,
  MAX_FORKS,
  MAX_LIMITED_DOMAINS,
  MAX_NETWORK_PRIORITY,
  MAX_NODES,
  MAX_PAST_FAILOVERS,
  MAX_SEALED_TOKEN_LENGTH,
  MAX_SECURITY_KEYS,
  MAX_SHORTFALL_LENGTH,
  MAX_STORAGE_GROUPS,
  MAX_SWITCH_POINTS,
  MAX_UID_GAPS,
} from '../limits.ts';
import { MAX_GRACE_MS, MIN_GRACE_MS } from '../timing.ts';
import { failoverKinds, failoverTestEvents } from './document-records.ts';
import type { RegisterDocument } from './register-document.ts';
import { isValidRegisterName } from './valid-name.ts';
import { isFields, isVoteSet } from './vote-set.ts';

// Destructuring `v` would keep all of valibot in the built program.
const optional = v.optional;
const nullable = v.nullable;

const anObject = v.custom<Record<string, unknown>>(isFields, 'is not an object');
const fields = <E extends v.ObjectEntries>(entries: E) => v.pipe(anObject, v.object(entries));
const each = <S extends v.GenericSchema>(names: readonly string[], schema: S) => v.entriesFromList(names, schema);

function shortList<S extends v.GenericSchema>(item: S, most: number) {
  const isShort = (value: unknown) => Array.isArray(value) && value.length <= most;
  return v.pipe(v.custom<unknown[]>(isShort, 'is not a list, or is too long'), v.array(item));
}

/** valibot silently skips keys such as `constructor`, so the keys are checked first. */
function named<S extends v.GenericSchema>(item: S, most: number) {
  const hasNames = (value: Record<string, unknown>) =>
    Object.keys(value).length <= most && Object.keys(value).every(isValidRegisterName);
  return v.pipe(anObject, v.check(hasNames, 'has too many members, or an invalid name'), v.record(v.string(), item));
}

const truth = v.boolean();
const comment = text(MAX_COMMENT_LENGTH);
const name = v.custom<string>(isValidRegisterName, 'is not a name');
const names = v.pipe(
  shortList(name, MAX_STORAGE_GROUPS),
  v.check((all) => new Set(all).size === all.length, 'has a duplicate name'),
);
const epoch = v.pipe(count, v.maxValue(MAX_EPOCH, 'exceeds the highest epoch'));
const notGrace = `is not between ${MIN_GRACE_MS} and ${MAX_GRACE_MS}`;
const grace = v.pipe(count, v.minValue(MIN_GRACE_MS, notGrace), v.maxValue(MAX_GRACE_MS, notGrace));
const hour = v.pipe(count, v.maxValue(23));
const position = fields({ lsn: count, generation: count });
const switchPoint = fields({ epoch, lsn: count });
const target = optional(v.pipe(count, v.minValue(1)));
const domains = shortList(comment, MAX_ACCEPTED_DOMAINS_BYTES);

const node = fields({
  incarnation: count,
  lease: count,
  formats: optional(fields({ lowest: count, highest: count, software: comment })),
  door: optional(v.picklist(['open', 'doubtful', 'closed'])),
  times: optional(fields({ leaseMs: count, graceMs: grace })),
});

const copyTraits = fields({
  ...each(['folder', 'movingTo'], optional(comment)),
  isManual: optional(truth),
  isFilling: optional(truth),
  standby: optional(fields({ replayLagMs: count, truncationLagMs: count })),
});

const archiveFetch = fields({
  fromLsn: count,
  throughLsn: count,
  atMs: optional(count),
  shortfall: optional(v.pipe(v.string(), v.maxLength(MAX_SHORTFALL_LENGTH))),
  skipped: optional(v.picklist(['backup', 'declined'])),
});

const lossy = fields({
  epoch: count,
  from: nullable(name),
  to: name,
  missingGenerations: count,
  lastKept: position,
  hint: position,
  cause: v.picklist(['dial', 'forced-after', 'administrator']),
  isSetBack: optional(truth),
  isQuorumForced: optional(truth),
  switchPoint: optional(switchPoint),
  earlierGaps: optional(shortList(fields({ epoch, steps: count }), MAX_UID_GAPS)),
  archive: optional(archiveFetch),
});

const fork = fields({
  evidence: v.picklist(['copy', 'archive']),
  holder: name,
  ...each(['commonLsn', 'foundMs'], count),
  isAcknowledged: optional(truth),
});

const groupFields = fields({
  epoch,
  active: nullable(name),
  inSync: names,
  copies: names,
  wantedCopies: optional(count),
  traits: optional(named(copyTraits, MAX_NODES)),
  mounted: truth,
  circularLogging: truth,
  automaticSeeding: optional(truth),
  provisioning: optional(fields({ isExcluded: optional(truth), targetMailboxes: target, targetBytes: target })),
  ports: optional(named(count, MAX_NODES)),
  sharedStorage: truth,
  openedBy: optional(names),
  attachment: optional(fields({ attach: comment, detach: comment })),
  renamedTo: optional(comment),
  replacedBy: optional(comment),
  fenceCommand: optional(comment),
  hint: position,
  mode: v.picklist(['sync', 'sync-strict', 'async']),
  suspended: named(comment, MAX_NODES),
  givenUpBy: optional(name),
  givenUpFor: optional(fields({ epoch, reason: comment })),
  lossy: optional(lossy),
  switchPoints: optional(shortList(switchPoint, MAX_SWITCH_POINTS)),
  unverified: optional(fields({ epoch, fromLsn: count, absent: names })),
  forks: optional(shortList(fork, MAX_FORKS)),
  base: optional(fields({ lsn: count, holders: names })),
  witnessLog: optional(fields({ id: name, keeper: name, claim: optional(name) })),
});

const storageGroup = v.pipe(
  groupFields,
  v.check(
    ({ traits = {}, copies }) => Object.keys(traits).every((copy) => copies.includes(copy)),
    'has traits of an unknown copy',
  ),
  v.check(({ inSync }) => inSync.length > 0, 'has no copy in sync'),
  v.check(({ inSync, copies }) => inSync.every((host) => copies.includes(host)), 'has a host in sync that has no copy'),
  v.check(
    ({ mode, sharedStorage, inSync }) => mode !== 'async' || sharedStorage || inSync.length === 1,
    'has several hosts in sync, but in async only one holds everything',
  ),
  v.check(
    ({ active, inSync }) => active === null || inSync.includes(active),
    'is active on a host that is not in sync',
  ),
);

const sharePlace = fields({
  ...each(['holder', 'home'], optional(name)),
  faults: optional(fields({ count, lastMs: count })),
});

const movingAddresses = {
  addresses: optional(names),
  addressCommand: optional(comment),
  addressHolder: optional(name),
  shares: optional(shortList(sharePlace, MAX_NODES)),
};

const clusteredMailboxServer = fields({
  storageGroups: names,
  redundantMachines: names,
  autoDatabaseMountDial: v.picklist(['Lossless', 'GoodAvailability', 'BestAvailability']),
  forcedDatabaseMountAfterHours: nullable(count),
  lastMove: optional(fields({ from: nullable(name), to: name, comment, atMs: count })),
  failback: optional(
    v.variant('policy', [
      v.object({ policy: v.picklist(['prevent', 'immediate']) }),
      v.object({ policy: v.literal('window'), fromHour: hour, toHour: hour }),
    ]),
  ),
  postmaster: optional(comment),
  postmasterGuid: optional(comment),
  stopped: optional(fields({ reason: comment })),
  ...movingAddresses,
});

const place = fields({
  address: comment,
  clusterPort: count,
  roles: names,
  copyPorts: named(count, MAX_STORAGE_GROUPS),
  addresses: named(comment, MAX_NODES),
  key: optional(comment),
  isOwn: optional(truth),
});

const network = fields({
  name: comment,
  role: v.picklist(['private', 'public', 'mixed']),
  priority: count,
  heartbeat: fields({ intervalMs: count, toleratedMissed: count }),
});

const transport = fields({
  ...storedEntries(hubSettings),
  connections: optional(fields(storedEntries(smtpConnectionSettings))),
  sendingLimits: optional(fields(each(Object.keys(sendingLimitSettings), count))),
  sealedSpamPassword: optional(comment),
  relayDomains: optional(domains),
});

const internet = fields({
  ...storedEntries(internetSettings),
  acme: v.nullish(fields(each(['directory', 'contact', 'thumbprint'], comment))),
});

const archive = fields({
  ...each(['to', 'sealedKey', 'history'], comment),
  ...each(['endpoint', 'region', 'accessKeyId', 'sealedSecret', 'parent'], optional(comment)),
  ...each(['keepMs', 'sinceMs'], count),
  sealedToken: optional(text(MAX_SEALED_TOKEN_LENGTH)),
  drillIntervalMs: optional(count),
});

const securityKey = fields({ ...each(['id', 'publicKey', 'site', 'title'], comment), addedMs: count });
const administrator = fields({
  role: v.picklist(['all', 'people', 'view']),
  credential: comment,
  keptSession: optional(comment),
  keys: optional(shortList(securityKey, MAX_SECURITY_KEYS)),
});

const domainAdministrator = v.intersect([administrator, fields({ domains: shortList(comment, MAX_BOUND_DOMAINS) })]);
const domainLimits = v.pipe(
  anObject,
  v.check((all) => Object.keys(all).length <= MAX_LIMITED_DOMAINS, 'has too many members'),
  v.record(v.string(), fields(each(['mailboxes', 'spaceBytes', 'defaultQuotaBytes'], optional(count)))),
);
const byDomain = <Schema extends v.GenericSchema>(value: Schema) =>
  v.pipe(
    anObject,
    v.check((all) => Object.keys(all).length <= MAX_ACCEPTED_DOMAINS_BYTES, 'has too many members'),
    v.record(v.string(), value),
  );

const takeOver = fields({
  storageGroup: name,
  epoch,
  from: nullable(name),
  to: name,
  how: v.picklist(failoverKinds),
  reason: optional(comment),
  ...each(['atMs', 'silentMs'], count),
  ...each(['unservedMs', 'missingGenerations'], optional(count)),
});

const failoverTestEvent = fields({
  event: v.picklist(failoverTestEvents),
  ...each(['from', 'to'], comment),
  ...each(['longestSendMs', 'longestReadMs', 'sent', 'lost', 'doubled'], count),
});
/** A test has two events: the failover and the way back. */
const failoverTest = fields({
  server: name,
  atMs: count,
  events: shortList(failoverTestEvent, 2),
  failure: optional(comment),
});

const joinRecord = fields({
  madeMs: count,
  expiresMs: count,
  authority: comment,
  host: optional(name),
  kind: optional(v.picklist(['witness', 'with-copies'])),
  replaces: optional(name),
  roles: optional(names),
  claimedBy: optional(fields({ host: name, key: name })),
});

const alertRecipients = shortList(comment, alertSettingLimits.recipients);
const alerts = fields({
  ...each(['mail', 'reportMail'], optional(alertRecipients)),
  ...each(['isImplicitTls', 'isReportOff'], optional(truth)),
  reportSent: optional(fields({ month: comment, to: nullable(alertRecipients) })),
  postmaster: optional(v.picklist(['Always', 'Never'])),
  ...each(['from', 'relay', 'relayUser'], optional(comment)),
  ...each(
    ['sealedRelayPassword', 'webhookOrigin', 'sealedWebhook', 'sealedCommand'],
    optional(text(alertSettingLimits.sealedCharacters)),
  ),
});

const credentialReplacement = fields({
  authority: text(MAX_AUTHORITY_LENGTH),
  tokenSha256: comment,
  step: v.picklist(replacementSteps),
  heartbeatKeyId: optional(comment),
});

const documentSchema = v.pipe(
  fields({
    clusterId: name,
    version: count,
    formatLevel: optional(count),
    upgrade: optional(fields({ isHeld: optional(truth), readyMs: optional(count), pending: optional(names) })),
    nodes: named(node, MAX_NODES),
    storageGroups: named(storageGroup, MAX_STORAGE_GROUPS),
    clusteredMailboxServers: named(clusteredMailboxServer, MAX_CLUSTERED_MAILBOX_SERVERS),
    evicted: optional(names),
    nodeReplacements: optional(named(fields({ by: name, storageGroups: names }), MAX_NODES)),
    locations: optional(named(fields(each(['site', 'rack'], optional(comment))), MAX_NODES)),
    maintenance: optional(named(fields({ sinceMs: count, comment, served: names }), MAX_NODES)),
    places: optional(named(place, MAX_NODES)),
    keys: optional(named(comment, MAX_NODES)),
    transport: optional(transport),
    internet: optional(internet),
    alerts: optional(alerts),
    organisation: optional(fields({ home: name, version: count, stamp: comment, policy: optional(comment) })),
    archive: optional(archive),
    restored: optional(fields({ family: name, epoch, archive: optional(archive) })),
    clusterAddresses: optional(fields(movingAddresses)),
    imap: optional(fields(storedEntries(imapSettings))),
    pop: optional(fields(storedEntries(switchedSettings))),
    manageSieve: optional(fields(storedEntries(switchedSettings))),
    accountPolicy: optional(fields({ ...storedEntries(accountPolicySettings), pageGeneration: optional(count) })),
    selfService: optional(fields(storedEntries(selfServiceSettings))),
    administrators: optional(named(administrator, MAX_ADMINISTRATORS)),
    domainAdministrators: optional(named(domainAdministrator, MAX_DOMAIN_ADMINISTRATORS)),
    domainLimits: optional(domainLimits),
    domainIds: optional(byDomain(fields({ id: comment, addedMs: count }))),
    domainCustomers: optional(byDomain(comment)),
    takeOvers: optional(shortList(takeOver, MAX_PAST_FAILOVERS)),
    failoverTests: optional(shortList(failoverTest, MAX_FAILOVER_TESTS)),
    takeoverMs: optional(grace),
    keepsWitnessLogs: optional(truth),
    joining: optional(named(joinRecord, MAX_NODES)),
    secretsKeyId: optional(comment),
    credentialReplacement: optional(credentialReplacement),
    votes: optional(v.custom(isVoteSet, 'is not a set of votes')),
    acceptedDomains: optional(domains),
    networks: optional(shortList(network, MAX_NETWORK_PRIORITY)),
  }),
  // A storage group in two servers could be stopped by one and started by the other.
  v.check(({ clusteredMailboxServers: servers }) => {
    const claimed = Object.values(servers).flatMap(({ storageGroups }) => storageGroups);
    return new Set(claimed).size === claimed.length;
  }, 'has a storage group that two clustered mailbox servers claim'),
);

/** Describes the first fault of a parsed JSON value. Undefined if it is a valid register document. */
export function checkDocument(value: unknown): string | undefined {
  const [issue] = v.safeParse(documentSchema, value, { abortEarly: true, message: 'is invalid' }).issues ?? [];
  return issue && `${v.getDotPath(issue) ?? 'it'} ${issue.message}`;
}

/** Throws Problem('RegisterDocumentInvalid'), which names the field. */
export function parseRegisterDocument(value: unknown): RegisterDocument {
  const fault = checkDocument(value);
  if (fault !== undefined) {
    throw new Problem('RegisterDocumentInvalid', `Cannot use the cluster register: ${fault}. See Restore-ClusterVote.`);
  }
  return value as RegisterDocument;
}
