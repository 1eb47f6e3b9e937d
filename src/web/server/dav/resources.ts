/** Finds the resource at a path, and the members of a collection. The active copy decides what the user may see. */
import { isProblem, temporaryProblem } from '../../../base/problem.ts';
import type { ResponseOf } from '../../../base/wire/method.ts';
import { readPersonal, type Subject } from '../../../dav/front/personal-properties.ts';
import type { DavMethods, ListedCollection, ListedObject, Principal, Target } from '../../../dav/protocol.ts';
import { type CollectionKind, DEFAULT_ADDRESS_BOOK } from '../../../mail/collection-names.ts';
import { type Exchange, headerOf } from './exchange.ts';
import { davHttpLimits as limits } from './limits.ts';
import type { Objects, Query } from './object-source.ts';
import { notFound, notPermitted } from './refusals.ts';
import { AREAS, type Area, encoded, memberAt, memberName, type Path, withSlash } from './urls.ts';

type Home = ResponseOf<DavMethods['home']>;

export interface Collection extends Omit<ListedCollection, 'owner'>, Pick<Home, 'quota'> {
  readonly type: 'collection';
  readonly href: string;
  /** Undefined for the global address list. */
  readonly owner: Principal | undefined;
  readonly objects: Objects;
}

export interface Resources {
  /** /dav/, or one of the areas below it. */
  folder: { readonly type: 'folder'; readonly href: string; readonly area: Area | undefined };
  principal: { readonly type: 'principal'; readonly href: string; readonly principal: Principal };
  home: {
    readonly type: 'home';
    readonly href: string;
    readonly area: Area;
    readonly properties?: Collection['properties'];
  } & Home;
  outbox: { readonly type: 'outbox'; readonly href: string };
  collection: Collection;
  object: {
    readonly type: 'object';
    readonly href: string;
    readonly object: ListedObject;
    readonly parent: Collection;
  };
}
export type Resource = Resources[keyof Resources];

/** Replaces an address by its GUID. Problem('NotFound') */
export async function withGuid({ dav, user }: Pick<Exchange, 'dav' | 'user'>, path: Path): Promise<Path> {
  if (path.owner === undefined || /^[0-9a-f]{32}$/.test(path.owner)) return path;
  const principal = /^[^@]{1,256}@[^@]{1,255}$/.test(path.owner) && (await dav.findPrincipal(user, path.owner));
  if (principal) return { ...path, owner: principal.guid };
  throw notFound();
}

/** The stored collection at or above the path. Problem('NotFound' | 'NotPermitted') */
export function targetAt({ user }: Exchange, path: Path): Target {
  const member = memberAt(path, user.guid);
  if (typeof member === 'string') throw notPermitted(`change the ${member}`, 'it is read-only');
  return { user, ...member };
}

export async function resourceAt(exchange: Exchange, path: Path, query: Query = {}): Promise<Resource> {
  const { area, owner, name } = path;
  if (name !== undefined) {
    const parent = await resourceAt(exchange, { ...path, href: parentHref(path), name: undefined });
    if (parent.type !== 'collection') throw notFound();
    return { type: 'object', href: path.href, object: await readObject(parent.objects, name, query), parent };
  }
  const href = withSlash(path.href);
  if (area === undefined || owner === undefined) return { type: 'folder', href, area };
  if (path.member !== undefined) return await memberResource(exchange, path, href);
  const home = await exchange.dav.call('home', { user: exchange.user, owner });
  if (area === 'principals') return { type: 'principal', href, principal: home.principal };
  if (home.principal.type === 'group') throw notFound();
  return { type: 'home', href, area, ...home };
}

/** Undefined unless the user can have properties of her own for the resource. */
export function personalSubjectOf({ user }: Exchange, resource: Resource): Subject | undefined {
  if (resource.type === 'home') return { owner: resource.principal.guid, kind: resource.area };
  if (resource.type !== 'collection' || resource.owner?.guid === user.guid) return undefined;
  return { owner: resource.owner?.guid ?? '', kind: resource.kind, name: resource.name };
}

/** The user's own properties take the place of the owner's. */
export async function withPersonal(exchange: Exchange, resources: readonly Resource[]): Promise<Resource[]> {
  const subjects = resources.map((each) => personalSubjectOf(exchange, each));
  const wanted = subjects.filter((each) => each !== undefined);
  const found = await readPersonal(exchange.dav, exchange.user, wanted);
  const bySubject = new Map<Subject | undefined, object | undefined>(wanted.map((each, at) => [each, found[at]]));
  return resources.map((each, at) =>
    each.type === 'home' || each.type === 'collection'
      ? { ...each, properties: { ...each.properties, ...bySubject.get(subjects[at]) } }
      : each,
  );
}

export function parentHref({ href }: Path): string {
  return `/${href.split('/').filter(Boolean).slice(0, 4).join('/')}/`;
}

/** Returns undefined for any of the refusals that mean 404. */
export async function unlessMissing<T>(work: Promise<T>): Promise<T | undefined> {
  try {
    return await work;
  } catch (error) {
    if (isProblem(error) && error.code.endsWith('NotFound')) return undefined;
    throw error;
  }
}

export async function readObject(objects: Objects, name: string, query: Query): Promise<ListedObject> {
  for await (const [object] of objects.get([name], query)) if (object) return object;
  throw notFound();
}

