/**
 * Stores what a CalDAV client has written. In a shared calendar, most clients name their own user as the organiser of a
 * new meeting. Replies and comparisons look for a meeting in its organiser's mailbox, so the calendar's owner becomes
 * the organiser, as in Exchange. A front end decides that, because the two users may be in different storage groups.
 */
import { Problem } from '../../base/problem.ts';
import type { RequestOf } from '../../base/wire/method.ts';
import { type JcalProperty, parameterOf } from '../../calendar/jcal.ts';
import { Meeting, printMessage } from '../../calendar/scheduling/meeting.ts';
import { parsePacked } from '../../calendar/scheduling/packed-attendees.ts';
import { addressOf, isServerScheduled, listedIn, setProperty } from '../../calendar/scheduling/parts.ts';
import { canonicalAddress } from '../../mail/address.ts';
import type { DavMethods, Principal, Target, WriteResult } from '../protocol.ts';
import type { DavClient } from './dav-client.ts';

type Put = Omit<RequestOf<DavMethods['put']>, 'key' | 'isRetry'>;
type Dav = Pick<DavClient, 'call'>;

/** Problem('unique-scheduling-object-resource'), and those of `put`. */
export async function putFromClient(dav: Dav, request: Put, nowMs: number): Promise<WriteResult> {
  const { user, owner, collection, text } = request;
  const mayBeHers = owner !== user.guid && collection.kind === 'calendar' && /^ORGANIZER/im.test(text);
  const meeting = mayBeHers ? new Meeting(parsePacked(text)) : undefined;
  const organiser = meeting && (await organiserInstead(dav, request, meeting, nowMs));
  if (meeting === undefined || organiser === undefined) return await dav.call('put', request);
  for (const part of meeting.parts.values()) setProperty(part, organiser);
  const result = await dav.call('put', { ...request, text: meeting.print() });
  return 'etag' in result ? { ...result, isRewritten: true } : result;
}

/** Undefined if the meeting keeps its organiser. */
async function organiserInstead(dav: Dav, request: Put, meeting: Meeting, nowMs: number) {
  const { user } = request;
  const principalOf = async (owner: string) => (await dav.call('home', { user, owner })).principal;
  const hers = addressesOf(await principalOf(user.guid));
  if (!isOrganisedBy(meeting, hers)) return undefined;
  const stored = await findMeeting(dav, request, request.name);
  if (stored?.isScheduled) {
    // Her client may not have read the meeting since it got its organiser.
    const line = stored.meeting.organiserLine;
    return stored.isOwners && hers.includes(addressOf(parameterOf(line, 'sent-by') ?? '')) ? line : undefined;
  }
  if (meeting.isOver(nowMs) || isSentByClient(meeting, hers)) return undefined;
  const owner = await principalOf(request.owner);
  if (!(await hasOrganised(dav, request, meeting, hers))) return organiserLine(owner, user.address);
  // An existing copy stays one, and so does the owner's invitation.
  if (stored !== undefined || addressesOf(owner).some((each) => meeting.attendees.includes(each))) return undefined;
  throw new Problem(
    'unique-scheduling-object-resource',
    'Cannot store the meeting: its attendees know it from your own calendar. Create a new meeting in this one.',
  );
}

function addressesOf({ address, aliases }: Principal): string[] {
  return [address, ...aliases].map(canonicalAddress);
}

function isOrganisedBy({ organiser = '', hasSeveralOrganisers, object }: Meeting, addresses: readonly string[]) {
  return addresses.includes(organiser) && !hasSeveralOrganisers && object.componentType !== 'VJOURNAL';
}

/** Such a client invites in its user's name (RFC 6638 7.1). */
function isSentByClient({ organiserLine, parts }: Meeting, own: readonly string[]): boolean {
  const others = [...parts.values()].flatMap(listedIn).filter(({ address }) => !own.includes(address));
  const isLeftToServer = others.length === 0 || others.some(({ property }) => isServerScheduled(property));
  return !isServerScheduled(organiserLine) || !isLeftToServer;
}

function organiserLine({ name, address }: Principal, sentBy: string): JcalProperty {
  return [
    'organizer',
    { ...(name && { cn: name }), 'sent-by': `mailto:${sentBy}` },
    'cal-address',
    `mailto:${address}`,
  ];
}

/** `isScheduled`: the calendar's owner takes part in it. `isOwners`: as its organiser. */
async function findMeeting(dav: Dav, { user, owner, collection }: Target, name: string) {
  const [found] = await dav.call('get', { user, owner, collection, names: [name], data: {} });
  if (!found?.text) return undefined;
  const meeting = Meeting.parse(found.text);
  return { meeting, isScheduled: found.self !== undefined, isOwners: meeting.organiser === found.self };
}

/** Whether the user's own mailbox has this meeting with her as its organiser, or has cancelled it. */
async function hasOrganised(dav: Dav, { user }: Put, meeting: Meeting, hers: readonly string[]): Promise<boolean> {
  const own = { user, owner: user.guid };
  const text = printMessage('REQUEST', [meeting.main], [meeting]);
  const { stored, state } = await dav.call('invitation', { ...own, text });
  if (stored === undefined) return state === 'cancelled';
  const found = await findMeeting(dav, { ...own, collection: stored.collection }, stored.name);
  return found !== undefined && isOrganisedBy(found.meeting, hers);
}
