/**
 * Whether a parsed JSON value is a register document. By hand rather than by a schema library: the cluster's part stays
 * free of dependencies, and the relations between fields matter more than their shapes. Returns the first fault found,
 * in words, or undefined. Linear, and bounded before it looks into anything.
 */
import { MAX_TRUSTED_ADDRESSES } from '../../base/connection-limits.ts';
import {
  MAX_ACCEPTED_DOMAINS_BYTES,
  MAX_ADMINISTRATORS,
  MAX_CLUSTERED_MAILBOX_SERVERS,
  MAX_COMMENT_LENGTH,
  MAX_EPOCH,
  MAX_FAILOVER_TESTS,
  MAX_NETWORK_PRIORITY,
  MAX_NODES,
  MAX_PAST_TAKEOVERS,
  MAX_SECURITY_KEYS,
  MAX_STORAGE_GROUPS,
  MAX_SWITCH_POINTS,
} from '../limits.ts';
import { MAX_GRACE_MS, MIN_GRACE_MS } from '../timing.ts';
import { failoverTestEvents } from './failover-tests.ts';
import { takeOverKinds } from './past-takeovers.ts';
import { isPossibleName } from './possible-name.ts';
import { isVoteSet } from './vote-set.ts';

type Fields = Record<string, unknown>;
type Check = (value: unknown, where: string) => string | undefined;

export function checkDocument(value: unknown): string | undefined {
  if (!isObject(value)) return 'it is not an object';
  return (
    firstFault([
      name(value['clusterId'], 'clusterId'),
      whole(value['version'], 'version'),
      value['formatLevel'] === undefined ? undefined : whole(value['formatLevel'], 'formatLevel'),
      namedRecords(value['nodes'], 'nodes', MAX_NODES, node),
      namedRecords(value['storageGroups'], 'storageGroups', MAX_STORAGE_GROUPS, storageGroup),
      namedRecords(
        value['clusteredMailboxServers'],
        'clusteredMailboxServers',
        MAX_CLUSTERED_MAILBOX_SERVERS,
        clusteredMailboxServer,
      ),
      value['evicted'] === undefined ? undefined : names(value['evicted'], 'evicted'),
      value['places'] === undefined ? undefined : namedRecords(value['places'], 'places', MAX_NODES, place),
      value['keys'] === undefined ? undefined : namedRecords(value['keys'], 'keys', MAX_NODES, comment),
      value['transport'] === undefined ? undefined : transport(value['transport'], 'transport'),
      value['clusterAddresses'] === undefined
        ? undefined
        : movingAddresses(value['clusterAddresses'], 'clusterAddresses'),
      value['imap'] === undefined ? undefined : imap(value['imap'], 'imap'),
      value['administrators'] === undefined
        ? undefined
        : namedRecords(value['administrators'], 'administrators', MAX_ADMINISTRATORS, administrator),
      value['takeOvers'] === undefined ? undefined : takeOvers(value['takeOvers'], 'takeOvers'),
      value['failoverTests'] === undefined ? undefined : failoverTests(value['failoverTests'], 'failoverTests'),
      value['takeoverMs'] === undefined ? undefined : grace(value['takeoverMs'], 'takeoverMs'),
      value['joining'] === undefined ? undefined : namedRecords(value['joining'], 'joining', MAX_NODES, joinRecord),
      value['votes'] === undefined || isVoteSet(value['votes']) ? undefined : 'votes is not a set of votes',
      description(value),
    ]) ?? oneServerPerGroup(value)
  );
}

function description({ acceptedDomains = [], networks = [] }: Fields): string | undefined {
  return firstFault([
    shortList(comment, MAX_ACCEPTED_DOMAINS_BYTES)(acceptedDomains, 'acceptedDomains'),
    shortList(network, MAX_NETWORK_PRIORITY)(networks, 'networks'),
  ]);
}

const network: Check = (value, where) => {
  if (!isObject(value) || !isObject(value['heartbeat'])) return `${where} is not a network`;
  return firstFault([
    comment(value['name'], `${where}.name`),
    oneOf(['private', 'public', 'mixed'])(value['role'], `${where}.role`),
    whole(value['priority'], `${where}.priority`),
    whole(value['heartbeat']['intervalMs'], `${where}.heartbeat.intervalMs`),
    whole(value['heartbeat']['toleratedMissed'], `${where}.heartbeat.toleratedMissed`),
  ]);
};

