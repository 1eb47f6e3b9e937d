/** What must hold of all calendars when the cluster is quiet (docs/guide/meetings.md). */
import { HOUR_MS } from '../../../src/base/units.ts';
import { type EventText, type Occurrence, stamp } from './calendar-text.ts';
import type { Known, Stage } from './stage.ts';
import { PEOPLE, ROOMS, TEAM } from './steps.ts';

export type Rule = 'agreement' | 'overlap' | 'answer' | 'status' | 'policy' | 'import' | 'edit';

export class Disagreement extends Error {
  readonly rule: Rule;

  constructor(rule: Rule, message: string) {
    super(message);
    this.rule = rule;
  }
}

export type Calendars = ReadonlyMap<string, ReadonlyMap<string, { readonly text: EventText }>>;

export async function readCalendars(stage: Stage): Promise<Calendars> {
  const calendars = new Map<string, Awaited<ReturnType<Stage['eventsOf']>>>();
  for (const who of [...PEOPLE, ...ROOMS]) if (stage.find(who)) calendars.set(who, await stage.eventsOf(who));
  return calendars;
}

export function checkAgreement(stage: Stage, calendars: Calendars): void {
  for (const room of ROOMS) checkNoOverlap(room, calendars);
  checkNotCancelled(stage, calendars);
  for (const [uid, known] of stage.meetings) {
    const truth = calendars.get(known.organiser)?.get(uid)?.text;
    // Without its organiser's mailbox, or any trace of it there, a meeting stays as it is.
    if (!calendars.has(known.organiser) || (truth === undefined && known.mayBeLost)) continue;
    const planned = truth?.occurrences().filter(({ isCancelled }) => !isCancelled) ?? [];
    for (const who of [...PEOPLE, ...ROOMS].filter((each) => each !== known.organiser)) {
      const copy = calendars.get(who)?.get(uid)?.text;
      const about = { uid, who, known, planned };
      const isFormer = known.beganAlone && copy?.occurrences().every(({ isCancelled }) => isCancelled);
      if (copy === undefined || isFormer) checkWithoutCopy(stage, about, calendars.has(who));
      else checkCopy(about, copy.occurrences());
      const [given, shown] = [known.answers.get(who), truth?.master && answerOf(seriesOf(truth), who)];
      if (given !== undefined && shown !== undefined && shown !== given)
        throw new Disagreement('answer', `${who} has answered ${given} to ${uid}, but its organiser has ${shown}`);
    }
  }
}

/** While its organiser's mailbox lacks a meeting, only the old server can cancel it. */
function checkNotCancelled({ old, meetings }: Stage, calendars: Calendars): void {
  const waiting = [...old].filter(([uid, { versions }]) => !meetings.has(uid) && !versions.at(-1)?.isCancelled);
  for (const [uid] of waiting)
    for (const [who, events] of calendars)
      if (
        events
          .get(uid)
          ?.text.occurrences()
          .some(({ isCancelled }) => isCancelled)
      )
        throw new Disagreement('import', `${who} has ${uid} as cancelled before its organiser is imported`);
}

function seriesOf(text: EventText): Occurrence | undefined {
  const series = Object.assign(Object.create(text), { parts: [text.master] }) as EventText;
  return series.occurrences()[0];
}

const answerOf = (occurrence: Occurrence | undefined, who: string) => occurrence?.attendees.get(who)?.answer;
const isBooking = (occurrence: Occurrence, who: string): boolean =>
  !occurrence.isCancelled && answerOf(occurrence, who) !== 'DECLINED';

function checkNoOverlap(room: string, calendars: Calendars): void {
  const all = [...(calendars.get(room)?.values() ?? [])].flatMap(({ text }) => text.occurrences());
  const starts = all.filter((each) => isBooking(each, room)).map(({ startMs }) => startMs);
  const twice = starts.find((ms, at) => starts.slice(at + 1).some((other) => Math.abs(other - ms) < HOUR_MS));
  if (twice !== undefined) throw new Disagreement('overlap', `${room} is booked twice at ${stamp(twice)}`);
}

interface About {
  readonly uid: string;
  readonly who: string;
  readonly known: Known;
  /** The organiser's occurrences that are not cancelled. */
  readonly planned: readonly Occurrence[];
}

function checkCopy({ uid, who, known, planned }: About, held: readonly Occurrence[]): void {
  const isMember = PEOPLE.slice(-2).includes(who);
  const hers = planned.filter(({ attendees }) => attendees.has(who) || (isMember && attendees.has(TEAM)));
  if ((known.isReused || known.importedLate?.has(who)) && hers.length === 0) return;
  const describe = (all: readonly Occurrence[]): string =>
    all
      .filter((each) => isBooking(each, who))
      .map((each) => `${stamp(each.startMs)} ${answerOf(each, who) ?? 'NEEDS-ACTION'}`)
      .join(', ');
  if (describe(held) !== describe(hers))
    throw new Disagreement('agreement', `${who} has ${uid} as [${describe(held)}], not [${describe(hers)}]`);
  // A group's member who has never answered learns of others' answers only with the organiser's changes.
  for (const occurrence of hers.filter((each) => isBooking(each, who) && each.attendees.has(who)))
    for (const [other, { answer }] of held.find(({ id }) => id === occurrence.id)?.attendees ?? [])
      if ((answerOf(occurrence, other) ?? answer) !== answer)
        throw new Disagreement('agreement', `${who} has ${answer} for ${other} in ${uid} at ${stamp(occurrence.id)}`);
}

function checkWithoutCopy(stage: Stage, { uid, who, known, planned }: About, exists: boolean): void {
  const isNotImported = known.importedLate !== undefined && known.mayLack.has(who) && (PEOPLE.includes(who) || !exists);
  const mayHaveLost = isNotImported || (exists && PEOPLE.includes(who) && known.mayBeLost);
  for (const { attendees, id } of planned) {
    const { answer, status = '' } = attendees.get(who) ?? {};
    if ((answer === 'ACCEPTED' || answer === 'TENTATIVE') && !mayHaveLost)
      throw new Disagreement('agreement', `${who} lacks ${uid}, but its organiser has ${answer} for ${stamp(id)}`);
    const isExcused = known.mayLack.has(who) || stage.missingMail.has(who) || stage.recreated.has(who);
    if (answer === 'NEEDS-ACTION' && !isExcused && !/^[35]/.test(status))
      throw new Disagreement('status', `${who} has not got ${uid}, but its SCHEDULE-STATUS is ${status}`);
  }
}

/** A locked organiser's new title reaches nobody, since only mail brings text. */
export function checkTitleStopped(title: string, organiser: string, calendars: Calendars): void {
  for (const [who, events] of calendars)
    for (const { text } of who === organiser ? [] : events.values())
      if (text.occurrences().some((each) => each.title === title))
        throw new Disagreement('policy', `${who} has "${title}" from a locked organiser`);
}
