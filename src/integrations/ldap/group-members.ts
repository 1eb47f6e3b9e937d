/**
 * Expands an LDAP group into its distinct members, even if nested groups form a cycle. A member with an error is left
 * out, with the reason, and the others get their mail. The whole group fails only if a member list cannot be read,
 * because it is then unknown who is missing.
 */
import type { Entry, Filter } from 'ldapts';
import { isProblem, type Problem, temporaryProblem } from '../../base/problem.ts';
import type { DirectoryUser, FoundGroup, LeftOut } from '../../directory/user-directory/user-directory.ts';
import { canonicalAddress } from '../../mail/address.ts';
import {
  entryAttributes,
  groupAttributes,
  isGroup,
  isUnexpanded,
  type Member,
  membersOf,
  nextMembers,
  primaryMembersFilter,
  uidFilter,
  uidsOf,
  userOf,
} from './ldap-entries.ts';
import { ldapLimits } from './limits.ts';

/** Problem('EntryUnreadable' | 'DirectoryAway') */
export interface EntryReader {
  read(dn: string, attributes: readonly string[]): Promise<Entry | undefined>;
  findAll(filter: Filter): Promise<readonly Entry[]>;
  /** May also throw Problem('DirectoryAmbiguous'). */
  findByAddress(address: string): Promise<Entry | undefined>;
}

const NOT_THERE = 'the directory has no such entry, or it does not match -RecipientFilter';

/** Problem('GroupTooLarge' | 'EntryUnreadable' | 'DirectoryAway') */
export function readGroup(reader: EntryReader, dn: string): Promise<FoundGroup> {
  return new GroupWalk(reader, dn).run();
}

class GroupWalk {
  readonly #reader: EntryReader;
  readonly #dn: string;
  readonly #people = new Map<string, DirectoryUser>();
  /** The groups to expand. Nested groups are added during the iteration. */
  readonly #groups = new Set<string>();
  readonly #asked = new Set<string>();
  readonly #leftOut: LeftOut[] = [];

  constructor(reader: EntryReader, dn: string) {
    this.#reader = reader;
    this.#dn = dn;
    this.#groups.add(dn);
  }

  async run(): Promise<FoundGroup> {
    for (const dn of this.#groups) await (dn === this.#dn ? this.#expand(dn) : this.#alone(dn, () => this.#expand(dn)));
    return { kind: 'group', members: [...this.#people.values()], leftOut: this.#leftOut };
  }

  async #expand(dn: string): Promise<void> {
    const group = await this.#reader.read(dn, groupAttributes);
    if (group === undefined) throw unreadable(dn, NOT_THERE);
    if (isUnexpanded(group)) throw unreadable(dn, 'it is a dynamic group, whose members the server does not list');
    const members = (await this.#listOf(group)).filter((member) => this.#isNew(member));
    const uids = members.filter(({ by }) => by === 'uid').map(({ name }) => name);
    for (const some of slices(uids, ldapLimits.uidsAtOnce)) await this.#addUids(some);
    const others = members.filter(({ by }) => by !== 'uid');
    for (const some of slices(others, ldapLimits.maxAtOnce)) {
      const entries = await Promise.all(some.map((member) => this.#alone(member.name, () => this.#entryOf(member))));
      for (const entry of entries) if (entry !== undefined) this.#add(entry);
    }
    const primary = primaryMembersFilter(group);
    for (const entry of primary === undefined ? [] : await this.#reader.findAll(primary)) this.#add(entry);
  }

  async #listOf(group: Entry): Promise<readonly Member[]> {
    let members = membersOf(group);
    for (let next = nextMembers(group); next !== undefined;) {
      const rest = await this.#reader.read(group.dn, [next]);
      if (rest === undefined) throw unreadable(group.dn, NOT_THERE);
      const more = membersOf(rest);
      members = members.concat(more);
      if (members.length > ldapLimits.maxGroupEntries) throw tooLarge(this.#dn);
      next = more.length === 0 ? undefined : nextMembers(rest);
    }
    return members;
  }

  #isNew({ by, name }: Member): boolean {
    const before = this.#asked.size;
    if (this.#asked.add(`${by} ${name}`).size > ldapLimits.maxGroupEntries) throw tooLarge(this.#dn);
    return this.#asked.size > before;
  }

  /** A member address that no entry has is treated as a contact. */
  async #entryOf({ by, name }: Member): Promise<Entry | undefined> {
    if (by === 'address') return (await this.#reader.findByAddress(name)) ?? contactAt(name);
    const entry = await this.#reader.read(name, entryAttributes);
    if (entry === undefined) this.#leave(name, NOT_THERE, false);
    return entry;
  }

  /** If the server refuses the search, because of its size or of one uid, each half is tried separately. */
  async #addUids(uids: readonly string[]): Promise<void> {
    const [first = ''] = uids;
    const find = (): Promise<readonly Entry[]> => this.#reader.findAll(uidFilter(uids));
    const entries = await (uids.length === 1 ? this.#alone(first, find) : find().catch(unlessUnreadable));
    if (entries !== undefined) return this.#addByUid(uids, entries);
    if (uids.length > 1) for (const half of slices(uids, Math.ceil(uids.length / 2))) await this.#addUids(half);
  }

  #addByUid(uids: readonly string[], entries: readonly Entry[]): void {
    const named = entries.flatMap((entry) => uidsOf(entry).map((uid) => ({ uid, entry })));
    const byUid = Map.groupBy(named, ({ uid }) => canonicalAddress(uid));
    for (const uid of uids) {
      const [one, other] = new Set(byUid.get(canonicalAddress(uid))?.map(({ entry }) => entry));
      if (one === undefined) this.#leave(uid, NOT_THERE, false);
      else if (other === undefined) this.#add(one);
      else this.#leave(uid, `${one.dn} and ${other.dn} both have this uid`, true);
    }
  }

  #add(entry: Entry): void {
    if (isGroup(entry)) return void this.#groups.add(entry.dn);
    const person = userOf(entry);
    if (person === undefined) return this.#leave(entry.dn, 'it has no mail address', false);
    if (this.#people.set(entry.dn, person).size > ldapLimits.maxGroupPeople) throw tooLarge(this.#dn);
  }

  async #alone<T>(name: string, work: () => Promise<T>): Promise<T | undefined> {
    try {
      return await work();
    } catch (error) {
      if (!isProblem(error, 'EntryUnreadable') && !isProblem(error, 'DirectoryAmbiguous')) throw error;
      this.#leave(name, (error as Problem).message, true);
      return undefined;
    }
  }

  #leave(entry: string, reason: string, isError: boolean): void {
    this.#leftOut.push({ entry, reason, isError });
  }
}

function contactAt(address: string): Entry {
  return { dn: address, objectClass: 'contact', mail: address };
}

function unlessUnreadable(error: unknown): undefined {
  if (!isProblem(error, 'EntryUnreadable')) throw error;
  return undefined;
}

function slices<T>(all: readonly T[], size: number): readonly (readonly T[])[] {
  return Array.from({ length: Math.ceil(all.length / size) }, (_, index) =>
    all.slice(index * size, (index + 1) * size),
  );
}

function unreadable(dn: string, why: string): Problem {
  return temporaryProblem('EntryUnreadable', `Cannot read the members of ${dn}: ${why}. Correct it in the directory.`);
}

function tooLarge(dn: string): Problem {
  return temporaryProblem(
    'GroupTooLarge',
    `Cannot deliver to all members of ${dn}: there are more than ${ldapLimits.maxGroupPeople}. Split the group.`,
  );
}
