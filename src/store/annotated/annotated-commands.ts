/** command-rows.ts as databases have it before schema 10. As in annotated-people.ts, nothing here may change. */
import type { StatementSync } from 'node:sqlite';
import { ByteReader, ByteWriter } from '../../base/bytes.ts';
import type { Database } from '../database/database.ts';
import { COMMANDS_PURGED_AT_ONCE } from '../limits.ts';
import type { CommandKey, CommandRow, CommandRows } from '../messages/command-rows.ts';
import { OwnersRows } from './owners-rows.ts';

/** Ids of mailboxes count from 1 and never come here. */
const COMMANDS = 0xff_ff_ff_fc;
/** In front of the answer: the LSN of the record. */
const LSN_BYTES = 8;

export class AnnotatedCommands implements CommandRows {
  readonly commands: OwnersRows;
  readonly #forgetOld: () => StatementSync;
  readonly #forgetAt: () => StatementSync;

  constructor(database: Database) {
    this.commands = new OwnersRows(database, COMMANDS);
    const rows = `${this.commands.rows} AND mailbox = 0`;
    this.#forgetOld = database.prepareLater(
      `DELETE FROM ${rows} AND name IN
        (SELECT name FROM ${rows} AND name < ? ORDER BY name LIMIT ${COMMANDS_PURGED_AT_ONCE})`,
    );
    this.#forgetAt = database.prepareLater(`DELETE FROM ${rows} AND substr(value, 1, ${LSN_BYTES}) = ?`);
  }

  answerTo(key: CommandKey): Uint8Array | undefined {
    return this.commands.get(0, nameOf(key))?.subarray(LSN_BYTES);
  }

  all(): CommandRow[] {
    return this.commands.all().map(({ name, value }) => {
      const [half = '', id = '', part] = name.split(' ');
      const key = { halfLsn: Number.parseInt(half, 16), id: Buffer.from(id, 'hex'), part: Number(part) };
      return { ...key, lsn: new ByteReader(value).u64(), answer: value.subarray(LSN_BYTES) };
    });
  }

  add(row: CommandRow): void {
    this.commands.set(0, nameOf(row), Buffer.concat([lsnBytes(row.lsn), row.answer]));
  }

  forgetSomeBefore(halfLsn: number): void {
    this.#forgetOld().run(halfName(halfLsn));
  }

  forgetAt(lsn: number): void {
    this.#forgetAt().run(lsnBytes(lsn));
  }
}

/** Names of an earlier half come before those of a later one. */
function halfName(halfLsn: number): string {
  return halfLsn.toString(16).padStart(14, '0');
}

function nameOf({ halfLsn, id, part }: CommandKey): string {
  return `${halfName(halfLsn)} ${id.toString('hex')} ${part}`;
}

function lsnBytes(lsn: number): Buffer {
  return new ByteWriter(LSN_BYTES).u64(lsn).finish();
}