/** Sends no request to the mailbox. */
export async function objectsAt(exchange: Exchange, path: Path): Promise<Objects> {
  const member = memberAt(path, exchange.user.guid);
  if (member === 'outbox') throw notFound();
  return member === 'directory' ? await exchange.directory.open(exchange.user) : storedObjects(exchange, member);
}

function storedObjects({ dav, user }: Exchange, { owner, collection }: Omit<Target, 'user'>): Objects {
  const target = { user, owner, collection };
  return {
    query: (query) => dav.query({ ...target, ...query }),
    get: (names, query) => dav.get({ ...target, ...query, names }),
    changes: (token, limit) => dav.call('changes', { ...target, token, limit }),
  };
}

async function memberResource(exchange: Exchange, path: Path, href: string): Promise<Resource> {
  const { dav, user } = exchange;
  const member = memberAt(path, user.guid);
  if (member === 'outbox') return { type: 'outbox', href };
  if (member === 'directory') return await directoryAt(exchange, href);
  const { kind, name } = member.collection;
  const { collections, quota } = await dav.call('home', { user, owner: member.owner });
  const found = collections.find((each) => each.kind === kind && each.name === name);
  if (found !== undefined) return collectionAt(exchange, href, found, quota);
  // The copy refuses this request. Its error shows whether the only reason is that one of the user's groups is offline.
  await dav.call('get', { user, ...member, names: [] });
  throw notFound();
}

function collectionAt(exchange: Exchange, href: string, listed: ListedCollection, quota?: Home['quota']): Collection {
  const { kind, name, owner } = listed;
  const objects = storedObjects(exchange, { owner: owner.guid, collection: { kind, name } });
  return { type: 'collection', href, ...listed, quota, objects };
}

async function directoryAt({ directory, user }: Exchange, href: string): Promise<Collection> {
  const objects = await directory.open(user);
  const properties = { displayName: 'Global Address List' };
  const names = { kind: 'addressBook', name: 'directory', owner: undefined } as const;
  return { type: 'collection', href, ...names, properties, access: 'read', syncToken: objects.token, objects };
}

export function objectIn(parent: Collection, object: ListedObject, href?: string): Resources['object'] {
  return { type: 'object', href: href ?? parent.href + encoded(object.name), object, parent };
}

/** Without objects, which are streamed. An area lists only the user's own member. */
export async function membersOf(exchange: Exchange, resource: Resource): Promise<Resource[]> {
  if (resource.type === 'home') return await homeMembers(exchange, resource);
  if (resource.type !== 'folder') return [];
  const { href, area } = resource;
  if (href === '/') return [{ type: 'folder', href: '/dav/', area }];
  if (area === undefined) return AREAS.map((each) => ({ type: 'folder', href: `${href}${each}/`, area: each }));
  const owner = exchange.user.guid;
  return [await resourceAt(exchange, { href: href + owner, area, owner, member: undefined, name: undefined })];
}

async function homeMembers(exchange: Exchange, home: Resources['home']): Promise<Resource[]> {
  const { href, area, principal, collections, quota } = home;
  const isListed = ({ kind }: { kind: CollectionKind }) => (kind === 'addressBook') === (area === 'addressbooks');
  const member = (each: ListedCollection, own?: Home['quota']): Resource =>
    collectionAt(exchange, `${href}${encoded(memberName(each, principal.guid))}/`, each, own);
  const own = collections.filter(isListed).map((each) => member(each, quota));
  if (principal.guid !== exchange.user.guid) return own;
  // Contacts on macOS shows one address book, which must be the personal one. It searches the directory gateway.
  if (area === 'addressbooks' && /\bAddressBook(Core)?\//.test(headerOf(exchange, 'user-agent') ?? ''))
    return own.filter((each) => each.type === 'collection' && each.name === DEFAULT_ADDRESS_BOOK.name);
  const special: Promise<Resource | undefined> =
    area === 'calendars'
      ? Promise.resolve({ type: 'outbox', href: `${href}outbox/` })
      : directoryAt(exchange, `${href}directory/`).catch(unlessTemporary);
  const [shared, last] = await Promise.all([exchange.dav.shared(exchange.user), special]);
  checkComplete(exchange, area, shared.isComplete && last !== undefined);
  return [...own, ...shared.collections.filter(isListed).map((each) => member(each)), ...(last ? [last] : [])];
}

export function unlessTemporary(error: unknown): undefined {
  if (!isProblem(error) || !error.temporary) throw error;
}

/**
 * A client discards a collection that its home no longer lists, and so a failover must not shorten the list. But some
 * clients sync only through the home, so a long outage of another storage group must not block it.
 */
function checkComplete({ incompleteSinceMs, clock, user }: Exchange, area: Area, isComplete: boolean): void {
  const key = `${area} ${user.guid}`;
  const knownMs = incompleteSinceMs.get(key);
  if (isComplete && knownMs !== undefined) incompleteSinceMs.delete(key);
  if (isComplete) return;
  const sinceMs = knownMs ?? clock.monotonicMs();
  incompleteSinceMs.set(key, sinceMs);
  if (clock.monotonicMs() - sinceMs < limits.incompleteHomeMs)
    throw temporaryProblem('Busy', 'Cannot list the shared collections: a storage group does not respond.');
}
