/** The steps by which meetings move in from an old server: imports in any order, and that server's mail meanwhile. */
import { SECOND_MS } from '../../../src/base/units.ts';
import { eventText } from '../../../src/dav/testing/dav-world.ts';
import { imipMail, OLD_SERVER } from '../start-meetings.ts';
import { Disagreement, readCalendars } from './agreement.ts';
import { stamp, timeAt } from './calendar-text.ts';
import type { OldMeeting, OldVersion, Stage } from './stage.ts';
import { PEOPLE, ROOMS, type Step, TEAM } from './steps.ts';

/** Before the clock of the fixture starts. */
const FIRST_STAMP_MS = Date.UTC(2025, 0);
const ANSWERS = ['ACCEPTED', 'TENTATIVE', 'NEEDS-ACTION', 'DECLINED'];

const isMember = (who: string, { answers }: OldMeeting): boolean => answers.has(TEAM) && PEOPLE.slice(-2).includes(who);
const isAttendee = (who: string, old: OldMeeting): boolean =>
  who !== old.organiser && (old.answers.has(who) || isMember(who, old));
const ownAnswer = (who: string, { answers }: OldMeeting): string => answers.get(who) ?? 'ACCEPTED';

/** As Exchange has it: an attendee sees only her own answer, and the organiser lacks those that were not sent. */
function textFor(who: string | undefined, uid: string, old: OldMeeting, version: OldVersion): string {
  const isOrganiser = who === old.organiser;
  const listed = [...old.answers.keys(), ...(who && !isOrganiser && !old.answers.has(who) ? [who] : [])];
  const attendees = listed.map((each) => {
    const isKnown = isOrganiser ? each !== old.silent && each !== TEAM : each === who;
    const indirect = old.answers.has(each) ? '' : ';X-HOLDFAST-INDIRECT=TRUE';
    return `ATTENDEE;PARTSTAT=${isKnown ? ownAnswer(each, old) : 'NEEDS-ACTION'}${indirect}:mailto:${each}`;
  });
  const sequence = old.versions.indexOf(version);
  const lines = [
    `DTSTART:${stamp(timeAt(0, version.hour))}`,
    'DURATION:PT1H',
    `SEQUENCE:${sequence}`,
    'SUMMARY:old',
    ...(old.days > 1 ? [`RRULE:FREQ=DAILY;COUNT=${old.days}`] : []),
    ...(version.isCancelled ? ['STATUS:CANCELLED'] : []),
  ];
  const text = eventText(uid, ...lines, `ORGANIZER:mailto:${old.organiser}`, ...attendees);
  return text.replace(/DTSTAMP:.*/, `DTSTAMP:${stamp(FIRST_STAMP_MS + sequence * SECOND_MS)}`);
}

async function planOld(stage: Stage, { uid, who, parties, hour, day, isOn }: Step): Promise<void> {
  const organiser = PEOPLE.includes(who) ? who : (PEOPLE[0] as string);
  if (stage.meetings.has(uid) || stage.old.has(uid)) return;
  const attendees = parties.filter((each) => each !== organiser);
  const answerOf = (each: string, at: number) =>
    ANSWERS[ROOMS.includes(each) ? 0 : (at + day) % ANSWERS.length] as string;
  const answers = new Map(attendees.map((each, at) => [each, answerOf(each, at)]));
  const silent = attendees[hour];
  stage.old.set(uid, {
    organiser,
    answers,
    silent,
    days: isOn ? day + 2 : 1,
    versions: [{ hour, isCancelled: false }],
  });
  stage.transcript.push(
    `${organiser} has ${uid} on the old server at hour ${hour}: ${[...answers].join(' ')}, ${silent} silently`,
  );
}

async function updateOld(stage: Stage, { uid, hour, day }: Step): Promise<void> {
  const old = stage.old.get(uid);
  const version = { hour, isCancelled: day === 0 };
  if (!old || stage.meetings.has(uid) || old.versions.at(-1)?.isCancelled || stage.isHubCutOff) return;
  old.versions.push(version);
  stage.transcript.push(`The old server sends ${uid} ${version.isCancelled ? 'as cancelled' : `for hour ${hour}`}`);
  const mail = imipMail(
    old.organiser,
    version.isCancelled ? 'CANCEL' : 'REQUEST',
    textFor(undefined, uid, old, version),
  );
  const isReached = stage.isQuiet && !stage.hasMailFaults;
  const recipients = [...PEOPLE, ...ROOMS].filter((who) => isAttendee(who, old) && stage.find(who));
  for (const who of recipients)
    await stage.world.finish(stage.world.frontEnd.connect('smtp', OLD_SERVER).replyCodes(old.organiser, [who], mail));
  if (!isReached) return;
  await stage.settle();
  const wanted = version.isCancelled ? undefined : timeAt(0, hour);
  for (const who of recipients) {
    const first = (await stage.eventsOf(who))
      .get(uid)
      ?.text.occurrences()
      .find(({ isCancelled }) => !isCancelled);
    if (first && (wanted === undefined || (first.startMs - wanted) % (timeAt(1, 0) - timeAt(0, 0)) !== 0))
      throw new Disagreement('import', `${who} has not followed the old server's mail about ${uid}`);
  }
}

