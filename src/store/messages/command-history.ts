/**
 * What the database remembers of commands that changed something, so that none is done twice. When a copy dies, nobody
 * knows whether the command under way was done. Its front end says it to the next copy again, and that one asks here:
 * was it done, the client gets the answer of then; was it not, it is done now.
 *
 * Only what would do something else the second time needs it. Absolute flags, a subscription, an EXPUNGE leave the same
 * when they are done again, and are.
 *
 * Ids are forgotten half by half, by count and by the times in the records; no clock is looked at, so all copies forget
 * the same. Whoever asks says since when the command may have been done. So what was forgotten is never taken for what
 * was not done.
 */
import { decodeStart } from '../../base/binary.ts';
import { ByteWriter } from '../../base/bytes.ts';
import { neededLevel } from '../../base/format-levels.ts';
import { Problem } from '../../base/problem.ts';
import type { UidPairs } from '../database/fact-fields.ts';
import { runsOf } from '../database/uid-ranges.ts';
import type { FactOf } from '../facts.ts';
import { COMMAND_ID_BYTES, type CommandResponse, commandResponse } from './command-facts.ts';
import type { PlanContext } from './plan-folders.ts';

/** A command that may be said to two copies. */
export interface IdempotencyKey {
  /** COMMAND_ID_BYTES, the same whichever copy hears it. */
  readonly id: Buffer;
  /** Another copy may have done it, behind this LSN. Absent: it is said for the first time. */
  readonly saidSinceLsn?: number;
  /** Of a command that is several changes. */
  readonly part?: number;
}

/** `connectionId`: 16 bytes. `position`: of the command's end, in bytes that the client has said. */
export function commandId(connectionId: Buffer, position: number): Buffer {
  return new ByteWriter(COMMAND_ID_BYTES).raw(connectionId).u64(position).finish();
}

/** Undefined: it is to be done. Problem('CommandForgotten') */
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

/**
 * To be recorded right before what decides. Nothing for a command that is said once, or that not every copy can know.
 */
export function planCommandRecord(
  { formatLevel, wallMs }: PlanContext,
  once: IdempotencyKey | undefined,
  { uidValidity, pairs }: CommandResponse = { uidValidity: 0, pairs: [] },
): readonly FactOf<'CommandNoted'>[] {
  if (once === undefined || formatLevel < neededLevel.commandIds) return [];
  const { id: commandId, part = 0 } = once;
  return [{ type: 'CommandNoted', commandId, part, notedMs: Math.floor(wallMs), uidValidity, pairs }];
}

/** For a change that its command's answer does not tell. Problem('CommandDone') */
export function refuseDone(state: PlanContext, once: IdempotencyKey | undefined): void {
  if (knownResponse(state, once) === undefined) return;
  throw new Problem('CommandDone', 'Cannot run the command: it has already been executed.');
}

/** Problem('CommandForgotten') for a command that may have been done and is not noted. */
export function refuseReplayed(once: IdempotencyKey | undefined): void {
  if (once?.saidSinceLsn !== undefined) throw forgotten();
}

/** An answer that names messages where they are. */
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

function forgotten(): Problem {
  return new Problem(
    'CommandForgotten',
    'Cannot determine whether the command was executed: its record has expired. Check the mailbox.',
  );
}
