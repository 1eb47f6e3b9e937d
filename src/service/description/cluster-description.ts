/**
 * Everything that a new site needs besides the storage groups: the register, and each host's own configuration and
 * keys. It is stored in the archive and beside backups, and contains secrets. docs/internals/formats.md lists its
 * contents.
 */

import { HIGHEST_LEVEL } from '../../base/format-levels.ts';
import { Problem } from '../../base/problem.ts';
import { parseRegisterDocument } from '../../cluster/register/document-schema.ts';
import { formatLevelOf } from '../../cluster/register/format-level.ts';
import type {
  FloatingAddresses,
  RegisterDocument,
  StorageGroupRecord,
} from '../../cluster/register/register-document.ts';
import type { HostDescription } from './host-descriptions.ts';

export interface ClusterDescription {
  readonly format: 1;
  readonly takenMs: number;
  /**
   * The host that wrote the description. Its entry in `hosts` always exists, and its list of hosts is authoritative.
   */
  readonly writtenBy: string;
  /** The register, as reduced by `lastingPart`. */
  readonly register: RegisterDocument;
  /** A host that has never responded has no entry. */
  readonly hosts: Readonly<Record<string, HostDescription>>;
}

/**
 * The register without its transient state, so that leases and hints do not change the description. Epochs and losses
 * are kept, because they determine which UIDs clients may have seen. Fields that this version does not know are kept
 * too.
 */
export function lastingPart(document: RegisterDocument): RegisterDocument {
  const { takeOvers: _past, failoverTests: _tests, joining: _tokens, ...settled } = document;
  const { credentialReplacement: _unfinished, clusterAddresses, ...lasting } = settled;
  return {
    ...lasting,
    version: 1,
    nodes: {},
    storageGroups: mapValues(document.storageGroups, lastingGroup),
    clusteredMailboxServers: mapValues(document.clusteredMailboxServers, ({ lastMove: _move, ...server }) =>
      withoutHolder(server),
    ),
    ...(clusterAddresses && { clusterAddresses: withoutHolder(clusterAddresses) }),
  };
}

function lastingGroup(group: StorageGroupRecord): StorageGroupRecord {
  const { openedBy: _open, switchPoints: _points, replacedBy: _new, givenUpBy: _by, givenUpFor: _why, ...kept } = group;
  const { base: _base, witnessLog: _log, ...lasting } = kept;
  return { ...lasting, active: null, inSync: group.copies.slice(0, 1), hint: { lsn: 0, generation: 0 }, suspended: {} };
}

function withoutHolder<T extends FloatingAddresses>({ addressHolder: _holder, ...rest }: T): Omit<T, 'addressHolder'> {
  return { ...rest, ...(rest.shares && { shares: rest.shares.map(() => ({})) }) };
}

/** Every key that may have sealed a secret of the described register, in hex. */
export function describedKeys({ hosts }: Pick<ClusterDescription, 'hosts'>): readonly string[] {
  const keys = Object.values(hosts).flatMap(({ heartbeatKey = [], otherKeys = [] }) =>
    [heartbeatKey, otherKeys].flat(),
  );
  return [...new Set(keys)];
}

export function mapValues<T, U>(record: Readonly<Record<string, T>>, map: (value: T, key: string) => U) {
  return Object.fromEntries(Object.entries(record).map(([key, value]) => [key, map(value, key)]));
}

/** The caller has verified the checksum. Problem('DescriptionFormat' | 'RegisterDocumentInvalid') */
export function parseDescription(value: unknown, place: string): ClusterDescription {
  const description = value as ClusterDescription;
  if (description.format === 1 && formatLevelOf(parseRegisterDocument(description.register)) <= HIGHEST_LEVEL)
    return description;
  const state = 'a later version of Holdfast has written it';
  throw new Problem('DescriptionFormat', `Cannot use the cluster's description ${place}: ${state}. Use that version.`);
}
