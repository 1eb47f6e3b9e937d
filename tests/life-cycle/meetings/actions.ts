/** Performs the steps of the meeting model on the product. */
import { isProblem } from '../../../src/base/problem.ts';
import { HOUR_MS } from '../../../src/base/units.ts';
import { putFromClient } from '../../../src/dav/front/editor-meetings.ts';
import { eventText } from '../../../src/dav/testing/dav-world.ts';
import { STORAGE_GROUPS } from '../world/names.ts';
import { Disagreement } from './agreement.ts';
import { EventText, idOf, linesOf, type Part, setLines, stamp, textOf, timeAt } from './calendar-text.ts';
import { migrationActions } from './migration.ts';
import { forgetUncertainTexts, shownText } from './own-edits.ts';
import type { OwnText, Stage } from './stage.ts';
import { type Kind, PEOPLE, ROOMS, type Step } from './steps.ts';

type Action = (stage: Stage, step: Step) => Promise<unknown>;

/** What a user may be told when a race has overtaken her request. */
const REFUSALS = ['RoomBooked', 'InvitationInvalid', 'MailboxFull', 'PreconditionFailed'];
const NOT_FOR_ATTENDEES = 'allowed-attendee-scheduling-object-change';
/** These steps change no answer. */
const WORDING: readonly Kind[] = ['retitle', 'relocate', 'annotate', 'moveCopy'];

export async function perform(stage: Stage, step: Step): Promise<void> {
  stage.hasMailFaults ||= step.kind in obstacles;
  forgetUncertainTexts(stage, step);
  try {
    await actions[step.kind](stage, step);
  } catch (error) {
    if (isProblem(error, NOT_FOR_ATTENDEES) && step.kind === 'moveCopy') return;
    if (isProblem(error, NOT_FOR_ATTENDEES)) throw new Disagreement('edit', `a valid change gets: ${error.message}`);
    if (!isProblem(error) || !REFUSALS.includes(error.code)) throw error;
    stage.transcript.push(`  refused: ${error.message}`);
  }
}

const attendeeLines = (addresses: readonly string[]): string[] => addresses.map((each) => `:mailto:${each}`);

/** `edit` returns what it has done, or undefined if it cannot. The action resolves with true if that was stored. */
function editing(
  asOrganiser: boolean,
  edit: (text: EventText, master: Part, step: Step) => string | undefined,
): Action {
  return async (stage, step) => {
    const known = stage.meetings.get(step.uid);
    const who = asOrganiser ? known?.organiser : step.who;
    if (!who || (!asOrganiser && who === known?.organiser)) return false;
    const event = (await stage.eventsOf(who)).get(step.uid);
    const done = event?.text.master && edit(event.text, event.text.master, step);
    if (!known || !event || !done) return false;
    if (!asOrganiser || step.kind === 'move') event.text.zone = step.zone;
    stage.transcript.push(`${who}: ${step.uid} ${done}, in ${event.text.zone ?? 'UTC'}`);
    if (!WORDING.includes(step.kind)) known.answers.clear();
    await stage.call('put', {
      ...(await stage.acting(event.target, step)),
      name: event.name,
      text: event.text.print(),
      ...(!asOrganiser && { ifMatch: [event.etag] }),
    });
    return true;
  };
}

function toggleExclusion(text: EventText, master: Part, day: number, mayReturn: boolean): string | undefined {
  const [id, { exclusions }] = [text.series[day], text];
  if (id === undefined || !textOf(master, 'RRULE') || (exclusions.includes(id) && !mayReturn)) return undefined;
  const after = exclusions.includes(id) ? exclusions.filter((each) => each !== id) : [...exclusions, id];
  if (text.series.every((each) => after.includes(each))) return undefined;
  setLines(
    master,
    'EXDATE',
    after.map((each) => `:${stamp(each)}`),
  );
  text.dropOverrides((each) => each === id);
  return `${after.includes(id) ? 'loses' : 'regains'} day ${day}`;
}

