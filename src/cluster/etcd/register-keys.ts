/**
 * The pure mapping between the register's document and etcd's keys, below the cluster's prefix.
 *
 *   owner                    the cluster's id and the incarnation of its votes. Every transaction compares it
 *   vote, probe, admitting   see etcd-vote.ts
 *   writers/HOST             the id of that host's last write
 *   register/head            the version, and a checksum of the state: everything in register/ but the leases
 *   register/order           the names of nodes and storage groups, in their order
 *   register/nodes/NAME      a node, without its lease
 *   register/groups/NAME     a storage group, with the hint as of its last change
 *   register/settings/FIELD  every other field of the document
 *   register/leases/HOST     a node's lease counter, and the hints of the storage groups that it owns
 *
 * So what changes several times a second is one small key for each node, which only its neighbours read. A hint there
 * names its epoch, and counts for nothing once the storage group has another one.
 */
import * as v from 'valibot';
import { crc32 } from '../../base/checksum.ts';
import { Problem } from '../../base/problem.ts';
import { count } from '../../base/wire/schemas.ts';
import { hostOf, isOn } from '../copy-name.ts';
import { MAX_NODES, MAX_STORAGE_GROUPS } from '../limits.ts';
import { checkDocument } from '../register/document-schema.ts';
import {
  member,
  type NodeRecord,
  type RegisterDocument,
  type StorageGroupRecord,
} from '../register/register-document.ts';
import { isValidRegisterName } from '../register/valid-name.ts';
import type { AcceptorIdentity } from '../votes/acceptor.ts';

export const OWNER = 'owner';
export const REGISTER = 'register/';
export const HEAD = 'register/head';
export const LEASES = 'register/leases/';
const ORDER = 'register/order';
const NODES = 'register/nodes/';
const GROUPS = 'register/groups/';
const SETTINGS = 'register/settings/';

export function ownerText({ clusterId, incarnation }: AcceptorIdentity): string {
  return `${clusterId} ${incarnation}`;
}

const name = v.custom<string>(isValidRegisterName);
const headSchema = v.object({ version: count, checksum: count });
const orderSchema = v.object({
  nodes: v.pipe(v.array(name), v.maxLength(MAX_NODES)),
  storageGroups: v.pipe(v.array(name), v.maxLength(MAX_STORAGE_GROUPS)),
});
const leaseSchema = v.object({
  incarnation: count,
  lease: count,
  /** Storage group, epoch, LSN, generation. */
  hints: v.array(v.tuple([name, count, count, count])),
});

export type Head = v.InferOutput<typeof headSchema>;
export type Lease = v.InferOutput<typeof leaseSchema>;

/** These three throw Problem('EtcdDamaged'). */
export const parseHead = (text: string): Head => parseKey(HEAD, text, headSchema);
export const parseLease = (host: string, text: string): Lease => parseKey(LEASES + host, text, leaseSchema);

export function parseKey<S extends v.GenericSchema>(key: string, text: string, schema: S): v.InferOutput<S> {
  try {
    return v.parse(schema, JSON.parse(text));
  } catch (cause) {
    throw damaged(`the key ${key} is not as Holdfast writes it`, cause);
  }
}

export function damaged(state: string, cause?: unknown): Problem {
  const next = "Delete all keys below the cluster's prefix, then run Restore-ClusterVote etcd";
  return new Problem('EtcdDamaged', `Cannot use the register in etcd: ${state}. ${next}.`, { cause });
}

/** The state's checksum is the sum of the keys' checksums, so that a change need not read the other keys. */
export function checksumOf(key: string, value: string | undefined): number {
  return value === undefined ? 0 : crc32(value, crc32(key));
}

/** The value of a key of the state, checked as a part of a document. Problem('EtcdDamaged') */
export function parseState(key: string, text: string): unknown {
  if (key === ORDER) return parseKey(key, text, orderSchema);
  const value = parseKey(key, text, v.unknown());
  const empty = { clusterId: 'any', version: 0, nodes: {}, storageGroups: {}, clusteredMailboxServers: {} };
  const fault = checkDocument({ ...empty, ...partOfDocument(key, value) });
  if (fault !== undefined) throw damaged(fault);
  return value;
}

function partOfDocument(key: string, value: unknown): object {
  if (key.startsWith(GROUPS)) return { storageGroups: { [key.slice(GROUPS.length)]: value } };
  if (key.startsWith(NODES)) return { nodes: { [key.slice(NODES.length)]: { ...(value as object), lease: 0 } } };
  return key.startsWith(SETTINGS) ? { [key.slice(SETTINGS.length)]: value } : {};
}

/** Builds the document, with all leases at 0. `state` holds the result of `parseState` for every key. */
export function documentIn(
  version: number,
  state: ReadonlyMap<string, { readonly parsed: unknown }>,
): RegisterDocument {
  const order = state.get(ORDER)?.parsed as v.InferOutput<typeof orderSchema>;
  const settings = [...state].filter(([key]) => key.startsWith(SETTINGS));
  const nodeOf = (host: string) => ({ ...(state.get(NODES + host)?.parsed as NodeRecord), lease: 0 });
  return {
    ...Object.fromEntries(settings.map(([key, { parsed }]) => [key.slice(SETTINGS.length), parsed])),
    version,
    nodes: Object.fromEntries(order.nodes.map((host) => [host, nodeOf(host)])),
    storageGroups: Object.fromEntries(order.storageGroups.map((group) => [group, state.get(GROUPS + group)?.parsed])),
  } as RegisterDocument;
}

