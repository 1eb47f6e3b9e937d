/** Two storage groups in memory with the real calendar service, and a front end's client. JMAP is served too. */
import type { TestContext } from 'node:test';
import { JmapWorld, type TestUser, type WorldOptions } from '../../jmap/testing/jmap-world.ts';
import { type CollectionName, DEFAULT_CALENDAR } from '../../mail/collection-names.ts';
import { DavService } from '../dav-service.ts';
import { DavClient } from '../front/dav-client.ts';
import type { ListedObject, Target } from '../protocol.ts';

export async function startDavWorld(t: Pick<TestContext, 'after' | 'diagnostic'>, options: WorldOptions = {}) {
  const world = await JmapWorld.start(t, { ...options, dav: (ports) => new DavService(ports) });
  const client = new DavClient(world.frontOptions);
  t.after(() => client.close());
  return Object.assign(world, { client });
}

export type DavWorld = Awaited<ReturnType<typeof startDavWorld>>;

export function targetOf({ user }: TestUser, collection: CollectionName = DEFAULT_CALENDAR, owner = { user }): Target {
  return { user, owner: owner.user.guid, collection };
}

/** All objects that match, with their texts. */
export async function readAll({ client }: DavWorld, target: Target, query: object = {}): Promise<ListedObject[]> {
  return (await Array.fromAsync(client.query({ ...target, data: {}, ...query }))).flat();
}

/** `lines` are added to the event. It lasts an hour on 4 January 2027 unless they have a DTSTART. */
export function eventText(uid: string, ...lines: readonly string[]): string {
  const times = lines.some((line) => line.startsWith('DTSTART')) ? [] : ['DTSTART:20270104T090000Z', 'DURATION:PT1H'];
  const event = ['BEGIN:VEVENT', `UID:${uid}`, 'DTSTAMP:20270101T000000Z', ...times, ...lines, 'END:VEVENT'];
  return ['BEGIN:VCALENDAR', 'VERSION:2.0', 'PRODID:-//Test//EN', ...event, 'END:VCALENDAR', ''].join('\r\n');
}

export function cardText(uid: string, name: string, ...lines: readonly string[]): string {
  return ['BEGIN:VCARD', 'VERSION:3.0', `UID:${uid}`, `FN:${name}`, ...lines, 'END:VCARD', ''].join('\r\n');
}
