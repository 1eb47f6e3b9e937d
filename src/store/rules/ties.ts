/**
 * Finds the mailboxes that must stay in one storage group. A Sieve script files only into folders of its own storage
 * group, so it ties its mailbox to the owner of a shared folder that it names.
 */
import { OTHER_USERS } from '../../mail/mailbox-name.ts';
import { ALL_MAILBOXES } from '../mailbox-state.ts';
import type { PlanContext } from '../plan-context.ts';
import { sharedFolders } from '../sharing/folder-rights.ts';
import { ScriptFolders } from './script-folders.ts';
import { readOrganisation } from './scripts.ts';

type Source = Pick<PlanContext, 'queries' | 'mailboxState'>;
type Pair = readonly [ownerId: number, userId: number];

/** GUIDs. */
export interface Tie {
  readonly owner: string;
  readonly user: string;
}

const SHARED_NAME = new RegExp(`"(${OTHER_USERS}/(?:[^"\\\\]|\\\\.)*)"`, 'g');
const VARIABLE = /\$\{/;

export function tiesIn(source: Source): Tie[] {
  const { queries, mailboxState } = source;
  const pairs = [...mailboxState.granted.pairsBeforeUpgrade(), ...scriptPairs(source)];
  return pairs.flatMap((ids) => {
    const [owner, user] = ids.map((id) => queries.mailboxById(id)?.guid);
    return owner === undefined || user === undefined ? [] : { owner, user };
  });
}

/** Inactive scripts count, because another one may include them. The organisation's script runs for every user. */
function scriptPairs(source: Source): Pair[] {
  const { queries } = source;
  const global = readOrganisation(source).scripts.map(({ text }) => ({ mailboxId: ALL_MAILBOXES, text }));
  return [...global, ...queries.rules.scriptsWith(`"${OTHER_USERS}/`)].flatMap(({ mailboxId, text }) => {
    const written = [...text.matchAll(SHARED_NAME)].map(([, name = '']) => name.replace(/\\(.)/g, '$1'));
    const names = new Set(written.map((name) => (VARIABLE.test(name) ? null : name)));
    if (names.size === 0) return [];
    const userIds = mailboxId === ALL_MAILBOXES ? queries.mailboxes().map(({ id }) => id) : [mailboxId];
    return userIds.flatMap((userId) =>
      [...new Set([...names].flatMap((name) => ownersOf(source, userId, name)))].map((id): Pair => [id, userId]),
    );
  });
}

/** Null stands for a name with a variable, which may lead to any folder that is shared with the user. */
function ownersOf(source: Source, userId: number, name: string | null): number[] {
  const folders = new ScriptFolders(source, {}, userId);
  const guid = source.queries.mailboxById(userId)?.guid;
  if (guid === undefined) return [];
  const places =
    name === null
      ? sharedFolders(source, { guid, groups: [] }).filter((folder) => folders.rightsIn(folder).includes('i'))
      : [folders.find(name) ?? folders.placeForNew(name)];
  return places.flatMap((place) => (place === undefined || place.mailboxId === userId ? [] : place.mailboxId));
}
