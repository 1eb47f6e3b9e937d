/**
 * The first register of a restored cluster: the described one under a new id, so that no old vote, heartbeat or host is
 * accepted. Each storage group starts as after a lossy failover to the one copy that has the files.
 */
import { present } from '../../base/assert.ts';
import { neededLevel } from '../../base/format-levels.ts';
import type { ArchiveRecord } from '../../cluster/register/archive-record.ts';
import { familyOf } from '../../cluster/register/configuration/restored-record.ts';
import { mustWriteLevel } from '../../cluster/register/format-level.ts';
import {
  activatesItself,
  member,
  type RegisterDocument,
  type StorageGroupRecord,
} from '../../cluster/register/register-document.ts';
import { upgraded } from '../../cluster/register/upgrade.ts';
import { mapValues } from '../description/cluster-description.ts';
import type { RestoredLog, RestoredLogs } from './restored-epoch.ts';

/** Removes what is specific to the old machines, and any state that kept mail from being served. */
export function forNewMachines(described: RegisterDocument, clusterId: string): RegisterDocument {
  const {
    evicted: _gone,
    nodeReplacements: _replacements,
    places: _places,
    keys: _keys,
    votes: _votes,
    secretsKeyId: _key,
    archive: _archive,
    maintenance: _marks,
    ...kept
  } = described;
  return {
    ...kept,
    clusterId,
    restored: { family: familyOf(described), epoch: 0 },
    storageGroups: mapValues(described.storageGroups, ({ ports: _ports, lossy: _loss, traits, ...group }) => ({
      ...group,
      mounted: true,
      ...(traits && { traits: mapValues(traits, ({ movingTo: _to, ...lasting }) => lasting) }),
    })),
    clusteredMailboxServers: mapValues(described.clusteredMailboxServers, ({ stopped: _why, ...server }) => server),
  };
}

/** The copy that gets the restored files. */
export function firstOwner(group: StorageGroupRecord): string {
  return present(group.copies.find((copy) => activatesItself(group, copy)) ?? group.copies[0], 'It has a copy');
}

export interface Beginning {
  /** A storage group without a log starts empty. */
  readonly logs: RestoredLogs;
  readonly epoch: number;
  readonly archive: ArchiveRecord | undefined;
}

/** A register of an earlier release is upgraded here, because every host of the new cluster runs this version. */
export function withBeginning(document: RegisterDocument, { logs, epoch, archive }: Beginning): RegisterDocument {
  return {
    ...upgraded(document),
    restored: { family: familyOf(document), epoch, ...(archive && { archive }) },
    storageGroups: mapValues(document.storageGroups, (group, name) => begun(group, member(logs, name), epoch)),
  };
}

function begun(group: StorageGroupRecord, log: RestoredLog | undefined, epoch: number): StorageGroupRecord {
  const owner = firstOwner(group);
  const owned = { ...group, active: owner, inSync: group.sharedStorage ? group.copies : [owner] };
  const { lsn = 0, generation = 0, endLsn = 0 } = log ?? {};
  const hint = { lsn, generation };
  const loss = { from: null, to: owner, missingGenerations: 0, cause: 'administrator' } as const;
  return { ...owned, epoch, hint, lossy: { ...loss, epoch, lastKept: hint, hint: { lsn: endLsn, generation } } };
}

/**
 * Removes the settings that would make a drill reach beyond its own machines, because the real cluster may be running.
 */
export function forDrill({ internet, transport, alerts: _alerts, ...document }: RegisterDocument): RegisterDocument {
  return {
    ...document,
    ...(internet && { internet: { ...internet, acme: null, checksDomains: false } }),
    ...(transport && { transport: { ...transport, spamController: '' } }),
  };
}

export function withoutFloatingAddresses({ clusterAddresses: _own, ...document }: RegisterDocument): RegisterDocument {
  const clusteredMailboxServers = mapValues(
    document.clusteredMailboxServers,
    ({ addresses: _addresses, addressCommand: _command, shares: _shares, ...server }) => server,
  );
  return { ...document, clusteredMailboxServers };
}

/**
 * Whether a plan's addresses are spread. If the plan does not say, the server continues as it was.
 * Problem('FormatLevelTooLow')
 */
export function spreadsAfterRestore(
  described: RegisterDocument,
  server: string,
  planned: boolean | undefined,
): boolean {
  const instead = 'Leave spreadAddresses out of the plan, and spread them afterwards.';
  if (planned === true) mustWriteLevel(described, neededLevel.spreadAddresses, 'Cannot spread the addresses', instead);
  return planned ?? member(described.clusteredMailboxServers, server)?.shares !== undefined;
}

/**
 * Takes the copies and addresses from `planned`, which has the same storage groups in one server, and everything else
 * from `described`.
 */
export function asPlanned(described: RegisterDocument, planned: RegisterDocument): RegisterDocument {
  const { networks: _settings, locations: _locations, ...document } = withoutFloatingAddresses(described);
  const [main, plannedServer] = present(Object.entries(planned.clusteredMailboxServers)[0], 'A plan has a server');
  const { redundantMachines, addresses, addressCommand, shares } = plannedServer;
  const floating = {
    ...(addresses && { addresses }),
    ...(addressCommand && { addressCommand }),
    ...(shares && { shares }),
  };
  return {
    ...document,
    ...(planned.locations && { locations: planned.locations }),
    storageGroups: mapValues(document.storageGroups, (group, name) =>
      withCopiesOf(present(member(planned.storageGroups, name), 'The plan was given every storage group'), group),
    ),
    clusteredMailboxServers: mapValues(document.clusteredMailboxServers, (server, name) => ({
      ...server,
      redundantMachines,
      ...(name === main && floating),
    })),
  };
}

/** With one copy, sync-strict would never commit. */
function withCopiesOf(planned: StorageGroupRecord, group: StorageGroupRecord): StorageGroupRecord {
  const { traits: _traits, fenceCommand: _fence, attachment: _attachment, wantedCopies: _wanted, ...settings } = group;
  const { copies, traits, sharedStorage, fenceCommand } = planned;
  const isAlone = copies.filter((copy) => member(traits ?? {}, copy)?.standby === undefined).length < 2;
  const mode = isAlone && group.mode === 'sync-strict' ? 'sync' : group.mode;
  return { ...settings, mode, copies, sharedStorage, ...(traits && { traits }), ...(fenceCommand && { fenceCommand }) };
}
