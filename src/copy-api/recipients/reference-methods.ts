/** Requests about the references between storage groups (mail/transit/recipient-reference.ts). */
import * as v from 'valibot';
import { defineMethod, type ResponseOf } from '../../base/wire/method.ts';
import { count, list, mailAddress as reference } from '../../base/wire/schemas.ts';
import { byCommands, mailboxGuid } from '../copy-protocol.ts';
import { directoryLimits as limits } from '../limits.ts';

export const referenceMethods = {
  /** In the order of the request; null for a GUID that this storage group does not know. */
  find: defineMethod('find-guids', {
    ...byCommands,
    request: v.strictObject({ guids: list(mailboxGuid, limits.guidsAtOnce) }),
    response: v.array(
      v.nullable(
        v.object({
          state: v.picklist(['live', 'removed', 'moving']),
          address: v.string(),
          displayName: v.string(),
          isGroup: v.boolean(),
          /** Absent if there are none. */
          aliases: v.optional(v.array(v.string())),
        }),
      ),
    ),
  }),
  /** References to the members or the forwarding target of each recipient. For a removed one, `address` is null. */
  targets: defineMethod('reference-targets', {
    ...byCommands,
    request: list(reference, limits.guidsAtOnce),
    response: v.array(v.nullable(v.object({ address: v.nullable(v.string()), targets: v.array(v.string()) }))),
  }),
  /** The groups that have one of these GUIDs or external addresses as a direct member. */
  parents: defineMethod('parent-groups', {
    ...byCommands,
    timeoutMs: 2_000,
    request: list(reference, limits.guidsAtOnce),
    response: v.array(v.object({ member: v.string(), id: count, guid: v.string(), address: v.string() })),
  }),
  /** The users and groups that have full access to the mailbox. */
  grantees: defineMethod('grantees', { ...byCommands, request: mailboxGuid, response: v.array(v.string()) }),
  /** The mailboxes and groups that have recipients elsewhere. `after`: 0, or the `next` of the previous page. */
  page: defineMethod('references-page', {
    ...byCommands,
    request: v.strictObject({ after: count }),
    response: v.object({
      owners: v.array(
        v.object({ guid: v.string(), address: v.string(), isGroup: v.boolean(), elsewhere: v.array(v.string()) }),
      ),
      next: v.nullable(count),
    }),
  }),
  /** Each reference replaces the one with its address that still awaits the migration. */
  migrate: defineMethod('migrate-references', {
    ...byCommands,
    request: list(
      v.strictObject({ guid: mailboxGuid, references: list(reference, limits.maxMembersPerRequest) }),
      limits.referencesAPage,
    ),
  }),
};

/** A copy's request to the hub that delivers a message for a restricted group. Only the hub reaches all others. */
export const senderGroupsMethod = defineMethod('sender-groups', {
  ...byCommands,
  callers: ['mailbox'],
  timeoutMs: 6_000,
  request: list(reference, limits.guidsAtOnce),
  response: v.object({ guids: v.array(v.string()), isComplete: v.boolean() }),
});

type Parents = ResponseOf<typeof referenceMethods.parents>;
export type Membership = Parents[number] & { readonly storageGroup: string };

export interface Memberships {
  /** By group: the direct memberships that lead to it, the outermost last. */
  readonly paths: ReadonlyMap<string, readonly Membership[]>;
  /** False if a storage group has not responded, or the search has stopped early. */
  readonly isComplete: boolean;
}

/** Sends `parents` level by level, until it finds one of `wanted`. A silent storage group is not asked again. */
export async function walkMemberships(
  sources: readonly { readonly storageGroup: string; ask(members: readonly string[]): Promise<Parents | undefined> }[],
  members: readonly string[],
  wanted: readonly string[] = [],
): Promise<Memberships> {
  const paths = new Map<string, readonly Membership[]>();
  const [responding, open] = [new Set(sources), [...members]];
  for (let round = 0; open.length > 0 && round < limits.maxMembershipRounds; round++) {
    if (wanted.some((guid) => paths.has(guid))) break;
    const some = open.splice(0, limits.guidsAtOnce);
    const requests = [...responding].map(async (source) => {
      const parents = await source.ask(some);
      if (parents === undefined) responding.delete(source);
      return parents?.map((parent) => ({ ...parent, storageGroup: source.storageGroup })) ?? [];
    });
    for (const found of (await Promise.all(requests)).flat()) {
      if (paths.has(found.guid)) continue;
      paths.set(found.guid, [...(paths.get(found.member) ?? []), found]);
      open.push(found.guid);
    }
  }
  return { paths, isComplete: open.length === 0 && responding.size === sources.length };
}