function rewording(field: string, word: string): Action {
  return (stage, step) =>
    editing(true, ({ parts }) => {
      stage.serial += 1;
      for (const part of parts) setLines(part, field, [`:${word} ${stage.serial}`]);
      return `gets ${word} ${stage.serial}`;
    })(stage, step);
}

const organiserActions = {
  async invite(stage, step) {
    const { uid, who, parties, hour, day, isOn } = step;
    const organiser = stage.meetings.get(uid)?.organiser ?? who;
    if (!stage.find(organiser) || (await stage.eventsOf(organiser)).has(uid)) return;
    if (stage.old.has(uid)) return;
    const attendees = parties.filter((each) => each !== organiser);
    const rule = isOn ? [`RRULE:FREQ=DAILY;COUNT=${day + 2}`] : [];
    stage.transcript.push(`${organiser}: ${uid} is at hour ${hour} ${rule.join()} with ${attendees.join(' ')}`);
    if (step.zone) stage.transcript.push(`  in ${step.zone}`);
    const before = stage.meetings.get(uid);
    const { mayLack = new Set<string>(), mayBeLost = false } = before ?? {};
    stage.meetings.set(uid, {
      organiser,
      answers: new Map(),
      mayLack,
      mayBeLost,
      isReused: mayBeLost,
      beganAlone: stage.isHubCutOff,
    });
    const lines = [`DTSTART:${stamp(timeAt(0, hour))}`, 'DURATION:PT1H', 'SUMMARY:first', ...rule];
    const target = await stage.acting(stage.target(organiser), step);
    const named = step.assistant?.namesHerself ? target.user.address : organiser;
    const people = [`ORGANIZER:mailto:${named}`, ...attendeeLines(attendees).map((each) => `ATTENDEE${each}`)];
    const text = Object.assign(new EventText(eventText(uid, ...lines, ...people)), { zone: step.zone }).print();
    const request = { ...target, name: `${uid}.ics`, text };
    await putFromClient(stage, request, stage.world.clock.wallMs());
  },
  move: editing(true, (text, master, { hour }) => {
    if (text.startMs === timeAt(0, hour)) return undefined;
    setLines(master, 'DTSTART', [`:${stamp(timeAt(0, hour))}`]);
    setLines(master, 'EXDATE', []);
    text.dropOverrides(() => true);
    return `moves to hour ${hour}`;
  }),
  resize: editing(true, (text, master, { day }) => {
    if (!textOf(master, 'RRULE')) return undefined;
    setLines(master, 'RRULE', [`:FREQ=DAILY;COUNT=${day + 2}`]);
    setLines(master, 'EXDATE', []);
    text.dropOverrides((id) => !text.series.includes(id));
    return `has ${day + 2} days, and no exclusions`;
  }),
  retitle: rewording('SUMMARY', 'title'),
  relocate: rewording('LOCATION', 'place'),
  moveOccurrence: editing(true, (text, _master, { day, hour }) => {
    const part = text.override(text.series[day]);
    if (part) setLines(part, 'DTSTART', [`:${stamp(timeAt(day, hour))}`]);
    return part && `day ${day} moves to hour ${hour}`;
  }),
  toggleOccurrence: editing(true, (text, master, { day }) => toggleExclusion(text, master, day, true)),
  changeParties: editing(true, (text, master, { parties, day, isOn }) => {
    const wanted = parties.filter((each) => !textOf(master, 'ORGANIZER')?.endsWith(`:${each}`));
    const occurrence = isOn ? undefined : text.override(text.series[day]);
    for (const part of occurrence ? [occurrence] : text.parts) {
      const lines = linesOf(part, 'ATTENDEE').map((line) => line.slice('ATTENDEE'.length));
      const lineOf = (address: string) =>
        lines.find((line) => line.endsWith(`:mailto:${address}`)) ?? `:mailto:${address}`;
      setLines(part, 'ATTENDEE', wanted.map(lineOf));
    }
    return `${occurrence ? `day ${day} ` : ''}is with ${wanted.join(' ')}`;
  }),
  toggleStatus: editing(true, ({ parts }, master) => {
    const status = textOf(master, 'STATUS') === 'CANCELLED' ? 'CONFIRMED' : 'CANCELLED';
    for (const part of parts) setLines(part, 'STATUS', [`:${status}`]);
    return `is ${status}`;
  }),
  delete: (stage, step) => deleteEvent(stage, stage.meetings.get(step.uid)?.organiser, step),
  async deleteCalendar(stage, { uid }) {
    const known = stage.meetings.get(uid);
    const event = known && (await stage.eventsOf(known.organiser)).get(uid);
    if (!event) return;
    stage.transcript.push(`${known.organiser}: ${uid} is deleted with its calendar`);
    known.answers.clear();
    const target = stage.target(known.organiser, { kind: 'calendar', name: `other${++stage.serial}` });
    await stage.call('createCollection', { ...target, properties: {} });
    const to = { collection: target.collection, name: event.name, mayOverwrite: false };
    await stage.call('move', { ...event.target, name: event.name, to });
    // The move's own check would otherwise run after the deletion, and do its work.
    if (stage.isQuiet) await stage.settle();
    await stage.call('deleteCollection', target);
  },
} satisfies Partial<Record<Kind, Action>>;

