/**
 * What administrators ask of the active copy about groups. Part of the mail service; the same rule holds: no answer
 * before it is committed.
 */
import * as v from 'valibot';
import { Problem } from '../base/problem.ts';
import type { RpcHandler } from '../base/rpc.ts';
import type { Mailbox, MailStore } from '../store/mail-store.ts';
import { answeringFrom } from './committed-answers.ts';
import { copyMethods, decodeBody } from './copy-protocol.ts';
import { directoryLimits } from './limits.ts';

const address = v.pipe(v.string(), v.maxLength(1_024));
const members = v.pipe(v.array(address), v.maxLength(directoryLimits.maxMembersPerQuestion));
const groupQuestionSchema = v.strictObject({ address });
const createQuestionSchema = v.strictObject({
  address,
  displayName: v.pipe(v.string(), v.maxLength(directoryLimits.maxDisplayNameCharacters)),
  members,
  elsewhere: v.optional(members),
});
const changeQuestionSchema = v.strictObject({
  address,
  added: members,
  removed: members,
  elsewhere: v.optional(members),
});

export type GroupStore = Pick<MailStore, 'settled' | 'mailboxByAddress' | 'mailboxById' | 'people'>;

/** `activeStore` throws Problem('NotActive') while the copy serves nobody. */
export function groupHandlers(activeStore: () => GroupStore): Readonly<Record<string, RpcHandler>> {
  const answer = answeringFrom(activeStore);
  return {
    [copyMethods.groups]: answer((store) => {
      const addresses = store.people.addresses();
      return [...store.people.groupIds()].flatMap((id) => {
        const group = store.mailboxById(id);
        return group === undefined ? [] : groupFacts(store, group, addresses.get(id) ?? []);
      });
    }),
    [copyMethods.groupMembers]: answer((store, body) => {
      const groupIds = store.people.groupIds();
      const group = groupNamed(store, decodeBody(groupQuestionSchema, body).address);
      const here = membersOf(store, group.id).map(({ id, guid, address: own, displayName }) => {
        return { guid, address: own, displayName, isGroup: groupIds.has(id) };
      });
      return [...here, ...elsewhereOf(store, group.id).map((each) => ({ address: each, isElsewhere: true }))];
    }),
    [copyMethods.createGroup]: answer(async (store, body) => {
      const { members: wanted, elsewhere, ...group } = decodeBody(createQuestionSchema, body);
      return groupFacts(store, await store.people.createGroup(group, wanted, elsewhere), []);
    }),
    [copyMethods.changeMembers]: answer(async (store, body) => {
      const { address: wanted, elsewhere = [], ...change } = decodeBody(changeQuestionSchema, body);
      await store.people.changeMembers(groupNamed(store, wanted).id, { ...change, elsewhere });
      return {};
    }),
    [copyMethods.removeGroup]: answer(async (store, body) => {
      await store.people.removeGroup(groupNamed(store, decodeBody(groupQuestionSchema, body).address).id);
      return {};
    }),
  };
}

function groupFacts(store: GroupStore, group: Mailbox, otherAddresses: readonly string[]): object {
  const { id, guid, address: own, displayName, createdMs } = group;
  const count = membersOf(store, id).length + elsewhereOf(store, id).length;
  return { guid, address: own, displayName, createdMs, otherAddresses, members: count };
}

/** Those that are there. */
function membersOf(store: GroupStore, groupId: number): readonly Mailbox[] {
  const ids = store.people.takers(groupId)?.takerIds ?? [];
  return ids.flatMap((id) => store.mailboxById(id) ?? []);
}

/** Addresses of other storage groups. */
function elsewhereOf(store: GroupStore, groupId: number): readonly string[] {
  return store.people.takers(groupId)?.elsewhere ?? [];
}

function groupNamed(store: GroupStore, wanted: string): Mailbox {
  const group = store.mailboxByAddress(wanted);
  if (group !== undefined && store.people.groupIds().has(group.id)) return group;
  throw new Problem('GroupNotFound', `Cannot find group ${JSON.stringify(wanted)}: there is none here.`);
}
