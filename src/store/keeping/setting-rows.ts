/**
 * The settings of mailboxes (settings/mailbox-settings.ts): their record, and the table `mailbox_setting`. Both hold
 * names with values in JSON, so a new setting changes neither. The record is part of the table of facts.ts, whose rules
 * hold here too.
 */
import type { StatementSync } from 'node:sqlite';
import type { ByteReader, ByteWriter } from '../../base/bytes.ts';
import { neededLevel } from '../../base/format-levels.ts';
import type { Database } from '../database/database.ts';
import { readList, writeList } from '../database/fact-fields.ts';
import { wholeRow } from '../database/row-sum.ts';
import type { FolderEvent, MailStore } from '../mail-store.ts';
import type { Present } from '../messages/plan-folders.ts';

/** All settings of a mailbox from now on. */
export interface SettingsSet {
  readonly type: 'SettingsSet';
  readonly mailboxId: number;
  readonly values: readonly { readonly name: string; readonly json: string }[];
}

export const settingKinds = {
  SettingsSet: {
    kind: 93,
    level: neededLevel.mailboxSettings,
    write(writer: ByteWriter, { mailboxId, values }: SettingsSet): void {
      writeList(writer.varint(mailboxId), values, ({ name, json }) => writer.string(name).string(json));
    },
    read: (reader: ByteReader): SettingsSet => ({
      type: 'SettingsSet',
      mailboxId: reader.varint(),
      values: readList(reader, () => ({ name: reader.string(), json: reader.string() })),
    }),
  },
};

/** `wanted`: all of them; one that is null is not set. Nothing where it is so already. */
export function planMailboxSettings({ queries }: Present, mailboxId: number, wanted: object): readonly SettingsSet[] {
  const [values, before] = [valuesOf(wanted), valuesOf(queries.settings.of(mailboxId))];
  return JSON.stringify(values) === JSON.stringify(before) ? [] : [{ type: 'SettingsSet', mailboxId, values }];
}

function valuesOf(settings: object): SettingsSet['values'] {
  const set = Object.entries(settings).filter(([, value]) => value !== null);
  return set.map(([name, value]) => ({ name, json: JSON.stringify(value) })).sort((a, b) => (a.name < b.name ? -1 : 1));
}

export class SettingRows {
  readonly #database: Database;
  readonly #ofMailbox: () => StatementSync;
  readonly #insert: () => StatementSync;
  readonly #forget: () => StatementSync;

  constructor(database: Database) {
    this.#database = database;
    this.#ofMailbox = database.prepareLater(
      `SELECT ${wholeRow('mailbox_setting')} FROM mailbox_setting WHERE mailbox = ?`,
    );
    this.#insert = database.prepareLater('INSERT INTO mailbox_setting VALUES (?, ?, ?)');
    this.#forget = database.prepareLater('DELETE FROM mailbox_setting WHERE mailbox = ?');
  }

  of(mailboxId: number): ReturnType<MailStore['settings']['of']> {
    if (!this.#database.has('mailbox_setting')) return {};
    const rows = this.#database.rows.all('mailbox_setting', this.#ofMailbox(), mailboxId);
    return Object.fromEntries(rows.map(([, name, json]) => [name, JSON.parse(String(json))]));
  }

  /** For apply.ts, the only writer. */
  set({ mailboxId, values }: SettingsSet): FolderEvent[] {
    this.#forget().run(mailboxId);
    for (const { name, json } of values) this.#insert().run(mailboxId, name, json);
    return [];
  }
}
