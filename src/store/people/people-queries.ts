/**
 * What is known of mailboxes beside their own rows: their further addresses, when they were removed, which
 * are groups, and who gets their mail. It stands among the annotations, under an owner that no mailbox can
 * be, as told-messages.ts has it. A table of its own would be a new schema, and from the first start on no
 * host could go back to its earlier version.
 *
 * An address has two rows: of mailbox 0, for whoever looks for it, and of the mailbox itself. Of a removed mailbox only
 * the second one is left, so that others may have the address.
 */
import type { StatementSync } from 'node:sqlite';
import { addressKeys } from '../../mail/address.ts';
import type { Database } from '../database/database.ts';
import { type CheckedRows, type Row, wholeRow } from '../database/row-sum.ts';
import type { FurtherRecipients } from '../delivery/further-recipients.ts';

/** Ids of mailboxes count from 1 and never come here. */
export const PEOPLE = 0xff_ff_ff_fe;

/** Of the annotation that says it. */
export const addressName = (key: string): string => `address ${key}`;
export const groupName = (id: number): string => `group ${id}`;
/** Its value is a RecipientsHere. */
export const RECIPIENTS = 'takers';
/** Who else gets its mail, in other storage groups: its value is a RecipientsElsewhere. */
export const ELSEWHERE = 'takers elsewhere';
export const removalName = (mailboxId: number): string => `removed ${mailboxId}`;
/** Of a mailbox that went to another storage group, which is its value. */
export const MOVED_TO = 'moved-to';
/** Its value is the id of the mailbox that had the address here. */
export const movedName = (key: string): string => `moved ${key}`;
/** Of a mailbox that comes from another storage group and is not whole yet. */
export const ARRIVING = 'arriving';
/** The mailbox with this address is about to be served here. */
export const expectedName = (key: string): string => `expected ${key}`;

/** SQL: names that begin with this word. */
export const beginsWith = (word: string, column = 'name'): string =>
  `${column} > '${word} ' AND ${column} < '${word}!'`;

/** SQL, to be followed by a condition on the name. */
export const OF_MAILBOX = `annotation WHERE mailbox = ? AND folder = 0 AND owner = ${PEOPLE}`;
export const OF_ALL = `annotation WHERE mailbox = 0 AND folder = 0 AND owner = ${PEOPLE}`;

/** As it is stored. */
interface RecipientsHere {
  readonly keepsCopy: boolean;
  readonly takerIds: readonly number[];
}

export interface RecipientsElsewhere {
  readonly keepsCopy: boolean;
  readonly addresses: readonly string[];
}

export interface Removal {
  readonly mailboxId: number;
  readonly removedMs: number;
}

export class PeopleQueries {
  readonly #rows: CheckedRows;
  readonly #named: StatementSync;
  readonly #addresses: StatementSync;
  readonly #allAddresses: StatementSync;
  readonly #removals: StatementSync;
  readonly #recipients: StatementSync;
  readonly #groups: StatementSync;
  readonly #mark: StatementSync;
  readonly #allRecipients: StatementSync;

