/** Finds the groups of this storage group that a member is in. A member is a GUID or an external address. */
import { BoundedMap } from '../../base/bounded-map.ts';
import type { Database } from '../database/database.ts';
import { MEMBER_KEY } from '../database/migrations.ts';
import { TableRows } from '../database/table-rows.ts';
import { CACHED_GRANTEES } from '../limits.ts';
import type { Mailbox } from '../mail-types.ts';
import type { RecipientQueries } from './recipient-queries.ts';

const NAMES_MEMBER = `${MEMBER_KEY} = ?`;
const HAS_FULL_ACCESS = `EXISTS (SELECT 1 FROM mailbox AS own JOIN full_access USING (guid)
  WHERE own.id = distribution_group.mailbox)`;

export class MembershipRows {
  readonly #queries: RecipientQueries;
  readonly #elsewhere: TableRows;
  /** By user. It is valid while `accounts.changedLsn` is `lsn`. */
  #cache: { readonly lsn: number; readonly grantees: Map<string, readonly string[]> | undefined } | undefined;
  readonly #groups: TableRows;

  constructor(database: Database, queries: RecipientQueries) {
    this.#queries = queries;
    this.#elsewhere = new TableRows(database, 'recipient_elsewhere');
    this.#groups = new TableRows(database, 'distribution_group');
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
    for (let next = new Set(members); next.size > 0; ) {
      all = all.union(next);
      next = new Set(this.direct([...next]).map(({ group }) => group.guid)).difference(all);
    }
    return all;
  }

  /** The GUIDs whose full access puts a mailbox into this user's folder list. Each use of a shared folder asks. */
  granteesOf(userGuid: string): readonly string[] {
    const lsn = this.#queries.accounts.changedLsn;
    if (this.#cache?.lsn !== lsn) {
      const isUsed = this.#groups.where(HAS_FULL_ACCESS).length > 0;
      this.#cache = { lsn, grantees: isUsed ? new BoundedMap(CACHED_GRANTEES) : undefined };
    }
    const { grantees } = this.#cache;
    if (grantees?.has(userGuid) === false) grantees.set(userGuid, [...this.withGroups([userGuid])]);
    return grantees?.get(userGuid) ?? [userGuid];
  }

  hasFullAccess(mailboxId: number, userGuid: string): boolean {
    return this.granteesOf(userGuid).some((guid) => this.#queries.access.isDelegate(mailboxId, guid));
  }
}
