/** The webmail's actions that list, create, change and delete calendars and address books. All can be repeated. */
import * as v from 'valibot';
import { isProblem } from '../../../../base/problem.ts';
import { text } from '../../../../base/wire/schemas.ts';
import { changePersonal, readPersonal } from '../../../../dav/front/personal-properties.ts';
import type { AccessLevel, ListedCollection } from '../../../../dav/protocol.ts';
import { action, type CollectionRef, collectionRef, davUser, targetOf } from './dav-user.ts';

export interface Collection extends CollectionRef {
  readonly displayName: string;
  /** `#rrggbb`, or null if none is set. */
  readonly colour: string | null;
  readonly access: AccessLevel;
  readonly isOwn: boolean;
  readonly isRoom: boolean;
  readonly privateEvents: NonNullable<ListedCollection['privateEvents']>;
  readonly ownerName: string;
  readonly ownerAddress: string;
  /** It changes whenever an object does. */
  readonly syncToken: string;
  /** It changes with the name and the colour that the owner sees. */
  readonly version: string;
}

const appearance = {
  displayName: v.optional(v.pipe(text(200), v.trim(), v.nonEmpty())),
  colour: v.optional(v.pipe(v.string(), v.regex(/^#[\da-f]{6}$/i))),
};

/** It has the values themselves, which the copy compares. */
const versionOf = ({ displayName, colour }: ListedCollection['properties']): string =>
  JSON.stringify({ displayName: displayName ?? null, colour: colour ?? null });
const stored = v.nullable(v.string());
const expectedSchema = v.pipe(v.string(), v.parseJson(), v.strictObject({ displayName: stored, colour: stored }));
const version = v.optional(
  v.pipe(
    v.string(),
    v.check((given) => v.safeParse(expectedSchema, given).success),
  ),
);

export const collectionActions = {
  /** The user's own come first. `isComplete` is false if a storage group that may hold shared ones is offline. */
  collections: action({}, async (visit) => {
    const user = davUser(visit);
    const [home, shared] = await Promise.all([
      visit.dav.call('home', { user, owner: user.guid }),
      visit.dav.shared(user),
    ]);
    const subjects = shared.collections.map(({ owner, kind, name }) => ({ owner: owner.guid, kind, name }));
    const personal = await readPersonal(visit.dav, user, subjects);
    const all = [...home.collections, ...shared.collections.map((each, at) => ({ ...each, personal: personal[at] }))];
    const collections = all.flatMap((each) => shown(each, user.guid, 'VEVENT'));
    const calendars = all.filter(({ kind, access }) => kind === 'calendar' && access !== 'freeBusy');
    const taskLists = calendars.flatMap((each) => (each.owner.type === 'room' ? [] : shown(each, user.guid, 'VTODO')));
    return { collections, taskLists, isComplete: shared.isComplete };
  }),
  /** The page chooses a random name, so a collection that exists is the result of an earlier attempt. */
  'create-collection': action({ collection: collectionRef, ...appearance }, async (visit, { collection, ...given }) => {
    const request = { ...targetOf(visit, collection), properties: given as Record<string, string> };
    await visit.dav.call('createCollection', request).catch(async (error: unknown) => {
      if (!isProblem(error, 'CollectionExists')) throw error;
      await visit.dav.call('changeCollection', request);
    });
  }),
  'change-collection': action({ collection: collectionRef, version, ...appearance }, async (visit, request) => {
    const { collection, version: seen, ...given } = request;
    const expected = seen === undefined ? undefined : v.parse(expectedSchema, seen);
    const target = targetOf(visit, collection);
    await visit.dav.call('changeCollection', { ...target, properties: given as Record<string, string>, expected });
    // Clear the personal colour that the manager may have chosen in a client, because it would hide this one.
    if (target.owner !== target.user.guid && given.colour !== undefined)
      await changePersonal(visit.dav, target.user, collection, { colour: null, colourText: null });
  }),
  'delete-collection': action({ collection: collectionRef }, async (visit, { collection }) => {
    await visit.dav.call('deleteCollection', targetOf(visit, collection)).catch((error: unknown) => {
      if (!isProblem(error, 'CollectionNotFound')) throw error;
    });
    visit.log('a collection was deleted', { ...collection });
  }),
};

/** It omits a calendar that cannot hold `component`. */
function shown(
  listed: ListedCollection & { readonly personal?: Readonly<Record<string, string>> | undefined },
  userGuid: string,
  component: string,
): Collection[] {
  const { kind, name, owner, properties, personal, access, syncToken, privateEvents = 'none' } = listed;
  const { displayName = name, colour = '', components = component } = { ...properties, ...personal };
  if (kind === 'scheduling' || (kind === 'calendar' && !components.includes(component))) return [];
  const owned = {
    owner: owner.guid,
    isOwn: owner.guid === userGuid,
    isRoom: owner.type === 'room',
    privateEvents: owner.guid === userGuid ? ('see' as const) : privateEvents,
    ownerAddress: owner.address,
    version: versionOf(properties),
  };
  // Apple's clients append an alpha value.
  const rgb = /^#[\da-f]{6}/i.exec(colour)?.[0].toLowerCase() ?? null;
  return [
    { ...owned, ownerName: owner.name || owner.address, kind, name, displayName, colour: rgb, access, syncToken },
  ];
}
