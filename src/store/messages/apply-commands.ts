/** The record of a client's command, as a row (command-memory.ts). Part of apply.ts, the only writer. */
import type { StatementSync } from 'node:sqlite';
import { ByteWriter } from '../../base/bytes.ts';
import type { Database } from '../database/database.ts';
import { COMMAND_HALF_MS, COMMANDS_A_HALF, COMMANDS_PURGED_AT_ONCE } from '../limits.ts';
import type { FolderEvent } from '../mail-store.ts';
import { type CommandNoted, writeAnswer } from './command-facts.ts';
import { commandName, halfName, INSERT_COMMAND, LSN_BYTES, OF_COMMANDS } from './command-memory.ts';

export class CommandWriter {
  readonly #database: Database;
  readonly #insert: StatementSync;
  readonly #forgetOld: StatementSync;
  readonly #forgetAt: StatementSync;

  constructor(database: Database) {
    this.#database = database;
    this.#insert = database.prepare(INSERT_COMMAND);
    this.#forgetOld = database.prepare(
      `DELETE FROM ${OF_COMMANDS} AND name IN
        (SELECT name FROM ${OF_COMMANDS} AND name < ? ORDER BY name LIMIT ${COMMANDS_PURGED_AT_ONCE})`,
    );
    this.#forgetAt = database.prepare(`DELETE FROM ${OF_COMMANDS} AND substr(value, 1, ${LSN_BYTES}) = ?`);
  }

  noted(fact: CommandNoted, lsn: number): FolderEvent[] {
    const { tally } = this.#database;
    const isOver = Math.abs(fact.notedMs - tally.commandHalfMs) >= COMMAND_HALF_MS;
    if (isOver || tally.commandHalfCount >= COMMANDS_A_HALF) {
      const half = { commandHalfLsn: lsn, commandHalfMs: fact.notedMs, commandHalfCount: 0 };
      Object.assign(tally, { commandsFromLsn: tally.commandHalfLsn, ...half });
    }
    tally.commandHalfCount += 1;
    tally.commandLsn = lsn;
    const value = new ByteWriter(64).raw(lsnBytes(lsn));
    writeAnswer(value, fact);
    this.#insert.run(commandName(tally.commandHalfLsn, { id: fact.commandId, part: fact.part }), value.finish());
    this.#forgetOld.run(halfName(tally.commandsFromLsn));
    return [];
  }

  /** The last record of an epoch announces one that never came: what its command was to do was not done. */
  epochEnded(): void {
    const { appliedLsn, commandLsn } = this.#database.tally;
    if (commandLsn === appliedLsn && appliedLsn > 0) this.#forgetAt.run(lsnBytes(appliedLsn));
  }
}

function lsnBytes(lsn: number): Buffer {
  return new ByteWriter(LSN_BYTES).u64(lsn).finish();
}
