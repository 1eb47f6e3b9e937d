/** The active copy's handlers for copy-api/sender-methods.ts. */
import { answering } from '../base/wire/method.ts';
import { type AccountState, senderMethods } from '../copy-api/sender-methods.ts';
import { type CopyAnswer, type CopyStore, committed, type Served } from './committed.ts';
import { openAccount } from './mail-answers.ts';

export const senderAnswers: readonly CopyAnswer[] = [
  committed(senderMethods.states, (store, { guids }) => guids.map((guid) => stateOf(store, guid))),
  answering(senderMethods.count, async ({ guid, limits, ...count }, { store }: Served) => {
    const account = store.people.sending.find(guid);
    const { submission, recipients } = count;
    const isClosed =
      account === undefined || account.place === 'moved' || (submission && openAccount(store, account.id) === null);
    const hasRecipients = recipients.length > 0 || Boolean(submission?.otherRecipients);
    const verdict = isClosed ? 'closed' : await store.people.sending.count(account.id, count, limits);
    // Every submission waits for this, so one to local recipients waits only for changes of its own account.
    await store.settled(hasRecipients ? undefined : account?.id);
    return { verdict } as const;
  }),
  committed(senderMethods.targets, ({ people }, { recipients }) => ({
    recipients: people.sending.targetsOf(recipients),
  })),
  committed(senderMethods.hold, (_, { guid }, { outgoing }) => outgoing().held.report(guid)),
];

function stateOf({ people }: CopyStore, guid: string): AccountState | null {
  const account = people.sending.find(guid);
  if (account === undefined || account.place === 'moved') return null;
  if (!account.isLocked) return 'open';
  return account.place === 'removed' ? 'removed' : 'locked';
}
