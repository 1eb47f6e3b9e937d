/**
 * Remembers the commands that changed something, so that none is executed twice. When a copy dies, the outcome of the
 * command in progress is unknown. The front end replays it to the next copy, which looks it up here and either returns
 * the recorded response or executes it. Idempotent commands (absolute flags, SUBSCRIBE, EXPUNGE) need no entry.
 *
 * Ids expire one half at a time, by count and by the times in the records, so all copies forget the same ones. The
 * caller states since which LSN the command may have run, so an expired command is never taken for a new one.
 */
import { decodeStart } from '../../base/binary.ts';
import { ByteWriter } from '../../base/bytes.ts';
import { Problem } from '../../base/problem.ts';
import type { UidPairs } from '../database/fact-fields.ts';
import { runsOf } from '../database/uid-ranges.ts';
import type { FactOf } from '../facts.ts';
import type { IdempotencyKey } from '../mail-types.ts';
import type { PlanContext } from '../plan-context.ts';
import { COMMAND_ID_BYTES, type CommandResponse, commandResponse } from './command-facts.ts';

/** `connectionId` has 16 bytes. `position` is the offset of the command's end in the client's input. */
export function commandId(connectionId: Buffer, position: number): Buffer {
  return new ByteWriter(COMMAND_ID_BYTES).raw(connectionId).u64(position).finish();
}

/** Undefined if the command has not been executed. Problem('CommandForgotten') */
export function knownResponse(
  { queries, tally }: PlanContext,
  once: IdempotencyKey | undefined,
): CommandResponse | undefined {
  if (once === undefined) return undefined;
  const { id, part = 0, saidSinceLsn } = once;
  for (const halfLsn of [tally.commandHalfLsn, tally.commandsFromLsn]) {
    const response = queries.commands.responseTo({ halfLsn, id, part });
    if (response !== undefined) return decodeStart(commandResponse, response);
  }
  if (saidSinceLsn !== undefined && saidSinceLsn < tally.commandsFromLsn) throw forgotten();
  return undefined;
}

/** Goes directly before the fact that it describes. Empty without a key. */
export function planCommandRecord(
  { wallMs }: PlanContext,
  once: IdempotencyKey | undefined,
  { uidValidity, pairs }: CommandResponse = { uidValidity: 0, pairs: [] },
): readonly FactOf<'CommandNoted'>[] {
  if (once === undefined) return [];
  const { id: commandId, part = 0 } = once;
  return [{ type: 'CommandNoted', commandId, part, notedMs: Math.floor(wallMs), uidValidity, pairs }];
}

/** For a command whose response carries no result. Problem('CommandDone') if it has been executed. */
export function refuseDone(state: PlanContext, once: IdempotencyKey | undefined): void {
  if (knownResponse(state, once) === undefined) return;
  throw new Problem('CommandDone', 'Cannot run the command: it has already been executed.');
}

/** Throws Problem('CommandForgotten') for a replayed command, which may have run without a record here. */
export function refuseReplayed(once: IdempotencyKey | undefined): void {
  if (once?.saidSinceLsn !== undefined) throw forgotten();
}

/** A response that lists UIDs which did not change. */
export function sameUids(runs: readonly (readonly number[])[]): CommandResponse {
  const ranges = runsOf(runs.flat());
  return {
    uidValidity: 0,
    pairs: ranges.map(({ first, last }) => ({ source: first, target: first, count: last - first + 1 })),
  };
}

export function uidsOf(pairs: readonly UidPairs[], end: 'source' | 'target'): number[] {
  return pairs.flatMap((pair) => Array.from({ length: pair.count }, (_, index) => pair[end] + index));
}

/** The error for a command that may or may not have been executed. */
export function forgotten(): Problem {
  return new Problem(
    'CommandForgotten',
    'Cannot determine whether the command was executed: no record of it exists. Check the mailbox.',
  );
}
