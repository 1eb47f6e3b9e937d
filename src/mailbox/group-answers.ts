/** What the active copy answers to commands about groups (copy-api/people-methods.ts). */
import { Problem } from '../base/problem.ts';
import { peopleMethods } from '../copy-api/people-methods.ts';
import { canonicalAddress } from '../mail/address.ts';
import type { Mailbox } from '../store/mail-store.ts';
import { type CopyAnswer, type CopyStore, committed } from './committed.ts';
import { shownNames } from './people-answers.ts';

export const groupAnswers: readonly CopyAnswer[] = [
  committed(peopleMethods.groups, (store) => {
    const addresses = store.people.addresses();
    return [...store.people.groupIds()].flatMap((id) => {
      const group = store.mailboxById(id);
      if (group === undefined) return [];
      const members = membersOf(store, id).length + elsewhereOf(store, id).length;
      return { ...shownNames(group), otherAddresses: addresses.get(id) ?? [], members };
    });
  }),
  committed(peopleMethods.groupMembers, (store, question) => {
    const groupIds = store.people.groupIds();
    const group = groupNamed(store, question.address);
    const here = membersOf(store, group.id).map(({ id, guid, address, displayName }) => {
      return { guid, address, displayName, isGroup: groupIds.has(id) };
    });
    return [...here, ...elsewhereOf(store, group.id).map((address) => ({ address, isElsewhere: true as const }))];
  }),
  committed(peopleMethods.groupsWith, (store, { members }) => {
    const ids = new Set(members.map((address) => store.mailboxByAddress(address)?.id));
    const addresses = new Set(members.map(canonicalAddress));
    return [...store.people.groupIds()].flatMap((id) => {
      const { recipientIds = [], elsewhere = [] } = store.people.recipients(id) ?? {};
      const hasOne =
        recipientIds.some((each) => ids.has(each)) || elsewhere.some((each) => addresses.has(canonicalAddress(each)));
      return hasOne ? (store.mailboxById(id)?.guid ?? []) : [];
    });
  }),
  committed(peopleMethods.createGroup, async (store, { members, elsewhere, ...group }) => {
    await store.people.createGroup(group, members, elsewhere);
  }),
  committed(peopleMethods.changeMembers, async (store, { address, elsewhere = [], ...change }) => {
    await store.people.changeMembers(groupNamed(store, address).id, { ...change, elsewhere });
  }),
  committed(peopleMethods.removeGroup, async (store, { address }) => {
    await store.people.removeGroup(groupNamed(store, address).id);
  }),
];

/** Those that are there. */
function membersOf(store: CopyStore, groupId: number): readonly Mailbox[] {
  const ids = store.people.recipients(groupId)?.recipientIds ?? [];
  return ids.flatMap((id) => store.mailboxById(id) ?? []);
}

/** Addresses of other storage groups. */
function elsewhereOf(store: CopyStore, groupId: number): readonly string[] {
  return store.people.recipients(groupId)?.elsewhere ?? [];
}

function groupNamed(store: CopyStore, wanted: string): Mailbox {
  const group = store.mailboxByAddress(wanted);
  if (group !== undefined && store.people.groupIds().has(group.id)) return group;
  throw new Problem('GroupNotFound', `Cannot find group ${JSON.stringify(wanted)}: there is none here.`);
}