const place: Check = (value, where) => {
  if (!isObject(value)) return `${where} is not an object`;
  return firstFault([
    comment(value['address'], `${where}.address`),
    whole(value['clusterPort'], `${where}.clusterPort`),
    names(value['roles'], `${where}.roles`),
    namedRecords(value['copyPorts'], `${where}.copyPorts`, MAX_STORAGE_GROUPS, whole),
    namedRecords(value['addresses'], `${where}.addresses`, MAX_NODES, comment),
    value['key'] === undefined ? undefined : comment(value['key'], `${where}.key`),
    value['isOwn'] === undefined ? undefined : truth(value['isOwn'], `${where}.isOwn`),
  ]);
};

const joinRecord: Check = (value, where) => {
  if (!isObject(value)) return `${where} is not an object`;
  const { madeMs, expiresMs, authority, host, claimedBy } = value;
  return firstFault([
    whole(madeMs, `${where}.madeMs`),
    whole(expiresMs, `${where}.expiresMs`),
    comment(authority, `${where}.authority`),
    host === undefined ? undefined : name(host, `${where}.host`),
    claimedBy === undefined ? undefined : claim(claimedBy, `${where}.claimedBy`),
  ]);
};

const claim: Check = (value, where) => {
  if (!isObject(value)) return `${where} is not an object`;
  return firstFault([name(value['host'], `${where}.host`), name(value['key'], `${where}.key`)]);
};

const administrator: Check = (value, where) => {
  if (!isObject(value)) return `${where} is not an object`;
  const { keys = [], keptSession } = value;
  if (!Array.isArray(keys) || keys.length > MAX_SECURITY_KEYS) return `${where}.keys is not a short list`;
  return firstFault([
    oneOf(['all', 'people', 'view'])(value['role'], `${where}.role`),
    comment(value['credential'], `${where}.credential`),
    keptSession === undefined ? undefined : comment(keptSession, `${where}.keptSession`),
    ...keys.map((key, index) => securityKey(key, `${where}.keys[${index}]`)),
  ]);
};

const securityKey: Check = (value, where) => {
  if (!isObject(value)) return `${where} is not an object`;
  return firstFault([
    ...['id', 'publicKey', 'site', 'title'].map((field) => comment(value[field], `${where}.${field}`)),
    whole(value['addedMs'], `${where}.addedMs`),
  ]);
};

const transport: Check = (value, where) => {
  if (!isObject(value)) return `${where} is not an object`;
  const { maxDumpsterBytes: bytes, maxDumpsterMs: time, checksSenders: checks, spamFilter, connections: own } = value;
  return firstFault([
    bytes === undefined ? undefined : whole(bytes, `${where}.maxDumpsterBytes`),
    time === undefined ? undefined : whole(time, `${where}.maxDumpsterMs`),
    checks === undefined || typeof checks === 'boolean' ? undefined : `${where}.checksSenders is not true or false`,
    spamFilter === undefined ? undefined : comment(spamFilter, `${where}.spamFilter`),
    own === undefined ? undefined : connections(own, `${where}.connections`),
  ]);
};

const imap: Check = (value, where) => {
  if (!isObject(value)) return `${where} is not an object`;
  const { offersScram } = value;
  const isTruth = offersScram === undefined || typeof offersScram === 'boolean';
  return isTruth ? connections(value, where) : `${where}.offersScram is not true or false`;
};

const connections: Check = (value, where) => {
  if (!isObject(value)) return `${where} is not an object`;
  const { maxConnections, maxConnectionsPerAddress, trustedAddresses: trusted = [] } = value;
  if (!Array.isArray(trusted) || trusted.length > MAX_TRUSTED_ADDRESSES) return `${where}.trustedAddresses is too long`;
  return firstFault([
    maxConnections === undefined ? undefined : whole(maxConnections, `${where}.maxConnections`),
    maxConnectionsPerAddress === undefined
      ? undefined
      : whole(maxConnectionsPerAddress, `${where}.maxConnectionsPerAddress`),
    ...trusted.map((address, index) => comment(address, `${where}.trustedAddresses[${index}]`)),
  ]);
};

const node: Check = (value, where) => {
  if (!isObject(value)) return `${where} is not an object`;
  return firstFault([
    whole(value['incarnation'], `${where}.incarnation`),
    whole(value['lease'], `${where}.lease`),
    value['formats'] === undefined ? undefined : formats(value['formats'], `${where}.formats`),
    value['door'] === undefined ? undefined : oneOf(['open', 'doubtful', 'closed'])(value['door'], `${where}.door`),
    value['times'] === undefined ? undefined : takeoverTimes(value['times'], `${where}.times`),
  ]);
};

