/**
 * What a user sees of a collection's objects. Filters and partial retrieval work on the masked text, so that they
 * reveal nothing about a private event either.
 */
import { parseCalendarObject } from '../../calendar/calendar-object.ts';
import { maskPrivate } from '../../calendar/privacy.ts';
import { withAllAlarms, withOwnAlarms } from '../../calendar/user-alarms.ts';
import type { CollectionIndex } from '../../store/collections/collection-index.ts';
import type { ObjectEntry } from '../../store/collections/object-entry.ts';
import { etagOf } from '../../store/collections/object-message.ts';
import type { ListedObject } from '../protocol.ts';
import type { OpenCollection } from './context.ts';

type View = Pick<OpenCollection, 'masked'>;

export function isMasked({ masked }: View, { summary }: ObjectEntry): boolean {
  return masked === 'all' || (masked === 'private' && summary?.isPrivate === true);
}

/** A free/busy share shows only the events that count as busy time. */
export function isVisible({ masked }: View, entry: ObjectEntry | undefined): entry is ObjectEntry {
  return entry !== undefined && (masked !== 'all' || entry.summary?.isFree === false);
}

export function visibleText(
  view: Pick<OpenCollection, 'masked' | 'alarms' | 'isRoom'>,
  index: CollectionIndex,
  entry: ObjectEntry,
): string {
  const text = index.text(entry);
  if (isMasked(view, entry))
    return maskPrivate(parseCalendarObject(text), view.isRoom ? entry.scheduling?.['self'] : undefined);
  return view.alarms ? withOwnAlarms(text, view.alarms.user) : text;
}

/** Merges the text that the user has sent with the stored alarms of other users, which she does not see. */
export function textToStore(
  { alarms }: Pick<OpenCollection, 'alarms'>,
  text: string,
  stored: string | undefined,
): string {
  return alarms ? withAllAlarms(text, stored, alarms.user) : text;
}

/** The hash of a private text would confirm a guess of it, so a masked object's ETag derives from its revision. */
function visibleEtag(view: View, entry: ObjectEntry): string {
  return isMasked(view, entry) ? etagOf(`${entry.name} ${entry.revision}`) : entry.etag;
}

/** `text`: the visible text, if it was read. */
export function listedObject(view: View, entry: ObjectEntry, text?: string): ListedObject {
  const { name, summary, revision: modifiedMs, sizeBytes, scheduling } = entry;
  const common = { name, etag: visibleEtag(view, entry), component: summary?.component, modifiedMs, text };
  if (!isMasked(view, entry))
    return { ...common, sizeBytes, scheduleTag: scheduling?.['tag'], self: scheduling?.['self'] };
  return { ...common, isMasked: true, sizeBytes: text === undefined ? undefined : Buffer.byteLength(text) };
}

/** A token is valid for one view only, so a client fetches everything again when its rights show more or less. */
export function tokenFor({ masked }: View, storeToken: string): string {
  return `${masked[0]}${storeToken}`;
}

/** Undefined if the token is of another view. */
export function storeTokenOf({ masked }: View, token: string): string | undefined {
  return token[0] === masked[0] ? token.slice(1) : undefined;
}
