/**
 * Appends a session's messages to a folder, once for each command (append-facts.ts). A replaced message is removed by
 * the last record. A log that ends within the change has both messages, and the replayed command does the rest.
 */
import { isProblem, Problem } from '../../base/problem.ts';
import type { ChangePort, Plan } from '../change-port.ts';
import type { Fact } from '../facts.ts';
import { folderOrProblem } from '../folders/plan-folders.ts';
import type { CommandResponse } from '../idempotency/command-facts.ts';
import { knownResponse, planCommandRecord, refuseReplayed, uidsOf } from '../idempotency/command-history.ts';
import { rememberedFromMs } from '../idempotency/delivery-history.ts';
import type { AppendResult, Folder, IdempotencyKey, MessagePlace, NewMessage } from '../mail-types.ts';
import type { PlanContext } from '../plan-context.ts';
import { returnIdOfCommand } from './append-facts.ts';
import { planAppend, planRemoval } from './plan-messages.ts';
import type { Growth } from './quota.ts';
import { planSaved } from './save-dates.ts';
import { planSupersededCopies } from './sent-copies.ts';

interface AppendRequest {
  readonly folderId: number;
  readonly messages: readonly NewMessage[];
  readonly once: IdempotencyKey | undefined;
  readonly replaced: MessagePlace | undefined;
}

type Port = Pick<ChangePort, 'bringIn' | 'committed' | 'state'>;

export async function appendMessages(port: Port, request: AppendRequest): Promise<AppendResult> {
  try {
    return await append(port, request);
  } catch (error) {
    // Any refusal would promise that the messages never appear, but the previous copy may have appended them.
    if (isProblem(error) && error.code !== 'NotActive') refuseReplayed(request.once);
    throw error;
  }
}

async function append(port: Port, request: AppendRequest): Promise<AppendResult> {
  // A later epoch may have received the command first, and keeps no id for it. So the lease is checked beforehand too:
  // what a superseded copy logs is returned from its quarantine.
  if (request.once?.saidSinceLsn !== undefined) await port.committed(port.state().queries.tally.appliedLsn);
  const { uidValidity, pairs } = await port.bringIn(request.messages, (state) => {
    const { once } = request;
    const known = knownResponse(state, once);
    if (known !== undefined) return { facts: planReplaced(state, request), result: known };
    return once?.mayBeRetry || once?.saidSinceLsn !== undefined
      ? planAgain(state, request, once)
      : plan(state, request, 0);
  });
  return { uidValidity, uids: uidsOf(pairs, 'target') };
}

/** Plans a replayed command. The previous copy may have logged it, and will then return the messages later. */
function planAgain(state: PlanContext, request: AppendRequest, once: IdempotencyKey): Plan<CommandResponse> {
  const back = request.messages.filter((_, index) => state.queries.delivery(returnIdOfCommand(once, index)));
  if (back.length === request.messages.length)
    return { facts: planReplaced(state, request), result: { uidValidity: 0, pairs: [] } };
  if (back.length > 0) refuseReplayed(once);
  return plan(state, request, rememberedFromMs(state));
}

function plan(state: PlanContext, request: AppendRequest, repeatedMs: number): Plan<CommandResponse> {
  const { folderId, messages, once } = request;
  const folder = folderOrProblem(state, folderId);
  const fact = planAppend(state, folder, messages, freedIn(state, folder, request));
  const [first] = fact.messages;
  const { uidValidity } = folder;
  if (first === undefined) return { facts: [], result: { uidValidity, pairs: [] } };
  const result = { uidValidity, pairs: [{ source: 1, target: first.uid, count: messages.length }] };
  const named =
    once !== undefined && fact.type === 'MessagesAppended' ? { ...fact, command: { id: once.id, repeatedMs } } : fact;
  const saved = planSaved(
    state,
    folder,
    messages.length,
    messages.map(({ internalDateMs }) => internalDateMs),
  );
  const superseded =
    request.replaced?.folder.id === folderId
      ? []
      : planSupersededCopies(state, folder, () => messages.map(({ structure }) => structure.envelope));
  return {
    facts: [...planCommandRecord(state, once, result), named, ...saved, ...superseded, ...planReplaced(state, request)],
    result,
  };
}

/** Only the difference counts against a limit (RFC 8508 3.4). Problem('MessageNotFound') */
function freedIn({ queries }: PlanContext, target: Folder, { replaced }: AppendRequest): Growth | undefined {
  if (replaced === undefined) return undefined;
  const row = queries.message(replaced.folder.id, replaced.uid);
  if (row === undefined)
    throw new Problem('MessageNotFound', 'Cannot replace the message: it no longer exists. Append the new one.');
  return replaced.folder.mailboxId === target.mailboxId ? { sizeBytes: row.sizeBytes, messages: 1 } : undefined;
}

function planReplaced(state: PlanContext, { replaced }: AppendRequest): Fact[] {
  if (replaced === undefined) return [];
  const { folder, uid } = replaced;
  if (state.queries.message(folder.id, uid) === undefined) return [];
  return [planRemoval(state, folderOrProblem(state, folder.id), [{ first: uid, last: uid }])];
}