export function withLeases(document: RegisterDocument, leases: Iterable<readonly [string, Lease]>): RegisterDocument {
  const nodes = { ...document.nodes };
  const storageGroups = { ...document.storageGroups };
  for (const [host, { incarnation, lease, hints }] of leases) {
    const node = member(nodes, host);
    if (node?.incarnation === incarnation) nodes[host] = { ...node, lease };
    for (const [name, epoch, lsn, generation] of hints) {
      const group = member(storageGroups, name);
      if (group?.epoch === epoch && isOn(group.active, host) && lsn > group.hint.lsn)
        storageGroups[name] = { ...group, hint: { lsn, generation } };
    }
  }
  return { ...document, nodes, storageGroups };
}

/** The keys that a change writes, except the head. An undefined value deletes a key. */
export interface ChangedKeys {
  readonly state: ReadonlyMap<string, string | undefined>;
  /** By host. */
  readonly leases: ReadonlyMap<string, string | undefined>;
}

/** A record that is the same object in both is not read (read-leases.ts relies on that). */
export function changedKeys(before: RegisterDocument | undefined, after: RegisterDocument): ChangedKeys {
  const state = new Map<string, string | undefined>();
  const hosts = new Set<string>();
  const note = (key: string, was: unknown, is: unknown): void => {
    if (JSON.stringify(was) !== JSON.stringify(is)) state.set(key, JSON.stringify(is));
  };
  note(ORDER, before && orderOf(before), orderOf(after));
  for (const [field, was, is] of differences(before ? settingsOf(before) : {}, settingsOf(after)))
    note(SETTINGS + field, was, is);
  for (const [host, was, is] of differences(before?.nodes ?? {}, after.nodes)) {
    note(NODES + host, was && withoutLease(was), is && withoutLease(is));
    if (was?.lease !== is?.lease || was?.incarnation !== is?.incarnation) hosts.add(host);
  }
  for (const [group, was, is] of differences(before?.storageGroups ?? {}, after.storageGroups)) {
    const owner = is && ownerOf(after, is);
    if (owner !== undefined && hintText(was) !== hintText(is)) hosts.add(owner);
    if (owner === undefined || !isOnlyFurther(was, is)) note(GROUPS + group, was, is);
  }
  // Removing a node removes its lease key, so the hints in it move to the storage groups' keys.
  for (const host of [...hosts].filter((each) => !Object.hasOwn(after.nodes, each)))
    for (const [group, record] of ownedBy(after, host)) state.set(GROUPS + group, JSON.stringify(record));
  return { state, leases: new Map([...hosts].map((host) => [host, leaseText(after, host)])) };
}

function differences<T>(before: Readonly<Record<string, T>>, after: Readonly<Record<string, T>>) {
  const names = [...Object.keys(after), ...Object.keys(before).filter((key) => !Object.hasOwn(after, key))];
  const changed = names.filter((key) => member(before, key) !== member(after, key));
  return changed.map((key) => [key, member(before, key), member(after, key)] as const);
}

function orderOf({ nodes, storageGroups }: RegisterDocument): object {
  return { nodes: Object.keys(nodes), storageGroups: Object.keys(storageGroups) };
}

function settingsOf(document: RegisterDocument): Readonly<Record<string, unknown>> {
  const { version: _version, nodes: _nodes, storageGroups: _groups, ...settings } = document;
  return settings;
}

function withoutLease({ lease: _lease, ...node }: NodeRecord): object {
  return node;
}

/** A host that has never joined has no lease key. */
function ownerOf(document: RegisterDocument, { active }: StorageGroupRecord): string | undefined {
  return active !== null && Object.hasOwn(document.nodes, hostOf(active)) ? hostOf(active) : undefined;
}

function hintText(group: StorageGroupRecord | undefined): string {
  return JSON.stringify([group?.active, group?.epoch, group?.hint]);
}

function ownedBy(document: RegisterDocument, host: string): readonly [string, StorageGroupRecord][] {
  return Object.entries(document.storageGroups).filter(([, group]) => isOn(group.active, host));
}

function isOnlyFurther(was: StorageGroupRecord | undefined, is: StorageGroupRecord | undefined): boolean {
  if (was === undefined || is === undefined || is.hint.lsn <= was.hint.lsn) return false;
  return JSON.stringify(was) === JSON.stringify({ ...is, hint: was.hint });
}

function leaseText(document: RegisterDocument, host: string): string | undefined {
  const node = member(document.nodes, host);
  if (node === undefined) return undefined;
  const hints = ownedBy(document, host).map(([group, { epoch, hint }]) => [group, epoch, hint.lsn, hint.generation]);
  return JSON.stringify({ incarnation: node.incarnation, lease: node.lease, hints });
}