async function deleteEvent(stage: Stage, who: string | undefined, step: Step): Promise<void> {
  const { uid } = step;
  const event = who && (await stage.eventsOf(who)).get(uid);
  if (!event) return;
  stage.transcript.push(`${who}: ${uid} is deleted`);
  stage.meetings.get(uid)?.answers.clear();
  stage.meetings.get(uid)?.mayLack.add(who);
  await stage.call('remove', { ...(await stage.acting(event.target, step)), name: event.name });
}

async function respond(stage: Stage, step: Step, isForOne: boolean): Promise<void> {
  const { uid, who, answer, day } = step;
  const known = stage.meetings.get(uid);
  const event = known && who !== known.organiser && (await stage.eventsOf(who)).get(uid);
  const recurrenceIdMs = event && isForOne && event.text.series.length > 1 ? event.text.series[day] : undefined;
  if (!event || (isForOne && recurrenceIdMs === undefined)) return;
  stage.transcript.push(`${who}: ${uid} ${isForOne ? `day ${day} ` : ''}is ${answer}`);
  known.answers.delete(who);
  await stage.call('respond', { ...(await stage.acting(event.target, step)), uid, answer, recurrenceIdMs });
  const isSeries = !isForOne && event.text.master && textOf(event.text.master, 'STATUS') !== 'CANCELLED';
  if (isSeries && stage.isQuiet && stage.find(known.organiser) && PEOPLE.includes(who)) known.answers.set(who, answer);
}

/** Writes an attendee's own text into the whole series, or into one occurrence. */
async function annotate(stage: Stage, step: Step): Promise<void> {
  const { who, uid, hour, day, isOn } = step;
  const [field = '', value] = [['SUMMARY', 'LOCATION', 'DESCRIPTION'][hour], `own ${++stage.serial}`];
  const truth = (await stage.eventsOf(stage.meetings.get(uid)?.organiser ?? '')).get(uid)?.text;
  const isEarlier = (own: OwnText): boolean => own.who === who && own.uid === uid && own.field === field;
  const written = new Map<number | undefined, OwnText | undefined>();
  const isStored = await editing(false, (text) => {
    const occurrence = isOn ? undefined : text.override(text.series[day]);
    for (const part of occurrence ? [occurrence] : text.parts) {
      const [id, shown] = [idOf(part), textOf(part, field) ?? ''];
      const earlier = stage.ownTexts.find((own) => isEarlier(own) && own.value === shown && own.id === id);
      const [replaced, organisers] = [earlier?.replaced ?? shown, shownText(truth, { id, field })];
      // Mail that is under way may end the occurrence, and a text that the model has forgotten hides the organiser's.
      const isCertain = (id === undefined || stage.isQuiet) && !replaced.startsWith('own');
      written.set(id, isCertain ? { who, uid, id, field, value, replaced, organisers } : undefined);
      setLines(part, field, [`:${value}`]);
    }
    return `${occurrence ? `day ${day} ` : ''}gets the ${field} ${value}`;
  })(stage, step);
  if (!isStored) return;
  const others = stage.ownTexts.filter((own) => !isEarlier(own) || !written.has(own.id));
  stage.ownTexts = [...others, ...written.values().filter((own) => own !== undefined)];
}

