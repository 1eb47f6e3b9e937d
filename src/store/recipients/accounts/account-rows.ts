/** The table `account`. A mailbox without a row has an open account. */
import type { StatementSync } from 'node:sqlite';
import { BoundedMap } from '../../../base/bounded-map.ts';
import type { Database } from '../../database/database.ts';
import { wholeRow } from '../../database/row-sum.ts';
import type { Fact, FactOf, FactType } from '../../facts.ts';
import { REMEMBERED_ACCOUNT_CHANGES } from '../../limits.ts';
import type { Account } from './account-facts.ts';

const OPEN: Account = { generation: 0, lockedMs: null };
const MAY_END_SESSIONS: ReadonlySet<FactType> = new Set([
  'AccountSet',
  'CredentialSet',
  'MailboxRemoved',
  'FullAccessSet',
  'TakersSet',
  'AppPasswordRemoved',
  'SettingsSet',
  'PasskeyRemoved',
  'WebSessionEnded',
  'SecondFactorAdded',
  'ProviderLinkSet',
  'SendingSet',
] as const);

export class AccountRows {
  readonly #database: Database;
  readonly #get: () => StatementSync;
  readonly #set: () => StatementSync;
  /** No change that ends a session was recorded after this LSN. */
  changedLsn: number;
  /** By an earlier `changedLsn`: the mailboxes of the change that followed it. */
  readonly #changes = new BoundedMap<number, number[]>(REMEMBERED_ACCOUNT_CHANGES, { weightOf: (ids) => ids.length });

  constructor(database: Database) {
    this.#database = database;
    this.changedLsn = database.appliedLsn;
    this.#get = database.prepareLater(`SELECT ${wholeRow('account')} FROM account WHERE mailbox = ?`);
    this.#set = database.prepareLater('INSERT OR REPLACE INTO account VALUES (?, ?, ?)');
  }

  of(mailboxId: number): Account {
    const row = this.#database.rows.get('account', this.#get(), mailboxId);
    return row === undefined ? OPEN : { generation: Number(row[1]), lockedMs: row[2] as number | null };
  }

  /** For apply.ts, the only writer. */
  set({ mailboxId, generation, lockedMs }: FactOf<'AccountSet'>): void {
    this.#set().run(mailboxId, generation, lockedMs);
  }

  /** Call this with the applied facts. `lsn` belongs to the last one. */
  note(facts: readonly Fact[], lsn: number): void {
    const changes = facts.filter(({ type }) => MAY_END_SESSIONS.has(type));
    if (changes.length === 0) return;
    const mailboxIds = changes.flatMap((fact) => ('mailboxId' in fact ? fact.mailboxId : []));
    // A setting of the organisation may affect every account.
    if (mailboxIds.length < changes.length) this.#changes.clear();
    else this.#changes.set(this.changedLsn, mailboxIds);
    this.changedLsn = lsn;
  }

  /**
   * The mailboxes and groups that have changed since `changedLsn` was `lsn`. Undefined if any may have: `lsn` is too
   * old, or comes from another copy, whose last changes may be lost.
   */
  changedSince(lsn: number): readonly number[] | undefined {
    if (lsn !== this.changedLsn && !this.#changes.has(lsn)) return undefined;
    return [...new Set(this.#changes.entries().flatMap(([before, ids]) => (before >= lsn ? ids : [])))];
  }
}
