/**
 * What administrators ask of the active copy about its mailboxes: what they are, what is set for them, and what was
 * deleted in them. Part of the mail service; the same rule holds: no answer before it is committed.
 */
import { Problem } from '../base/problem.ts';
import type { RpcHandler } from '../base/rpc.ts';
import type { Mailbox, MailStore } from '../store/mail-store.ts';
import { ALL_MAILBOXES, type DeletedItem, type MailboxLimits } from '../store/mailbox-keeping.ts';
import { answeringFrom } from './committed-answers.ts';
import {
  copyMethods,
  decodeBody,
  deletedItemsQuestionSchema,
  limitsQuestionSchema,
  restoreItemsQuestionSchema,
  setLimitsQuestionSchema,
} from './copy-protocol.ts';
import { directoryLimits } from './limits.ts';

export type AdministeredStore = Pick<
  MailStore,
  'settled' | 'mailboxes' | 'mailboxById' | 'mailboxByAddress' | 'people' | 'deletedItems' | 'settings' | 'structure'
>;

/** `activeStore` throws Problem('NotActive') while the copy serves nobody. */
export function administrationHandlers(activeStore: () => AdministeredStore): Readonly<Record<string, RpcHandler>> {
  const answer = answeringFrom(activeStore);
  return {
    [copyMethods.listMailboxes]: answer((store) => {
      const addresses = store.people.addresses();
      const groupIds = store.people.groupIds();
      const mailboxes = store.mailboxes().filter(({ id }) => !groupIds.has(id));
      return mailboxes.map((mailbox) => mailboxFacts(store, mailbox, addresses.get(mailbox.id) ?? []));
    }),
    [copyMethods.limits]: answer((store, body) => {
      const { address } = decodeBody(limitsQuestionSchema, body);
      return store.settings.limits(idOf(store, address));
    }),
    [copyMethods.setLimits]: answer(async (store, body) => {
      const { address, limits } = decodeBody(setLimitsQuestionSchema, body);
      await store.settings.setLimits(idOf(store, address), given(limits));
      return {};
    }),
    [copyMethods.deletedItems]: answer((store, body) => {
      const { address, limit } = decodeBody(deletedItemsQuestionSchema, body);
      return store.deletedItems.list(idOf(store, address), limit).map((item) => itemFacts(store, item));
    }),
    [copyMethods.restoreItems]: answer(async (store, body) => {
      const { address, items, folderName } = decodeBody(restoreItemsQuestionSchema, body);
      const id = idOf(store, address);
      const wanted = items ?? store.deletedItems.list(id, directoryLimits.maxItemsPerQuestion);
      return { restored: await store.deletedItems.restore(id, wanted, folderName) };
    }),
  };
}

export function mailboxAnswer(mailbox: Mailbox): object {
  const { id, guid, address, displayName, credential, createdMs } = mailbox;
  return { id, guid, address, displayName, hasCredential: credential !== null, createdMs };
}

function mailboxFacts(store: AdministeredStore, mailbox: Mailbox, otherAddresses: readonly string[]): object {
  const quota = store.settings.quota(mailbox.id);
  return { ...mailboxAnswer(mailbox), quota, otherAddresses, forwarding: forwardingOf(store, mailbox.id) };
}

function forwardingOf(store: AdministeredStore, mailboxId: number): object | null {
  const { takerIds = [], elsewhere = [], keepsCopy } = store.people.takers(mailboxId) ?? {};
  const to = [...takerIds.flatMap((id) => store.mailboxById(id)?.address ?? []), ...elsewhere][0];
  return to === undefined ? null : { to, keepsCopy };
}

/** Null is the storage group itself. */
function idOf(store: AdministeredStore, address: string | null): number {
  if (address === null) return ALL_MAILBOXES;
  const mailbox = store.mailboxByAddress(address);
  if (mailbox !== undefined) return mailbox.id;
  throw new Problem('MailboxNotFound', `Cannot find mailbox ${JSON.stringify(address)}: there is none here.`);
}

/** Without what was left out. */
function given(limits: { readonly [K in keyof MailboxLimits]?: number | null | undefined }): Partial<MailboxLimits> {
  return Object.fromEntries(Object.entries(limits).filter(([, limit]) => limit !== undefined));
}

function itemFacts(store: AdministeredStore, item: DeletedItem): object {
  return { ...item, subject: store.structure(item.bodyId).envelope.subject };
}
