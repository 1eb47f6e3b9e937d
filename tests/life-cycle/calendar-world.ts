/** The in-process product with shorthands for scenarios about calendars. Anna and Ben share a storage group. */
import assert from 'node:assert/strict';
import type { TestContext } from 'node:test';
import { runToEnd } from '../../src/base/async/turns.ts';
import type { DavClient } from '../../src/dav/front/dav-client.ts';
import { eventText } from '../../src/dav/testing/dav-world.ts';
import { type CollectionName, DEFAULT_CALENDAR } from '../../src/mail/collection-names.ts';
import { startWorld } from './start-world.ts';

export const [ANNA, BEN, CY, EVA] = ['anna@a.test', 'ben@a.test', 'cy@a.test', 'eva@b.test'] as const;
export const PROJECTS = { kind: 'calendar', name: '7f3a-c1' } as const;
export const LOOK = { displayName: 'Projekte', colour: '#aa0000' };

/** Bare line feeds and a letter outside ASCII show any repair of the text. */
export const event = (uid: string, summary = uid, ...lines: string[]): string =>
  eventText(uid, `SUMMARY:${summary}`, 'LOCATION:Köln', ...lines).replaceAll('\r\n', '\n');

export async function startCalendarWorld(t: TestContext) {
  const started = await startWorld(t, [
    [ANNA, BEN],
    [CY, EVA],
  ]);
  const { world } = started;
  const at = (address: string) => {
    const group = world.groups.find(({ store }) => store.mailboxByAddress(address)) ?? assert.fail(address);
    return { group, store: group.store, ...(group.store.mailboxByAddress(address) ?? assert.fail()) };
  };
  const target = (collection: CollectionName = DEFAULT_CALENDAR, owner: string = ANNA, address = owner) => {
    return { user: { guid: at(address).guid, address }, owner: at(owner).guid, collection };
  };
  const dav: DavClient['call'] = (name, request) => world.finish(world.dav.call(name, request));
  const put = (name: string, text: string, collection?: CollectionName) =>
    dav('put', { ...target(collection), name, text });
  const remove = (name: string, collection?: CollectionName) => dav('remove', { ...target(collection), name });
  /** The texts by name. */
  const read = async (...place: Parameters<typeof target>) => {
    const { objects } = await dav('query', { ...target(...place), data: {} });
    return Object.fromEntries(objects.map(({ name, text }) => [name, text]));
  };
  const propertiesOf = async ({ name }: CollectionName) =>
    (await dav('home', target())).collections.find((each) => each.name === name)?.properties;
  const createProjects = () => dav('createCollection', { ...target(PROJECTS), properties: LOOK });
  /** As scheduling does, it writes the object and sends a message in one change. */
  const changeWithMail = async (name: string, isDeleted: boolean, isAutomatic: boolean): Promise<void> => {
    const { store, id, guid } = at(ANNA);
    const index = runToEnd(store.collections.index((await store.collections.create(id, DEFAULT_CALENDAR)).folder));
    const previous = index.get(name) ?? assert.fail(name);
    const next = isDeleted ? undefined : { ...previous, subject: name, text: `${index.text(previous)}\n` };
    const bytes = Buffer.from(`From: ${ANNA}\r\nTo: ${CY}\r\nSubject: mail-${name}\r\n\r\nChanged\r\n`);
    const envelope = { userGuid: guid, remoteAddress: '192.0.2.1', sender: ANNA, recipients: [CY] };
    const mails = [{ id: previous.etag.padEnd(32, '0'), bytes, ...envelope }];
    await store.collections.change(index, { writes: [{ name, previous, next }], mails, isAutomatic });
  };
  return { ...started, at, target, dav, put, remove, read, propertiesOf, createProjects, changeWithMail };
}
