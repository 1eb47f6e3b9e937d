/** The webmail's actions for contacts and the global address list. All can be repeated. */
import * as v from 'valibot';
import { isProblem } from '../../../../base/problem.ts';
import { list, text } from '../../../../base/wire/schemas.ts';
import { contactSchema } from '../../../../contacts/contact-schema.ts';
import { action, collectionRef, davUser, idempotencyKey, targetOf } from '../calendar/dav-user.ts';
import type { ContactPage } from './cards.ts';
import { contactActionLimits as limits } from './limits.ts';

const cards = () => import('./cards.ts');

const collection = v.object({ ...collectionRef.entries, kind: v.literal('addressBook') });
const place = { collection, name: text(1_024) };
const token = v.optional(text(256));
const etag = text(256);
const groupName = v.pipe(text(limits.rowCharacters), v.trim(), v.nonEmpty());
const members = list(text(1_024), limits.groupMembers);

export const contactActions = {
  contacts: action({ collection, token }, async (visit, given): Promise<ContactPage> => {
    const target = targetOf(visit, given.collection);
    const { readPage } = await cards();
    return await readPage(visit.dav, target, given.token).catch((error: unknown) => {
      if (!isProblem(error, 'SyncTokenInvalid')) throw error;
      return readPage(visit.dav, target, undefined);
    });
  }),
  contact: action(place, async (visit, given) =>
    (await cards()).readContact(visit.dav, targetOf(visit, given.collection), given.name),
  ),
  'save-contact': action(
    { ...place, etag: v.nullable(etag), key: idempotencyKey, contact: contactSchema },
    async (visit, given) =>
      (await cards()).writeContact(visit.dav, targetOf(visit, given.collection), {
        ...given,
        nowMs: visit.clock.wallMs(),
      }),
  ),
  'save-contact-group': action(
    { ...place, etag: v.nullable(etag), key: idempotencyKey, label: groupName, add: members, remove: members },
    async (visit, given) =>
      (await cards()).writeGroup(visit.dav, targetOf(visit, given.collection), {
        ...given,
        nowMs: visit.clock.wallMs(),
      }),
  ),
  'delete-contact': action({ ...place, etag }, async (visit, given) => {
    const request = { ...targetOf(visit, given.collection), name: given.name, ifMatch: [given.etag] };
    await visit.dav.call('remove', request).catch((error: unknown) => {
      if (!isProblem(error, 'ObjectNotFound')) throw error;
    });
  }),

  /** A token is the list's tag and a position in it, so the pages start again when the list has changed. */
  'address-list': action({ token }, async (visit, given): Promise<ContactPage> => {
    const { tag, entries } = await visit.addressList.list(davUser(visit));
    const [, knownTag, position] = /^(\S+) (\d{1,9})$/.exec(given.token ?? '') ?? [];
    const start = knownTag === tag ? Number(position) : 0;
    const page = [...entries.values().drop(start).take(limits.addressListRows)];
    const rows = page.map((entry) => {
      const { guid: name, name: label, address, etag, profile } = entry;
      const phones = [profile?.phone, profile?.mobilePhone, profile?.homePhone].filter((each) => each !== undefined);
      return { name, etag, label, organisation: profile?.company ?? '', emails: [address], phones, profile };
    });
    const end = start + rows.length;
    return { isReset: knownTag !== tag, rows, removed: [], token: `${tag} ${end}`, hasMore: end < entries.size };
  }),
  /** A data URL, or null if the user's list has no such entry or it has no photo. */
  'address-list-photo': action({ name: place.name }, async (visit, { name }) => {
    const entry = (await visit.addressList.list(davUser(visit))).entries.get(name);
    const found = entry?.profile?.photo && (await visit.addressList.photos([entry])).get(name);
    const type = found?.entry.profile?.photo?.type;
    return { url: found && type ? `data:image/${type};base64,${found.data}` : null };
  }),
  'search-address-list': action({ text: text(limits.searchCharacters) }, async (visit, given) => {
    const found = await visit.addressList.search(davUser(visit), given.text, limits.searchResults);
    return found.map(({ name, address, type }) => ({ name, address, type }));
  }),
};