  constructor(database: Database) {
    const prepare = (sql: string) => database.prepare(sql);
    const whole = wholeRow('annotation');
    this.#rows = database.rows;
    this.#named = prepare(`SELECT ${whole} FROM ${OF_ALL} AND name = ?`);
    this.#addresses = prepare(`SELECT ${whole} FROM ${OF_MAILBOX} AND ${beginsWith('address')} ORDER BY name`);
    this.#allAddresses = prepare(
      `SELECT ${wholeRow('annotation', 'own')} FROM annotation seek
        JOIN annotation own ON own.mailbox = CAST(CAST(seek.value AS TEXT) AS INTEGER)
          AND own.folder = 0 AND own.owner = ${PEOPLE} AND own.name = seek.name
        WHERE seek.mailbox = 0 AND seek.folder = 0 AND seek.owner = ${PEOPLE} AND ${beginsWith('address', 'seek.name')}
        ORDER BY seek.name`,
    );
    this.#removals = prepare(`SELECT ${whole} FROM ${OF_ALL} AND ${beginsWith('removed')}`);
    this.#groups = prepare(`SELECT ${whole} FROM ${OF_ALL} AND ${beginsWith('group')}`);
    this.#mark = prepare(`SELECT ${whole} FROM ${OF_MAILBOX} AND name = ?`);
    this.#allRecipients = prepare(
      `SELECT ${whole} FROM annotation WHERE folder = 0 AND owner = ${PEOPLE} AND name = '${RECIPIENTS}' ORDER BY mailbox`,
    );
    this.#recipients = prepare(`SELECT ${whole} FROM ${OF_MAILBOX} AND name IN ('${RECIPIENTS}', '${ELSEWHERE}')`);
  }

  /** Whose further address this is. */
  ownerOf(addressKey: string): number | undefined {
    const row = this.#rows.get('annotation', this.#named, addressName(addressKey));
    return row === undefined ? undefined : numberOf(row);
  }

  /** The further ones, also of a mailbox that was removed. */
  addressesOf(mailboxId: number): string[] {
    return this.#rows.all('annotation', this.#addresses, mailboxId).map(textOf);
  }

  /** The further ones of every mailbox that has some, by its id. */
  allAddresses(): ReadonlyMap<number, readonly string[]> {
    const rows = this.#rows.all('annotation', this.#allAddresses);
    const byMailbox = Map.groupBy(rows, (row) => Number(row[0]));
    return new Map([...byMailbox].map(([mailboxId, own]) => [mailboxId, own.map(textOf)]));
  }

  removals(): Removal[] {
    const rows = this.#rows.all('annotation', this.#removals);
    return rows.map((row) => ({ mailboxId: idIn(row), removedMs: numberOf(row) }));
  }

  /** Undefined: nobody but itself. */
  recipientsOf(id: number): FurtherRecipients | undefined {
    const rows = this.#rows.all('annotation', this.#recipients, id);
    if (rows.length === 0) return undefined;
    const values = new Map(rows.map((row) => [String(row[3]), JSON.parse(textOf(row))]));
    const here: RecipientsHere | undefined = values.get(RECIPIENTS);
    const there: RecipientsElsewhere | undefined = values.get(ELSEWHERE);
    const keepsCopy = here?.keepsCopy ?? there?.keepsCopy ?? false;
    return { keepsCopy, recipientIds: here?.takerIds ?? [], elsewhere: there?.addresses ?? [] };
  }

  /** Ids of the mailboxes and groups that send mail on to this one. */
  whoSendOnTo(id: number): number[] {
    const rows = this.#rows.all('annotation', this.#allRecipients);
    return rows
      .filter((row) => (JSON.parse(textOf(row)) as RecipientsHere).takerIds.includes(id))
      .map((row) => Number(row[0]));
  }

  /** MOVED_TO or ARRIVING */
  markOf(mailboxId: number, name: string): string | undefined {
    const row = this.#rows.get('annotation', this.#mark, mailboxId, name);
    return row === undefined ? undefined : textOf(row);
  }

  /** Where mail for an address goes that had a mailbox here. */
  departureOf(address: string): { readonly mailboxId: number; readonly storageGroup: string } | undefined {
    const mailboxId = this.#noted(address, movedName);
    const storageGroup = mailboxId && this.markOf(mailboxId, MOVED_TO);
    return mailboxId && storageGroup ? { mailboxId, storageGroup } : undefined;
  }

  /** Nobody can say yet that this address is unknown here. */
  isExpected(address: string): boolean {
    const mailboxId = this.#noted(address, expectedName);
    return mailboxId !== undefined && this.markOf(mailboxId, ARRIVING) !== undefined;
  }

  #noted(address: string, nameOf: (key: string) => string): number | undefined {
    for (const key of addressKeys(address)) {
      const row = this.#rows.get('annotation', this.#named, nameOf(key));
      if (row !== undefined) return numberOf(row);
    }
    return undefined;
  }

  isGroup(id: number): boolean {
    return this.#rows.get('annotation', this.#named, groupName(id)) !== undefined;
  }

  groupIds(): ReadonlySet<number> {
    return new Set(this.#rows.all('annotation', this.#groups).map(idIn));
  }
}

/** Behind the word with which its name begins. */
function idIn(row: Row): number {
  return Number(String(row[3]).split(' ')[1]);
}

function textOf(row: Row): string {
  return Buffer.from(row[4] as Uint8Array).toString();
}

function numberOf(row: Row): number {
  return Number(textOf(row));
}
