/** What the active copy answers to hubs and front ends while they serve (copy-api/mail-methods.ts). */
import { sha256 } from '../base/checksum.ts';
import { temporaryProblem } from '../base/problem.ts';
import { answering } from '../base/wire/method.ts';
import { directoryLimits } from '../copy-api/limits.ts';
import { mailMethods } from '../copy-api/mail-methods.ts';
import { joinCredential, splitCredential } from '../directory/login-keys.ts';
import type { Mailbox } from '../store/mail-store.ts';
import { type CopyAnswer, type CopyStore, committed, type Served } from './committed.ts';

export const mailAnswers: readonly CopyAnswer[] = [
  committed(mailMethods.resolve, (store, { addresses }) => ({
    known: addresses.map((address) => mailboxCalled(store, address) !== undefined),
  })),
  committed(mailMethods.addresses, listAddresses),
  committed(mailMethods.confirmAddresses, ({ people }) => ({ isWhole: !people.expectsAny() })),
  // A login waits for the changes of its own mailbox only.
  answering(mailMethods.credential, async ({ address }, { store }: Served) => {
    const mailbox = mailboxCalled(store, address);
    await store.settled(mailbox?.id);
    if (mailbox === undefined) return { found: null };
    const others = store.people.addressesOf(mailbox.id);
    const lock = store.people.account(mailbox.id).lockedMs !== null && { isLocked: true };
    const found = { mailboxId: mailbox.id, address: mailbox.address, phc: mailbox.credential, ...lock };
    return { found: others.length === 0 ? found : { ...found, others } };
  }),
  committed(mailMethods.loginKeys, (store) => ({
    isComplete: store.mailboxes().every(({ credential }) => credential === null || credential.includes(' ')),
  })),
  committed(mailMethods.setLoginKeys, async (store, { address, phc, keys }) => {
    const mailbox = store.mailboxByAddress(address);
    // Another password since: these keys are of the one before.
    if (mailbox?.credential && splitCredential(mailbox.credential).phc === phc)
      await store.setCredential(mailbox.id, joinCredential({ phc, keys: keys ?? undefined }));
  }),
  committed(mailMethods.accounts, (store, { mailboxIds }) => ({
    version: store.people.accountsVersion(),
    accounts: mailboxIds.map((id) => openAccount(store, id)),
  })),
  committed(mailMethods.countSent, async (store, { address, recipients, limits }) => {
    const mailbox = store.mailboxByAddress(address);
    if (mailbox !== undefined) return { verdict: await store.people.countSent(mailbox.id, recipients, limits) };
    // The session is older than the mailbox's present addresses: nothing leaves uncounted.
    return { verdict: limits.recipientsPerHour || limits.recipientsPerDay ? 'later' : 'allowed' } as const;
  }),
  committed(mailMethods.holders, ({ people: { identities } }, { identity, addresses }) => ({
    isKept: identities.isKept(),
    own: (identity === null ? undefined : identities.addressOf(identity)) ?? null,
    holders: addresses.flatMap((each) => identities.holderOf(each) ?? []),
  })),
  committed(mailMethods.changeIdentity, async ({ people }, { change, address, identity }) => {
    await people.identities[change](address, identity);
  }),
  committed(mailMethods.unboundMailboxes, ({ people: { identities } }, { afterId }) => ({
    mailboxes: identities.isKept() ? identities.unbound(afterId, directoryLimits.peopleAtOnce) : null,
  })),
];

export function listAddresses(store: CopyStore, known: { readonly digest: string }) {
  const further = [...store.people.addresses().values()].flat();
  const addresses = [...store.mailboxes().map((mailbox) => mailbox.address), ...further];
  const digest = digestOf(addresses);
  return { digest, addresses: digest === known.digest ? null : addresses };
}

function openAccount(store: CopyStore, mailboxId: number): { phc: string | null; generation: number } | null {
  const mailbox = store.mailboxById(mailboxId);
  const { generation, lockedMs } = store.people.account(mailboxId);
  if (mailbox === undefined || lockedMs !== null) return null;
  // Without the keys for SCRAM, which a login adds to the same password.
  return { phc: mailbox.credential === null ? null : splitCredential(mailbox.credential).phc, generation };
}

/** Problem('Busy') for one that will be here in a moment: nobody must hear that it is not there. */
function mailboxCalled(store: CopyStore, address: string): Mailbox | undefined {
  const mailbox = store.mailboxByAddress(address);
  if (mailbox !== undefined || !store.people.isExpected(address)) return mailbox;
  throw temporaryProblem('Busy', `Cannot say who ${address} is: the mailbox is just being moved here.`);
}

/** Of the list in its order: the same list has the same digest on every copy, because it follows from the log. */
function digestOf(addresses: readonly string[]): string {
  return sha256(Buffer.from(addresses.join('\n'))).toString('base64url');
}
