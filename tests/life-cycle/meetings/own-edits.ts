/** What must hold of the texts that attendees write into their own copies (docs/guide/meetings.md). */
import { type Calendars, Disagreement } from './agreement.ts';
import { type EventText, textOf } from './calendar-text.ts';
import type { OwnText, Stage } from './stage.ts';
import { type Kind, PEOPLE, type Step, TEAM } from './steps.ts';

/** After these, a copy may have been lost, or the organiser's text may have changed and returned. */
const RESETTING: readonly Kind[] = ['invite', 'remove', 'connect', 'restore', 'undelete', 'loseRecords', 'updateOld'];
/** These may end an occurrence, and its text with it, before a later step brings it back. */
const ENDING: readonly Kind[] = ['move', 'resize', 'toggleOccurrence', 'changeParties', 'deleteOccurrence', 'leave'];

/** Call it before each step. A room loses its copy whenever it declines, so its text is checked only once. */
export function forgetUncertainTexts(stage: Stage, { kind, uid, who }: Step): void {
  const isUncertain = (own: OwnText): boolean =>
    !PEOPLE.includes(own.who) ||
    RESETTING.includes(kind) ||
    (own.uid === uid && kind === 'deleteCopy' && own.who === who) ||
    (own.uid === uid && own.id !== undefined && ENDING.includes(kind));
  stage.ownTexts = stage.ownTexts.filter((own) => !isUncertain(own));
}

/** Undefined if the copy lacks the part. */
export function shownText(text: EventText | undefined, { id, field }: Pick<OwnText, 'id' | 'field'>) {
  const part = text?.partFor(id);
  return part && (textOf(part, field) ?? '');
}

export function checkOwnTexts(stage: Stage, calendars: Calendars): void {
  stage.ownTexts = stage.ownTexts.filter((own) => {
    const { who, uid, id, field, value, replaced } = own;
    const shown = shownText(calendars.get(who)?.get(uid)?.text, own);
    if (shown === replaced)
      throw new Disagreement(
        'edit',
        `${who} has lost her ${field} of ${uid} ${id ?? ''}, which is still "${replaced}"`,
      );
    if (shown === value && isOverruled(stage, calendars, own))
      throw new Disagreement('edit', `${who} still has her ${field} of ${uid}, although its organiser has changed it`);
    return shown === value;
  });
}

/** Whether the organiser has changed the field since, and her mail must have arrived. */
function isOverruled({ meetings, hasMailFaults }: Stage, calendars: Calendars, own: OwnText): boolean {
  const truth = calendars.get(meetings.get(own.uid)?.organiser ?? '')?.get(own.uid)?.text;
  const part = truth?.partFor(own.id);
  if (hasMailFaults || !part || textOf(part, 'STATUS') === 'CANCELLED') return false;
  const names = PEOPLE.slice(-2).includes(own.who) ? [own.who, TEAM] : [own.who];
  const isInvited = part.lines.some(
    (line) => line.startsWith('ATTENDEE') && names.some((name) => line.endsWith(`:${name}`)),
  );
  return isInvited && ![own.replaced, own.organisers].includes(shownText(truth, own));
}
