/** Adds a session's messages to a folder, once for each command. */
import type { ChangePort } from './change-port.ts';
import type { CommandAnswer } from './command-facts.ts';
import { knownAnswer, noteOf, type Once, refuseSaidBefore, uidsOf } from './command-memory.ts';
import type { Plan } from './large-messages.ts';
import type { AppendResult, NewMessage } from './mail-store.ts';
import { folderOrProblem, type Present } from './plan-folders.ts';
import { planAppend } from './plan-messages.ts';

interface Asked {
  readonly folderId: number;
  readonly messages: readonly NewMessage[];
  readonly once: Once | undefined;
}

export async function appendMessages(port: Pick<ChangePort, 'bringIn'>, asked: Asked): Promise<AppendResult> {
  const { uidValidity, pairs } = await port.bringIn(asked.messages, (present) => {
    const known = knownAnswer(present, asked.once);
    if (known !== undefined) return { facts: [], result: known };
    // The copy before may have it in its log, and brings back from there what clients had added.
    refuseSaidBefore(asked.once);
    return plan(present, asked);
  });
  return { uidValidity, uids: uidsOf(pairs, 'target') };
}

function plan(present: Present, { folderId, messages, once }: Asked): Plan<CommandAnswer> {
  const folder = folderOrProblem(present, folderId);
  const fact = planAppend(present, folder, messages);
  const [first] = fact.messages;
  const pairs = first === undefined ? [] : [{ source: 1, target: first.uid, count: messages.length }];
  const result = { uidValidity: folder.uidValidity, pairs };
  return { facts: first === undefined ? [] : [...noteOf(present, once, result), fact], result };
}