const takeoverTimes: Check = (value, where) => {
  if (!isObject(value)) return `${where} is not an object`;
  return whole(value['leaseMs'], `${where}.leaseMs`) ?? grace(value['graceMs'], `${where}.graceMs`);
};

const grace: Check = (value, where) =>
  whole(value, where) ??
  ((value as number) >= MIN_GRACE_MS && (value as number) <= MAX_GRACE_MS
    ? undefined
    : `${where} is not between ${MIN_GRACE_MS} and ${MAX_GRACE_MS}`);

const formats: Check = (value, where) => {
  if (!isObject(value)) return `${where} is not an object`;
  return firstFault([
    whole(value['lowest'], `${where}.lowest`),
    whole(value['highest'], `${where}.highest`),
    comment(value['software'], `${where}.software`),
  ]);
};

const storageGroup: Check = (value, where) => {
  if (!isObject(value)) return `${where} is not an object`;
  return (
    firstFault([
      epoch(value['epoch'], `${where}.epoch`),
      value['active'] === null ? undefined : name(value['active'], `${where}.active`),
      names(value['inSync'], `${where}.inSync`),
      names(value['copies'], `${where}.copies`),
      value['traits'] === undefined
        ? undefined
        : namedRecords(value['traits'], `${where}.traits`, MAX_NODES, copyTraits),
      truth(value['mounted'], `${where}.mounted`),
      truth(value['circularLogging'], `${where}.circularLogging`),
      value['automaticSeeding'] === undefined
        ? undefined
        : truth(value['automaticSeeding'], `${where}.automaticSeeding`),
      value['ports'] === undefined ? undefined : namedRecords(value['ports'], `${where}.ports`, MAX_NODES, whole),
      truth(value['sharedStorage'], `${where}.sharedStorage`),
      value['openedBy'] === undefined ? undefined : names(value['openedBy'], `${where}.openedBy`),
      value['attachment'] === undefined ? undefined : attachment(value['attachment'], `${where}.attachment`),
      ...['renamedTo', 'replacedBy', 'fenceCommand'].map((key) =>
        value[key] === undefined ? undefined : comment(value[key], `${where}.${key}`),
      ),
      position(value['hint'], `${where}.hint`),
      oneOf(['sync', 'sync-strict', 'async'])(value['mode'], `${where}.mode`),
      namedRecords(value['suspended'], `${where}.suspended`, MAX_NODES, comment),
      value['givenUpBy'] === undefined ? undefined : name(value['givenUpBy'], `${where}.givenUpBy`),
      value['givenUpFor'] === undefined ? undefined : givenUpFor(value['givenUpFor'], `${where}.givenUpFor`),
      value['lossy'] === undefined ? undefined : lossy(value['lossy'], `${where}.lossy`),
      shortList(switchPoint, MAX_SWITCH_POINTS)(value['switchPoints'] ?? [], `${where}.switchPoints`),
    ]) ?? groupRelations(value, where)
  );
};

const attachment: Check = (value, where) => {
  if (!isObject(value)) return `${where} is not an object`;
  return firstFault(['attach', 'detach'].map((key) => comment(value[key], `${where}.${key}`)));
};

const copyTraits: Check = (value, where) => {
  if (!isObject(value)) return `${where} is not an object`;
  const { folder, movingTo, isManual, standby } = value;
  return firstFault([
    folder === undefined ? undefined : comment(folder, `${where}.folder`),
    movingTo === undefined ? undefined : comment(movingTo, `${where}.movingTo`),
    isManual === undefined ? undefined : truth(isManual, `${where}.isManual`),
    standby === undefined ? undefined : standbyLag(standby, `${where}.standby`),
  ]);
};

const standbyLag: Check = (value, where) => {
  if (!isObject(value)) return `${where} is not an object`;
  return firstFault([
    whole(value['replayLagMs'], `${where}.replayLagMs`),
    whole(value['truncationLagMs'], `${where}.truncationLagMs`),
  ]);
};

function groupRelations(group: Fields, where: string): string | undefined {
  const copies = group['copies'] as string[];
  const inSync = group['inSync'] as string[];
  const foreign = Object.keys(group['traits'] ?? {}).find((copy) => !copies.includes(copy));
  const active = group['active'] as string | null;
  if (foreign !== undefined) return `${where}.traits names ${foreign}, which is none of its copies`;
  if (inSync.length === 0) return `${where}.inSync is empty`;
  const stranger = inSync.find((host) => !copies.includes(host));
  if (stranger !== undefined) return `${where}.inSync names ${stranger}, which has no copy`;
  if (group['mode'] === 'async' && group['sharedStorage'] === false && inSync.length > 1) {
    return `${where}.inSync names several hosts, but in async only one holds everything`;
  }
  if (active === null) return undefined;
  if (!copies.includes(active)) return `${where}.active names ${active}, which has no copy`;
  return inSync.includes(active) ? undefined : `${where}.active names ${active}, which is not in sync`;
}

