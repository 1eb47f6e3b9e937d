/** The record of a client's command, as a row (command-memory.ts). Part of apply.ts, the only writer. */
import { encode } from '../../base/binary.ts';
import type { Tally } from '../database/database.ts';
import type { FactOf } from '../facts.ts';
import { COMMAND_HALF_MS, COMMANDS_A_HALF } from '../limits.ts';
import { commandAnswer } from './command-facts.ts';
import type { CommandRows } from './command-rows.ts';

export function noteCommand(rows: CommandRows, tally: Tally, fact: FactOf<'CommandNoted'>, lsn: number): void {
  const isOver = Math.abs(fact.notedMs - tally.commandHalfMs) >= COMMAND_HALF_MS;
  if (isOver || tally.commandHalfCount >= COMMANDS_A_HALF) {
    const half = { commandHalfLsn: lsn, commandHalfMs: fact.notedMs, commandHalfCount: 0 };
    Object.assign(tally, { commandsFromLsn: tally.commandHalfLsn, ...half });
  }
  tally.commandHalfCount += 1;
  tally.commandLsn = lsn;
  const answer = encode(commandAnswer, fact);
  rows.add({ halfLsn: tally.commandHalfLsn, id: fact.commandId, part: fact.part, lsn, answer });
  rows.forgetSomeBefore(tally.commandsFromLsn);
}

/** The last record of an epoch announces one that never came: what its command was to do was not done. */
export function forgetUndoneCommand(rows: CommandRows, { appliedLsn, commandLsn }: Tally): void {
  if (commandLsn === appliedLsn && appliedLsn > 0) rows.forgetAt(appliedLsn);
}
