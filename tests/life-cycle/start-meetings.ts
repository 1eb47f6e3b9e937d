/** The in-process product, with shorthands for scenarios about meetings. Its clock starts a year before them. */

import type { TestContext } from 'node:test';
import { present } from '../../src/base/assert.ts';
import type { Jcal } from '../../src/calendar/jcal.ts';
import { Meeting } from '../../src/calendar/scheduling/meeting.ts';
import { addressOf, answerOf, attendeesOf, isCancelled } from '../../src/calendar/scheduling/parts.ts';
import type { DavClient } from '../../src/dav/front/dav-client.ts';
import { eventText } from '../../src/dav/testing/dav-world.ts';
import { type CollectionName, DEFAULT_CALENDAR } from '../../src/mail/collection-names.ts';
import { defaultTransportSettings } from '../../src/settings/transport-settings.ts';
import { startWorld } from './start-world.ts';
import { FRIEND, SECOND } from './world/names.ts';
import type { World } from './world/world.ts';

export const [ANNA, BO, CY, EVA, ROOM] = [
  'anna@a.test',
  'bo@a.test',
  'cy@a.test',
  'eva@b.test',
  'room@a.test',
] as const;

/** The IP address of the server that is being replaced, which the hub options below let write in our name. */
export const OLD_SERVER = '192.0.2.25';
const SETTINGS = { ...defaultTransportSettings, signedAddresses: [OLD_SERVER] };
export const withOldServer = { settings: () => SETTINGS };

/** Its UID is also its summary, unless `lines` have one. */
export function meetingText(uid: string, organiser: string, attendees: readonly string[], ...lines: string[]): string {
  const summary = lines.some((line) => line.startsWith('SUMMARY')) ? [] : [`SUMMARY:${uid}`];
  const parties = attendees.map((address) => `ATTENDEE:mailto:${address}`);
  return eventText(uid, `ORGANIZER:mailto:${organiser}`, ...parties, ...summary, ...lines);
}

export function imipMail(from: string, method: string, text: string): string {
  const header = `From: ${from}\r\nSubject: ${method}\r\nContent-Type: text/calendar; method=${method}\r\n\r\n`;
  return header + text.replace('VERSION:2.0', `VERSION:2.0\r\nMETHOD:${method}`);
}

function subjectOf(bytes: Buffer): string {
  return /^Subject: (.*)/m.exec(String(bytes))?.[1] ?? '';
}

/** For the series and each override: "cancelled", or the attendees' local parts with their answers. */
function answersIn(text: string): string[] {
  const listed = (part: Jcal) => attendeesOf(part).map((line) => `${addressOf(line).split('@')[0]} ${answerOf(line)}`);
  const parts = text === '' ? [] : [...Meeting.parse(text).parts.values()];
  return parts.map((part) => (isCancelled(part) ? 'cancelled' : listed(part).join(', ')));
}

function mailShorthands(started: Awaited<ReturnType<typeof startWorld>>) {
  const { world } = started;
  return {
    /** Over SMTP, without a login. */
    receive: async (sender: string, to: string, mail: string) => {
      await world.finish(world.frontEnd.connect('smtp').replyCodes(sender, [to], mail));
      await world.deliverWaitingMail();
    },
    submit: async (user: string, to: string, mail: string) => {
      await world.finish((await started.logIn(user)).replyCodes(user, [to], mail));
      await world.deliverWaitingMail();
    },
    subjectsOf: (address: string, folderName?: string) => started.messagesOf(address, folderName).map(subjectOf),
    left: (): string[] => world.frontEnd.left.get(FRIEND)?.map(subjectOf) ?? [],
  };
}

export async function startMeetings(t: TestContext, hub: Parameters<World['start']>[0] = {}) {
  // Loading it with the first message would take real time, during which the clock runs on.
  await import('../../src/dav/scheduling/incoming-message.ts');
  const started = await startWorld(
    t,
    [
      [ANNA, BO],
      [CY, EVA],
    ],
    hub,
  );
  const { world, run } = started;
  await run('New-Mailbox', { Identity: ROOM, Room: true, StorageGroup: SECOND });
  const userAt = (address: string) => {
    const [mailbox] = world.groups.flatMap(({ store }) => store.mailboxByAddress(address) ?? []);
    return { guid: present(mailbox, `${address} exists`).guid, address };
  };
  const targetOf = (user: string, owner = user, collection: CollectionName = DEFAULT_CALENDAR) => {
    return { user: userAt(user), owner: userAt(owner).guid, collection };
  };
  const settle = () => world.deliverWaitingMail();
  /** It returns when all mail that the request causes has been applied. */
  const call: DavClient['call'] = async (name, request) => {
    const response = await world.finish(world.dav.call(name, request));
    await settle();
    return response;
  };
  const objectsOf = async (owner: string, collection?: CollectionName) =>
    (await world.finish(world.dav.call('query', { ...targetOf(owner, owner, collection), data: {} }))).objects;
  const find = async (owner: string, uid: string) =>
    (await objectsOf(owner)).find(({ text }) => text?.includes(`\r\nUID:${uid}\r\n`));
  /** Unfolded. Empty if the default calendar lacks the event. */
  const textOf = async (owner: string, uid: string) => (await find(owner, uid))?.text?.replaceAll('\r\n ', '') ?? '';
  const put = async (owner: string, text: string, user = owner, more: object = {}) => {
    const { uid } = Meeting.parse(text).object;
    const name = (await find(owner, uid))?.name ?? `${uid}.ics`;
    return await call('put', { ...targetOf(user, owner), name, text, ...more });
  };
  return {
    ...started,
    userAt,
    targetOf,
    settle,
    call,
    objectsOf,
    find,
    textOf,
    put,
    edit: async (owner: string, uid: string, from: string | RegExp, to: string) =>
      put(owner, (await textOf(owner, uid)).replace(from, to)),
    remove: async (owner: string, uid: string, isSilent = false) =>
      call('remove', { ...targetOf(owner), name: (await find(owner, uid))?.name ?? '', isSilent }),
    respond: (owner: string, uid: string, answer: 'ACCEPTED' | 'TENTATIVE' | 'DECLINED', more: object = {}) =>
      call('respond', { ...targetOf(owner), uid, answer, ...more }),
    answersOf: async (owner: string, uid: string) => answersIn(await textOf(owner, uid)),
    ...mailShorthands(started),
  };
}
