/**
 * How administrators name, remove and bring back mailboxes: their questions to the active copy. Part of the mail
 * service; the same rule holds: no answer before it is committed.
 */
import * as v from 'valibot';
import { Problem } from '../base/problem.ts';
import type { RpcHandler } from '../base/rpc.ts';
import type { MailStore } from '../store/mail-store.ts';
import type { NameChange, RemovedMailbox } from '../store/people.ts';
import { answeringFrom } from './committed-answers.ts';
import { copyMethods, decodeBody } from './copy-protocol.ts';
import { directoryLimits } from './limits.ts';

const address = v.pipe(v.string(), v.maxLength(1_024));
const addresses = v.optional(v.pipe(v.array(address), v.maxLength(directoryLimits.maxAddressesOfMailbox)));

const mailboxQuestionSchema = v.strictObject({ address });

const renameQuestionSchema = v.strictObject({
  address,
  change: v.strictObject({
    displayName: v.optional(v.pipe(v.string(), v.maxLength(directoryLimits.maxDisplayNameCharacters))),
    address: v.optional(address),
    others: addresses,
    added: addresses,
    removed: addresses,
  }),
});

/** `to` null: to nobody. */
const forwardQuestionSchema = v.strictObject({
  address,
  to: v.optional(v.nullable(address)),
  keepsCopy: v.optional(v.boolean()),
  elsewhere: v.optional(v.pipe(v.array(address), v.maxLength(1))),
});

/** `address` null: as it was called. */
const connectQuestionSchema = v.strictObject({ guid: v.string(), address: v.nullable(address) });

export type NamedStore = Pick<MailStore, 'settled' | 'mailboxByAddress' | 'people'>;

/** `activeStore` throws Problem('NotActive') while the copy serves nobody. */
export function peopleHandlers(activeStore: () => NamedStore): Readonly<Record<string, RpcHandler>> {
  const answer = answeringFrom(activeStore);
  return {
    [copyMethods.renameMailbox]: answer(async (store, body) => {
      const question = decodeBody(renameQuestionSchema, body);
      await store.people.rename(idOf(store, question.address), given(question.change));
      return {};
    }),
    [copyMethods.forwardMailbox]: answer(async (store, body) => {
      const { address: wanted, to, keepsCopy, elsewhere = [] } = decodeBody(forwardQuestionSchema, body);
      const change = { ...(to !== undefined && { to }), ...(keepsCopy !== undefined && { keepsCopy }), elsewhere };
      await store.people.forward(idOf(store, wanted), change);
      return {};
    }),
    [copyMethods.removeMailbox]: answer(async (store, body) => {
      await store.people.remove(idOf(store, decodeBody(mailboxQuestionSchema, body).address));
      return {};
    }),
    [copyMethods.removedMailboxes]: answer((store) => store.people.removed().map(removedFacts)),
    [copyMethods.connectMailbox]: answer(async (store, body) => {
      const { guid, address: wanted } = decodeBody(connectQuestionSchema, body);
      const removed = store.people.removed().find((mailbox) => mailbox.guid === guid);
      if (removed === undefined) throw notFound(guid);
      return { address: (await store.people.bringBack(removed.id, wanted)).address };
    }),
  };
}

function removedFacts({ guid, address: last, displayName, createdMs, removedMs }: RemovedMailbox): object {
  return { guid, address: last, displayName, createdMs, removedMs };
}

function idOf(store: NamedStore, wanted: string): number {
  const mailbox = store.mailboxByAddress(wanted);
  if (mailbox === undefined) throw notFound(wanted);
  return mailbox.id;
}

function notFound(wanted: string): Problem {
  return new Problem('MailboxNotFound', `Cannot find mailbox ${JSON.stringify(wanted)}: there is none here.`);
}

/** Without what was left out. */
function given(change: { readonly [K in keyof NameChange]?: NameChange[K] | undefined }): NameChange {
  return Object.fromEntries(Object.entries(change).filter(([, value]) => value !== undefined));
}
