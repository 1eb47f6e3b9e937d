/**
 * Adds a session's messages to a folder, once for each command, whichever way they come (append-facts.ts). A message
 * that they replace goes by the last record of the change. So a log that ends within it has both and never neither, and
 * the command, said again, does the rest.
 */
import { neededLevel } from '../../base/format-levels.ts';
import { isProblem, Problem } from '../../base/problem.ts';
import { madeWhole } from '../../mail/transit/large-delivery.ts';
import type { Plan } from '../bodies/large-messages.ts';
import type { ChangePort } from '../database/change-port.ts';
import type { Fact } from '../facts.ts';
import type { AppendResult, Folder, MessagePlace, NewMessage } from '../mail-store.ts';
import { returnIdOfCommand } from './append-facts.ts';
import type { CommandResponse } from './command-facts.ts';
import { type IdempotencyKey, knownAnswer, noteOf, refuseSaidBefore, uidsOf } from './command-memory.ts';
import { rememberedFromMs } from './delivery-memory.ts';
import { folderOrProblem, type PlanContext } from './plan-folders.ts';
import { planAppend, planRemoval } from './plan-messages.ts';
import type { Growth } from './room.ts';
import { planSaved } from './save-dates.ts';

interface Asked {
  readonly folderId: number;
  readonly messages: readonly NewMessage[];
  readonly once: IdempotencyKey | undefined;
  readonly replaced: MessagePlace | undefined;
}

type Port = Pick<ChangePort, 'bringIn' | 'committed' | 'present' | 'yieldTurn'>;

export async function appendMessages(port: Port, asked: Asked): Promise<AppendResult> {
  try {
    return await append(port, asked);
  } catch (error) {
    // A refusal would promise that the messages never appear, whether it is the mailbox's, the disk's or the mode's.
    if (isProblem(error) && error.code !== 'NotActive') refuseSaidBefore(asked.once);
    throw error;
  }
}

async function append(port: Port, given: Asked): Promise<AppendResult> {
  // A later epoch may have heard it first, and keeps no id for it. So the lease is checked before, too: what a
  // superseded copy logs comes back from its quarantine.
  if (given.once?.saidSinceLsn !== undefined) await port.committed(port.present().queries.tally.appliedLsn);
  const mustBeWhole = given.messages.some(({ coming }) => coming) && port.present().formatLevel < neededLevel.pieces;
  const asked = mustBeWhole ? { ...given, messages: await allMadeWhole(port, given.messages) } : given;
  const { uidValidity, pairs } = await port.bringIn(asked.messages, (present) => {
    const { once } = asked;
    const known = knownAnswer(present, once);
    if (known !== undefined) return { facts: planReplaced(present, asked), result: known };
    return once?.saidSinceLsn === undefined ? plan(present, asked, 0) : planAgain(present, asked, once);
  });
  return { uidValidity, uids: uidsOf(pairs, 'target') };
}

async function allMadeWhole(port: Port, messages: readonly NewMessage[]): Promise<NewMessage[]> {
  const whole: NewMessage[] = [];
  for (const message of messages) whole.push(await madeWhole(message, () => port.yieldTurn()));
  return whole;
}

/** The copy before may have it in its log, and brings it back from there sooner or later. */
function planAgain(present: PlanContext, asked: Asked, once: IdempotencyKey): Plan<CommandResponse> {
  const back = asked.messages.filter((_, index) => present.queries.delivery(returnIdOfCommand(once, index)));
  if (back.length === asked.messages.length)
    return { facts: planReplaced(present, asked), result: { uidValidity: 0, pairs: [] } };
  if (back.length > 0) refuseSaidBefore(once);
  return plan(present, asked, rememberedFromMs(present));
}

function plan(present: PlanContext, asked: Asked, repeatedMs: number): Plan<CommandResponse> {
  const { folderId, messages, once } = asked;
  const folder = folderOrProblem(present, folderId);
  const fact = planAppend(present, folder, messages, freedIn(present, folder, asked));
  const [first] = fact.messages;
  const { uidValidity } = folder;
  if (first === undefined) return { facts: [], result: { uidValidity, pairs: [] } };
  const result = { uidValidity, pairs: [{ source: 1, target: first.uid, count: messages.length }] };
  const namesCommand =
    once !== undefined && fact.type === 'MessagesAppended' && present.formatLevel >= neededLevel.commandIds;
  const named = namesCommand ? { ...fact, command: { id: once.id, repeatedMs } } : fact;
  const saved = planSaved(
    present,
    folder,
    messages.length,
    messages.map(({ internalDateMs }) => internalDateMs),
  );
  return { facts: [...noteOf(present, once, result), named, ...saved, ...planReplaced(present, asked)], result };
}

/** Only the difference counts against a limit (RFC 8508 3.4). Problem('MessageNotFound') */
function freedIn({ queries }: PlanContext, target: Folder, { replaced }: Asked): Growth | undefined {
  if (replaced === undefined) return undefined;
  const row = queries.message(replaced.folder.id, replaced.uid);
  if (row === undefined)
    throw new Problem('MessageNotFound', 'Cannot replace the message: it is gone. Append the new one.');
  return replaced.folder.mailboxId === target.mailboxId ? { sizeBytes: row.sizeBytes, messages: 1 } : undefined;
}

function planReplaced(present: PlanContext, { replaced }: Asked): Fact[] {
  if (replaced === undefined) return [];
  const { folder, uid } = replaced;
  if (present.queries.message(folder.id, uid) === undefined) return [];
  return [planRemoval(present, folderOrProblem(present, folder.id), [{ first: uid, last: uid }])];
}