const clusteredMailboxServer: Check = (value, where) => {
  if (!isObject(value)) return `${where} is not an object`;
  return firstFault([
    names(value['storageGroups'], `${where}.storageGroups`),
    names(value['redundantMachines'], `${where}.redundantMachines`),
    oneOf(['Lossless', 'GoodAvailability', 'BestAvailability'])(
      value['autoDatabaseMountDial'],
      `${where}.autoDatabaseMountDial`,
    ),
    value['forcedDatabaseMountAfterHours'] === null
      ? undefined
      : whole(value['forcedDatabaseMountAfterHours'], `${where}.forcedDatabaseMountAfterHours`),
    value['lastMove'] === undefined ? undefined : lastMove(value['lastMove'], `${where}.lastMove`),
    value['failback'] === undefined ? undefined : failback(value['failback'], `${where}.failback`),
    value['postmaster'] === undefined ? undefined : comment(value['postmaster'], `${where}.postmaster`),
    movingAddresses(value, where),
    value['stopped'] === undefined ? undefined : stopped(value['stopped'], `${where}.stopped`),
  ]);
};

const movingAddresses: Check = (value, where) => {
  if (!isObject(value)) return `${where} is not an object`;
  return firstFault([
    value['addresses'] === undefined ? undefined : names(value['addresses'], `${where}.addresses`),
    value['addressCommand'] === undefined ? undefined : comment(value['addressCommand'], `${where}.addressCommand`),
    value['addressHolder'] === undefined ? undefined : name(value['addressHolder'], `${where}.addressHolder`),
  ]);
};

const lastMove: Check = (value, where) => {
  if (!isObject(value)) return `${where} is not an object`;
  return firstFault([
    value['from'] === null ? undefined : name(value['from'], `${where}.from`),
    name(value['to'], `${where}.to`),
    comment(value['comment'], `${where}.comment`),
    whole(value['atMs'], `${where}.atMs`),
  ]);
};

const failback: Check = (value, where) => {
  if (!isObject(value)) return `${where} is not an object`;
  if (value['policy'] !== 'window')
    return oneOf(['prevent', 'immediate', 'window'])(value['policy'], `${where}.policy`);
  return firstFault([hour(value['fromHour'], `${where}.fromHour`), hour(value['toHour'], `${where}.toHour`)]);
};

const hour: Check = (value, where) =>
  whole(value, where) ?? ((value as number) < 24 ? undefined : `${where} is not an hour of the day`);

const stopped: Check = (value, where) =>
  isObject(value) ? comment(value['reason'], `${where}.reason`) : `${where} is not an object`;

const lossy: Check = (value, where) => {
  if (!isObject(value)) return `${where} is not an object`;
  return firstFault([
    whole(value['epoch'], `${where}.epoch`),
    value['from'] === null ? undefined : name(value['from'], `${where}.from`),
    name(value['to'], `${where}.to`),
    whole(value['missingGenerations'], `${where}.missingGenerations`),
    position(value['lastKept'], `${where}.lastKept`),
    position(value['hint'], `${where}.hint`),
    oneOf(['dial', 'forced-after', 'administrator'])(value['cause'], `${where}.cause`),
    value['isSetBack'] === undefined ? undefined : truth(value['isSetBack'], `${where}.isSetBack`),
    value['switchPoint'] === undefined ? undefined : switchPoint(value['switchPoint'], `${where}.switchPoint`),
  ]);
};

const switchPoint: Check = (value, where) => {
  if (!isObject(value)) return `${where} is not an object`;
  return firstFault([epoch(value['epoch'], `${where}.epoch`), whole(value['lsn'], `${where}.lsn`)]);
};

const givenUpFor: Check = (value, where) => {
  if (!isObject(value)) return `${where} is not an object`;
  return firstFault([epoch(value['epoch'], `${where}.epoch`), comment(value['reason'], `${where}.reason`)]);
};

function shortList(check: Check, most: number): Check {
  return (value, where) =>
    Array.isArray(value) && value.length <= most
      ? firstFault(value.map((each, index) => check(each, `${where}[${index}]`)))
      : `${where} is not a short list`;
}

const takeOvers: Check = (value, where) => shortList(takeOver, MAX_PAST_TAKEOVERS)(value, where);