const moveCopy = editing(false, (text, master, { day, hour, isOn }) => {
  const part = (isOn ? undefined : text.override(text.series[day])) ?? master;
  const start = text.occurrences().find(({ id }) => id === idOf(part))?.startMs ?? text.startMs;
  if (textOf(part, 'STATUS') === 'CANCELLED') return undefined;
  setLines(part, 'DTSTART', [`:${stamp(start + (hour + 1) * HOUR_MS)}`]);
  return `${part === master ? '' : `day ${day} `}is to begin ${hour + 1} h later`;
});

const attendeeActions = {
  annotate,
  async moveCopy(stage, step) {
    if (await moveCopy(stage, step)) throw new Disagreement('edit', `the move by ${step.who} is confirmed`);
  },
  leave: editing(false, (text, master, { day }) => {
    const kept = text.series.slice(0, day + 1);
    if (kept.length === text.series.length || kept.every((id) => text.exclusions.includes(id))) return undefined;
    setLines(master, 'RRULE', [`:FREQ=DAILY;COUNT=${kept.length}`]);
    text.dropOverrides((id) => !kept.includes(id));
    return `ends for her after day ${day}`;
  }),
  answer: (stage, step) => respond(stage, step, false),
  answerOccurrence: (stage, step) => respond(stage, step, true),
  deleteOccurrence: editing(false, (text, master, { day }) => toggleExclusion(text, master, day, false)),
  deleteCopy: (stage, step) => deleteEvent(stage, step.who, step),
} satisfies Partial<Record<Kind, Action>>;

/** Only for a mailbox that exists. */
function forMailbox(action: Action): Action {
  return async (stage, step) => stage.find(step.who) && (await action(stage, step));
}

function forgetAnswers({ meetings }: Stage): void {
  for (const { answers } of meetings.values()) answers.clear();
}

function mark(set: Set<string>, who: string, isOn: boolean): void {
  set[isOn ? 'add' : 'delete'](who);
}

const obstacles = {
  lock: forMailbox((stage, { who: Identity, isOn }) => {
    mark(stage.locked, Identity, isOn);
    return stage.run('Set-Mailbox', { Identity, AccountDisabled: isOn });
  }),
  limit: forMailbox((stage, { who: Identity, isOn }) =>
    stage.run('Set-Mailbox', { Identity, ExternalRecipientsPerHour: isOn ? '1' : 'unlimited' }),
  ),
  fill: forMailbox((stage, { who: Identity, isOn, settles }) => {
    if (isOn && !(stage.isQuiet && settles)) stage.missingMail.add(Identity);
    return stage.run('Set-Mailbox', { Identity, MessageLimit: isOn ? '1' : 'unlimited' });
  }),
  async reject(stage, { isOn, answer }) {
    if (stage.hasRule) await stage.run('Remove-TransportRule', { Identity: 'Stop' });
    stage.hasRule = isOn;
    const SubjectContainsWords =
      answer === 'ACCEPTED' ? ['Cancelled', 'Updated'] : ['Invitation', 'Accepted', 'Declined'];
    if (isOn)
      await stage.run('New-TransportRule', { Name: 'Stop', SubjectContainsWords, RejectMessageReasonText: 'No' });
  },
  discard: forMailbox((stage, { who: Mailbox, isOn }) => {
    if (isOn) stage.missingMail.add(Mailbox);
    return stage.run('Set-SieveScript', {
      Identity: 'own',
      Mailbox,
      Script: isOn ? 'discard;' : 'keep;',
      Active: true,
    });
  }),
} satisfies Partial<Record<Kind, Action>>;

