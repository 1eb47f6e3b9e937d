/**
 * The tree of an account's folders with names, attributes, children and subscriptions, including the shared folders
 * that the user may list. It is computed once per command, in linear time.
 */
import { parentNames } from '../../mail/mailbox-name.ts';
import type { Folder } from '../../store/mail-types.ts';
import type { Account } from './account.ts';

export interface ListedFolder {
  readonly name: string;
  /** Undefined for a name that is only subscribed to, or is only the parent of other names. */
  readonly folder: Folder | undefined;
  readonly subscribed: boolean;
  readonly hasChildren: boolean;
  readonly hasSubscribedBelow: boolean;
  /**
   * The name has subfolders but no folder: that was deleted (RFC 3501 6.3.4), or the subfolders belong to other users.
   */
  readonly isOnlyName: boolean;
  /** Set for a folder in another storage group. `folder` is then undefined. */
  readonly elsewhere: FolderElsewhere | undefined;
}

interface FolderElsewhere {
  readonly name: string;
  /** What that storage group has reported about it, in the protocol's own form. */
  readonly status: string;
}

/** What other storage groups share with the user. */
export interface FoldersElsewhere {
  readonly folders: readonly FolderElsewhere[];
  /** The present name for each subscription that has another address of the folder's owner. */
  readonly renamed: ReadonlyMap<string, string>;
}

/** Lists folders, subscribed names and their parents. INBOX is first, as users expect. */
export function listFolders(account: Account, others?: FoldersElsewhere): readonly ListedFolder[] {
  const listed = account.folders();
  const subscriptions = account.subscriptions().map((name) => others?.renamed.get(name) ?? name);
  // The maps are keyed by normalised name, and a later entry decides the spelling and the owner. So a folder overrides
  // a subscription, and the user's own folder overrides a shared one of the same name.
  const folders = new Map(listed.map((folder) => [normal(account.nameOf(folder)), folder]));
  const elsewhere = new Map(others?.folders.map((folder) => [normal(folder.name), folder]));
  const names = new Map([...subscriptions, ...(others?.folders.map(({ name }) => name) ?? [])].flatMap(withParents));
  for (const folder of listed) for (const [key, name] of withParents(account.nameOf(folder))) names.set(key, name);
  const subscribed = new Set(subscriptions.map(normal));
  const withChildren = new Set([...folders.keys(), ...elsewhere.keys()].flatMap(parentNames));
  const aboveSubscribed = new Set([...subscribed].flatMap(parentNames));
  return [...names]
    .map(([key, name]) => ({
      name,
      folder: folders.get(key),
      subscribed: subscribed.has(key),
      hasChildren: withChildren.has(key),
      hasSubscribedBelow: aboveSubscribed.has(key),
      isOnlyName: withChildren.has(key) && !folders.has(key) && !elsewhere.has(key),
      elsewhere: folders.has(key) ? undefined : elsewhere.get(key),
    }))
    .sort((a, b) => byName(a.name, b.name));
}

function withParents(name: string): (readonly [key: string, name: string])[] {
  return [...parentNames(name), name].map((each) => [normal(each), each]);
}

function normal(name: string): string {
  return name.normalize('NFC');
}

/** Compares without a locale, so that the order is the same on every machine. */
function byName(a: string, b: string): number {
  if (a === 'INBOX' || b === 'INBOX') return a === b ? 0 : a === 'INBOX' ? -1 : 1;
  return a < b ? -1 : a > b ? 1 : 0;
}
