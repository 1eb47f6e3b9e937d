/** Why queued messages are held (mailbox/outbox/held-mail.ts), for Get-Message. */
import type { ResponseOf } from '../../base/wire/method.ts';
import { directoryLimits } from '../../copy-api/limits.ts';
import type { outgoingMethods } from '../../copy-api/outgoing-methods.ts';
import { type HoldReason, senderMethods } from '../../copy-api/sender-methods.ts';
import type { AdminContext } from '../context.ts';
import { askEach } from '../each-storage-group.ts';
import { storageGroupsOf } from '../objects.ts';

type Message = ResponseOf<typeof outgoingMethods.messages>[number];

export const holdTexts: Readonly<Record<HoldReason, string>> = {
  locked: 'The account that sent it is locked.',
  removed: 'The account that sent it was locked and then removed.',
  purged: 'The account that sent it was deleted permanently.',
  unavailable: 'The storage group of the account that sent it does not respond.',
};

/** Adds the holds that the storage group with the message cannot know, because the account is in another one. */
export async function withHolds(context: AdminContext, messages: readonly Message[]): Promise<readonly Message[]> {
  const all = [...new Set(messages.flatMap(({ accountsElsewhere = [] }) => accountsElsewhere))];
  const holds = new Map<string, HoldReason>();
  for (let from = 0; from < all.length; from += directoryLimits.maxAccountsAtOnce) {
    const guids = all.slice(from, from + directoryLimits.maxAccountsAtOnce);
    const { answers, silent } = await askEach(storageGroupsOf(await context.register()), ({ name }) =>
      context.askActiveCopy(name, senderMethods.states, { guids }),
    );
    for (const [index, guid] of guids.entries()) {
      const [state = silent.length > 0 ? 'unavailable' : 'purged'] = answers.flatMap((states) => states[index] ?? []);
      if (state !== 'open') holds.set(guid, state);
    }
  }
  return messages.map((message) => {
    const [hold = message.hold] = (message.accountsElsewhere ?? []).flatMap((guid) => holds.get(guid) ?? []);
    return { ...message, hold };
  });
}