const accidents = {
  remove: forMailbox(async (stage, { who: Identity, isOn }) => {
    forgetAnswers(stage);
    // The command waits for a hub to send the cancellations.
    if (stage.isHubCutOff) await stage.settle();
    await stage.run('Remove-Mailbox', { Identity, CancelMeetings: isOn });
    for (const { mayLack } of stage.meetings.values()) mayLack.add(Identity);
  }),
  async connect(stage, { who: Identity }) {
    if (stage.find(Identity) || stage.recreated.has(Identity)) return;
    for (const { mayLack } of stage.meetings.values()) mayLack.add(Identity);
    await stage.run('Connect-Mailbox', { Identity });
  },
  async recreateRoom(stage, { hour, isOn, storageGroup }) {
    const Identity = ROOMS[hour % ROOMS.length] as string;
    const guid = stage.find(Identity)?.guid;
    if (guid === undefined) return;
    await stage.run('Remove-Mailbox', { Identity: guid, Permanent: isOn });
    stage.recreated.add(Identity);
    await stage.create(Identity, storageGroup);
  },
  async backUp(stage) {
    stage.transcript.push('Both storage groups are backed up');
    for (const { log, store } of stage.world.groups)
      for (const { guid } of store.mailboxes()) stage.world.cluster.backups.set(`/${guid}`, log);
  },
  restore: forMailbox(async (stage, { who: Identity }) => {
    const Path = `/${stage.find(Identity)?.guid}`;
    if (!stage.world.cluster.backups.has(Path)) return;
    forgetAnswers(stage);
    await stage.run('Set-Mailbox', { Identity, MessageLimit: 'unlimited' });
    await stage.run('Restore-Mailbox', { Identity, Path });
  }),
  undelete: forMailbox(async (stage, { who: Identity }) => {
    forgetAnswers(stage);
    await stage.run('Set-Mailbox', { Identity, MessageLimit: 'unlimited' });
    await stage.run('Restore-RecoverableItems', { Identity });
  }),
  moveMailbox: forMailbox(async (stage, { who }) => {
    const TargetDatabase = STORAGE_GROUPS.find((name) => name !== stage.find(who)?.group.name);
    await stage.run('Move-Mailbox', { Identity: [who], TargetDatabase, Force: true });
    stage.world.cluster.backups.delete(`/${stage.find(who)?.guid}`);
  }),
  failOver(stage, { storageGroup }) {
    stage.transcript.push(`${storageGroup} fails over`);
    stage.keptRecords.set(storageGroup, stage.world.cluster.hosted(storageGroup).log.length + 1);
    return stage.world.failOver(storageGroup);
  },
  async loseRecords(stage, { storageGroup, day, hour }) {
    const group = stage.world.cluster.hosted(storageGroup);
    const count = Math.min(group.log.length - (stage.keptRecords.get(storageGroup) ?? 0), (1 + day) ** 2 * (1 + hour));
    if (count <= 0) return;
    stage.transcript.push(`${storageGroup} fails over, and loses ${count} records`);
    forgetAnswers(stage);
    for (const known of stage.meetings.values()) {
      known.mayBeLost = true;
      for (const each of [...PEOPLE, ...ROOMS]) known.mayLack.add(each);
    }
    group.loseLastRecords(count);
    await stage.world.failOver(storageGroup);
    await stage.world.finish(group.store.meetingChecks.add([{ kind: 'loss' }]));
    stage.keptRecords.set(storageGroup, group.log.length);
  },
  async cutOffHub(stage) {
    stage.transcript.push('The hub is cut off until all is quiet again');
    stage.isHubCutOff = true;
    stage.world.frontEnd.cutOffHub(true);
  },
} satisfies Partial<Record<Kind, Action>>;

const actions: Record<Kind, Action> = {
  ...organiserActions,
  ...attendeeActions,
  ...obstacles,
  ...accidents,
  ...migrationActions,
};
