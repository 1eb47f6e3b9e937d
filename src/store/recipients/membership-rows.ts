/** Finds the groups of this storage group that a member is in. A member is a GUID or an external address. */
import { BoundedMap } from '../../base/bounded-map.ts';
import type { Database } from '../database/database.ts';
import { MEMBER_KEY } from '../database/migrations.ts';
import { TableRows } from '../database/table-rows.ts';
import { CACHED_GRANTEES } from '../limits.ts';
import type { Mailbox } from '../mail-types.ts';
import type { RecipientQueries } from './recipient-queries.ts';

const NAMES_MEMBER = `${MEMBER_KEY} = ?`;

/** Valid while `accounts.changedLsn` is `lsn`. */
interface Cache {
  readonly lsn: number;
  /** By user. */
  readonly grantees: Map<string, readonly string[]>;
  readers?: ReadonlyMap<string, readonly { readonly mailboxId: number }[]>;
}

export class MembershipRows {
  readonly #queries: RecipientQueries;
  readonly #elsewhere: TableRows;
  #cache: Cache | undefined;

  constructor(database: Database, queries: RecipientQueries) {
    this.#queries = queries;
    this.#elsewhere = new TableRows(database, 'recipient_elsewhere');
  }

  /** Direct memberships only. */
  direct(members: readonly string[]): readonly { readonly member: string; readonly group: Mailbox }[] {
    const queries = this.#queries;
    return members.flatMap((member) => {
      const id = queries.mailboxByGuid(member)?.mailbox.id;
      const here = id === undefined ? [] : queries.recipients.whoSendOnTo(id);
      const elsewhere = this.#elsewhere.where(NAMES_MEMBER, member).map(([ownerId]) => Number(ownerId));
      return [...here, ...elsewhere].flatMap((ownerId) => {
        const group = queries.recipients.isGroup(ownerId) ? queries.mailboxById(ownerId) : undefined;
        return group === undefined ? [] : { member, group };
      });
    });
  }

  /** The members, and the GUIDs of all groups that contain them by a path within this storage group. */
  withGroups(members: readonly string[]): ReadonlySet<string> {
    let all = new Set<string>();
    for (let next = new Set(members); next.size > 0;) {
      all = all.union(next);
      next = new Set(this.direct([...next]).map(({ group }) => group.guid)).difference(all);
    }
    return all;
  }

  /** The user's GUID, and those of her groups. Each use of a shared folder asks. */
  granteesOf(userGuid: string): readonly string[] {
    const { grantees } = this.#current();
    const guids = grantees.get(userGuid) ?? [...this.withGroups([userGuid])];
    grantees.set(userGuid, guids);
    return guids;
  }

  /** The ids of the mailboxes to which this user or group has read-only access, including removed ones. */
  readableBy(guid: string): readonly number[] {
    const cache = this.#current();
    cache.readers ??= Map.groupBy(this.#queries.settings.allReaders(), (reader) => reader.guid);
    return cache.readers.get(guid)?.map(({ mailboxId }) => mailboxId) ?? [];
  }

  #current(): Cache {
    const lsn = this.#queries.accounts.changedLsn;
    if (this.#cache?.lsn !== lsn) this.#cache = { lsn, grantees: new BoundedMap(CACHED_GRANTEES) };
    return this.#cache;
  }
}
