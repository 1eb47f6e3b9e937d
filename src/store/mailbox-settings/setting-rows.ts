/**
 * The settings of mailboxes (settings/mailbox-settings.ts) in the table `mailbox_setting`. It holds names with values
 * in JSON, as their record does, so a new setting changes neither.
 */

import type { StatementSync } from 'node:sqlite';
import { BoundedMap } from '../../base/bounded-map.ts';
import { type CompiledLists, compileLists } from '../../mail/policy/sender-lists.ts';
import type { Reader } from '../../mail/read-marks.ts';
import type { Database } from '../database/database.ts';
import { wholeRow } from '../database/row-sum.ts';
import type { FactOf } from '../facts.ts';
import { CACHED_LIST_ENTRIES, CACHED_READERS } from '../limits.ts';
import type { Mailbox } from '../mail-types.ts';
import type { MailboxSettings } from '../mailbox-state.ts';

export function valuesOf(settings: object): FactOf<'SettingsSet'>['values'] {
  const set = Object.entries(settings).filter(([, value]) => value !== null);
  return set.map(([name, value]) => ({ name, json: JSON.stringify(value) })).sort((a, b) => (a.name < b.name ? -1 : 1));
}

/** Stands in until the first reader is listed. No marks begin with it. */
const NO_TAG = 'none';

interface CachedLists {
  readonly guid: string;
  readonly lists: CompiledLists | undefined;
  readonly entries: number;
}

/** `places` maps the GUIDs of a mailbox's readers to their places in its list. */
interface Readers extends Omit<Reader, 'place'> {
  readonly places: ReadonlyMap<string, number>;
}

export class SettingRows {
  /** By mailbox, and null for those without: every check of rights asks. */
  readonly #markReaders = new BoundedMap<number, Readers | null>(CACHED_READERS, {
    weightOf: (readers) => (readers?.places.size ?? 0) + 1,
  });
  /** By mailbox, also for those without lists: every delivery asks. */
  readonly #lists = new BoundedMap<number, CachedLists>(CACHED_LIST_ENTRIES, {
    weightOf: ({ entries }) => entries + 1,
  });
  readonly #database: Database;
  readonly #ofMailbox: () => StatementSync;
  readonly #next: () => StatementSync;
  readonly #withItem: () => StatementSync;
  readonly #withAnyItem: () => StatementSync;
  readonly #readers: () => StatementSync;
  readonly #insert: () => StatementSync;
  readonly #forget: () => StatementSync;

  constructor(database: Database) {
    this.#database = database;
    this.#ofMailbox = database.prepareLater(
      `SELECT ${wholeRow('mailbox_setting')} FROM mailbox_setting WHERE mailbox = ?`,
    );
    this.#next = database.prepareLater(
      'SELECT min(mailbox) FROM mailbox_setting WHERE mailbox > ? AND name IN (SELECT value FROM json_each(?))',
    );
    this.#withItem = database.prepareLater('SELECT mailbox FROM mailbox_setting WHERE name = ? AND instr(value, ?)');
    this.#withAnyItem = database.prepareLater(`SELECT mailbox FROM mailbox_setting WHERE name = ? AND EXISTS
      (SELECT 1 FROM json_each(mailbox_setting.value) AS item WHERE item.value IN (SELECT value FROM json_each(?)))`);
    this.#readers = database.prepareLater(
      `SELECT ${wholeRow('mailbox_setting')} FROM mailbox_setting WHERE name = 'readers'`,
    );
    this.#insert = database.prepareLater('INSERT INTO mailbox_setting VALUES (?, ?, ?)');
    this.#forget = database.prepareLater('DELETE FROM mailbox_setting WHERE mailbox = ?');
  }

  of(mailboxId: number): ReturnType<MailboxSettings['of']> {
    if (!this.#database.has('mailbox_setting')) return {};
    const rows = this.#database.rows.all('mailbox_setting', this.#ofMailbox(), mailboxId);
    return Object.fromEntries(rows.map(([, name, json]) => [name, JSON.parse(String(json))]));
  }

  /** Under a litigation hold no message leaves the mailbox's deleted items, and the mailbox stays in use. */
  isOnHold(mailboxId: number): boolean {
    return this.of(mailboxId).isOnHold === true;
  }

  /** The id of the next mailbox that has one of these settings. */
  nextWithAny(names: readonly string[], afterId: number): number | undefined {
    return (this.#next().get(afterId, JSON.stringify(names))?.[0] as number | null) ?? undefined;
  }

  /** The ids of the mailboxes that have `item` in the list of this name. It scans the table. */
  withItem(name: 'directoryAliases', item: string): number[] {
    const ids = this.#withItem()
      .all(name, JSON.stringify(item))
      .map((row) => Number(row[0]));
    return ids.filter((id) => this.of(id)[name]?.includes(item));
  }

  /** The ids of the mailboxes on whose behalf one of these users or groups may send. It scans the table. */
  representedBy(guids: readonly string[]): number[] {
    return this.#withAnyItem()
      .all('sendOnBehalf', JSON.stringify(guids))
      .map((row) => Number(row[0]));
  }

  /** Every grant of read-only access. It scans the table. */
  allReaders(): { readonly mailboxId: number; readonly guid: string }[] {
    return this.#database.rows
      .all('mailbox_setting', this.#readers())
      .flatMap(([id, , json]) =>
        (JSON.parse(String(json)) as string[]).map((guid) => ({ mailboxId: Number(id), guid })),
      );
  }

  senderLists({ id, guid }: Mailbox): CompiledLists | undefined {
    const cached = this.#lists.get(id);
    if (cached?.guid === guid) return cached.lists;
    const stored = this.of(id).senderLists;
    const lists = stored && compileLists(stored);
    this.#lists.set(id, { guid, lists, entries: stored ? stored.blocked.length + stored.allowed.length : 0 });
    return lists;
  }

  /** Undefined if the users of the mailbox share their read marks. */
  markReaders(mailboxId: number): Readers | undefined {
    const cached = this.#markReaders.get(mailboxId);
    if (cached !== undefined) return cached ?? undefined;
    const { hasPrivateReadMarks: isPrivate = false, markReaders: list } = this.of(mailboxId);
    const places = new Map(list?.guids.map((guid, place) => [guid, place]));
    const readers = isPrivate || list !== undefined ? { isPrivate, tag: list?.tag ?? NO_TAG, places } : undefined;
    this.#markReaders.set(mailboxId, readers ?? null);
    return readers;
  }

  readerOf(mailboxId: number, guid: string | undefined): Reader | undefined {
    if (guid === undefined) return undefined;
    const readers = this.markReaders(mailboxId);
    return readers && { tag: readers.tag, isPrivate: readers.isPrivate, place: readers.places.get(guid) };
  }

  /** The ids of the mailboxes that have a list of readers. It scans the table. */
  withMarkReaders(): number[] {
    const rows = this.#database.has('mailbox_setting') ? this.#withItem().all('markReaders', 'guids') : [];
    return rows.map((row) => Number(row[0]));
  }

  /** For apply.ts, the only writer. */
  set({ mailboxId, values }: FactOf<'SettingsSet'>): void {
    this.#lists.delete(mailboxId);
    this.#markReaders.delete(mailboxId);
    this.#forget().run(mailboxId);
    for (const { name, json } of values) this.#insert().run(mailboxId, name, json);
  }
}