const takeOver: Check = (value, where) => {
  if (!isObject(value)) return `${where} is not an object`;
  const { from, reason, unservedMs, missingGenerations } = value;
  return firstFault([
    name(value['storageGroup'], `${where}.storageGroup`),
    epoch(value['epoch'], `${where}.epoch`),
    from === null ? undefined : name(from, `${where}.from`),
    name(value['to'], `${where}.to`),
    oneOf(takeOverKinds)(value['how'], `${where}.how`),
    reason === undefined ? undefined : comment(reason, `${where}.reason`),
    whole(value['atMs'], `${where}.atMs`),
    whole(value['silentMs'], `${where}.silentMs`),
    unservedMs === undefined ? undefined : whole(unservedMs, `${where}.unservedMs`),
    missingGenerations === undefined ? undefined : whole(missingGenerations, `${where}.missingGenerations`),
  ]);
};

const failoverTests: Check = (value, where) => shortList(failoverTest, MAX_FAILOVER_TESTS)(value, where);

const failoverTest: Check = (value, where) => {
  if (!isObject(value)) return `${where} is not an object`;
  return firstFault([
    name(value['server'], `${where}.server`),
    whole(value['atMs'], `${where}.atMs`),
    // There and back.
    shortList(failoverTestEvent, 2)(value['events'], `${where}.events`),
    value['failure'] === undefined ? undefined : comment(value['failure'], `${where}.failure`),
  ]);
};

const failoverTestEvent: Check = (value, where) => {
  if (!isObject(value)) return `${where} is not an object`;
  const numbers = ['longestSendMs', 'longestReadMs', 'sent', 'lost', 'doubled'];
  return firstFault([
    oneOf(failoverTestEvents)(value['event'], `${where}.event`),
    comment(value['from'], `${where}.from`),
    comment(value['to'], `${where}.to`),
    ...numbers.map((field) => whole(value[field], `${where}.${field}`)),
  ]);
};

const position: Check = (value, where) => {
  if (!isObject(value)) return `${where} is not an object`;
  return firstFault([whole(value['lsn'], `${where}.lsn`), whole(value['generation'], `${where}.generation`)]);
};

/** A storage group that two servers claim would be stopped by the one and started by the other. */
function oneServerPerGroup(document: Fields): string | undefined {
  const claimed = new Set<string>();
  for (const server of Object.values(document['clusteredMailboxServers'] as Record<string, Fields>)) {
    for (const group of server['storageGroups'] as string[]) {
      if (claimed.has(group)) return `two clustered mailbox servers claim ${group}`;
      claimed.add(group);
    }
  }
  return undefined;
}

function namedRecords(value: unknown, where: string, maxCount: number, check: Check): string | undefined {
  if (!isObject(value)) return `${where} is not an object`;
  const entries = Object.entries(value);
  if (entries.length > maxCount) return `${where} has ${entries.length} members, more than ${maxCount}`;
  for (const [key, entry] of entries) {
    if (!isPossibleName(key)) return `${where} has a member with an impossible name`;
    const fault = check(entry, `${where}[${key}]`);
    if (fault !== undefined) return fault;
  }
  return undefined;
}

const names: Check = (value, where) => {
  if (!Array.isArray(value) || value.length > MAX_STORAGE_GROUPS) return `${where} is not a list of names`;
  if (!value.every(isPossibleName)) return `${where} is not a list of names`;
  return new Set(value).size === value.length ? undefined : `${where} names something twice`;
};

const name: Check = (value, where) => (isPossibleName(value) ? undefined : `${where} is not a name`);

const comment: Check = (value, where) =>
  typeof value === 'string' && value.length <= MAX_COMMENT_LENGTH ? undefined : `${where} is not a comment`;

const truth: Check = (value, where) => (typeof value === 'boolean' ? undefined : `${where} is not true or false`);

const epoch: Check = (value, where) =>
  whole(value, where) ?? ((value as number) <= MAX_EPOCH ? undefined : `${where} is used up`);

const whole: Check = (value, where) =>
  Number.isSafeInteger(value) && (value as number) >= 0 ? undefined : `${where} is not a whole number`;

function oneOf(words: readonly string[]): Check {
  return (value, where) =>
    typeof value === 'string' && words.includes(value) ? undefined : `${where} is none of ${words.join(', ')}`;
}

function firstFault(faults: readonly (string | undefined)[]): string | undefined {
  return faults.find((fault) => fault !== undefined);
}

function isObject(value: unknown): value is Fields {
  return typeof value === 'object' && value !== null && !Array.isArray(value);
}