/** Mail for a full mailbox is tried again under its id. */
/** By Message-ID, because each retry of earlier mail to a full mailbox has a tracking id of its own. */
const mailCount = ({ world }: Stage): number =>
  new Set(world.frontEnd.tracked.flatMap(({ messageId }) => messageId ?? [])).size;

/** By attendee and UID: the first occurrence that a user has answered. */
async function answersGiven(stage: Stage): Promise<Map<string, string>> {
  const given = new Map<string, string>();
  for (const [who, events] of await readCalendars(stage))
    for (const [uid, { text }] of PEOPLE.includes(who) ? events : []) {
      const [first] = text.occurrences();
      const answer = first?.isCancelled ? undefined : first?.attendees.get(who)?.answer;
      if (answer && answer !== 'NEEDS-ACTION') given.set(`${who} ${uid} ${first?.startMs}`, answer);
    }
  return given;
}

/** An attendee's file may be from before the old server's updates. The organiser's is up to date. */
async function importMailbox(stage: Stage, { who, uid: chosen, isOn, day, settles }: Step): Promise<void> {
  const owner = day === 0 ? (stage.old.get(chosen)?.organiser ?? who) : who;
  const hers = [...stage.old].filter(([, old]) => old.organiser === owner || isAttendee(owner, old));
  if (hers.length === 0 || !stage.find(owner) || stage.recreated.has(owner) || stage.isHubCutOff) return;
  const isLatest = (old: OldMeeting): boolean => isOn || old.organiser === owner;
  const versionOf = (old: OldMeeting) => old.versions.at(isLatest(old) ? -1 : 0) as OldVersion;
  const texts = hers.map(([uid, old]) => textFor(owner, uid, old, versionOf(old)));
  const isWatched = stage.isQuiet && settles;
  const [mails, before] = [mailCount(stage), isWatched ? await answersGiven(stage) : undefined];
  stage.transcript.push(`${owner} is imported${isOn ? '' : ' from an early export'}`);
  const outcomes = await stage.call('importObjects', {
    ...stage.target(owner),
    texts,
    mayReplace: false,
    isMigration: true,
  });
  for (const [uid, old] of hers) noteImport(stage, uid, old, owner);
  stage.transcript.push(`  ${JSON.stringify(outcomes)}`);
  if (before === undefined) return;
  await stage.settle();
  if (mailCount(stage) > mails) throw new Disagreement('import', `importing ${owner} has sent mail`);
  const after = await answersGiven(stage);
  for (const [key, answer] of before) {
    const [party = '', uid = '', startMs] = key.split(' ');
    const last = stage.old.get(uid)?.versions.at(-1);
    const isCurrent = last && !last.isCancelled && Number(startMs) === timeAt(0, last.hour);
    if (isCurrent && party !== owner && !stage.meetings.get(uid)?.mayBeLost && after.get(key) !== answer)
      throw new Disagreement('import', `${party} had ${answer} for ${uid}, and has ${after.get(key)} after the import`);
  }
}

function noteImport(stage: Stage, uid: string, { organiser }: OldMeeting, owner: string): void {
  const known = stage.meetings.get(uid);
  known?.answers.clear();
  if (known && owner !== organiser) known.importedLate?.add(owner);
  if (known || owner !== organiser) return;
  // A room that is removed or new has not got the meeting, and nobody has told the organiser.
  const mayLack = new Set([...PEOPLE, ...ROOMS.filter((room) => !stage.find(room))]);
  const flags = { mayBeLost: false, isReused: false, beganAlone: false };
  stage.meetings.set(uid, { organiser, answers: new Map(), mayLack, importedLate: new Set(), ...flags });
}

export const migrationActions = { planOld, updateOld, importMailbox };
