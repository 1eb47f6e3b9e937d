/**
 * Draws sequences of meeting steps. A step is plain data, and does nothing if its meeting or its mailbox is missing, so
 * a sequence can be drawn before it runs, and shrunk by leaving steps out.
 */
import { SeededRandom } from '../../../src/base/random.ts';
import { FRIEND, STORAGE_GROUPS } from '../world/names.ts';
import { ZONES } from './calendar-text.ts';

export const PEOPLE = ['anna@a.test', 'bo@a.test', 'cy@a.test', 'dora@a.test'];
export const ROOMS = ['fjord@a.test', 'lake@a.test'];
/** Its members are the last two people. */
export const TEAM = 'team@a.test';
/** Few, so that bookings collide. A series is daily. */
export const [HOURS, DAYS] = [3, 4];
const MEETINGS = 3;
const STEPS = 24;

/** Every step has all arguments, of which its kind uses some. */
export interface Step {
  readonly kind: Kind;
  readonly uid: string;
  /** A person or a room. */
  readonly who: string;
  readonly parties: readonly string[];
  readonly storageGroup: string;
  readonly hour: number;
  readonly day: number;
  readonly answer: 'ACCEPTED' | 'TENTATIVE' | 'DECLINED';
  readonly isOn: boolean;
  /** False: the next step follows before the mail of this one has arrived. */
  readonly settles: boolean;
  /** In which the client writes. An organiser's uses it for a new time, and an attendee's for all. Undefined: UTC. */
  readonly zone?: string;
  /** Acts for the calendar's owner, with a share or with full access. Her client may name her as the organiser. */
  readonly assistant?: { readonly address: string; readonly isDelegate: boolean; readonly namesHerself: boolean };
}

const WEIGHTS = {
  invite: 3,
  move: 4,
  resize: 2,
  retitle: 2,
  moveOccurrence: 3,
  toggleOccurrence: 3,
  changeParties: 3,
  toggleStatus: 2,
  delete: 3,
  deleteCalendar: 1,
  answer: 5,
  answerOccurrence: 2,
  deleteOccurrence: 2,
  deleteCopy: 2,
  lock: 4,
  limit: 2,
  fill: 3,
  reject: 2,
  discard: 1,
  remove: 2,
  connect: 2,
  recreateRoom: 1,
  backUp: 2,
  restore: 3,
  undelete: 3,
  moveMailbox: 1,
  failOver: 2,
  loseRecords: 2,
  cutOffHub: 1,
};
const EDIT_WEIGHTS = { relocate: 3, annotate: 9, moveCopy: 2, leave: 1 };
export type Kind = keyof typeof WEIGHTS | keyof typeof EDIT_WEIGHTS | 'planOld' | 'updateOld' | 'importMailbox';

/** Lower seeds keep the sequences with which they have found faults. */
export const FIRST_SEED_WITH_IMPORTS = 7_500_000;
export const FIRST_SEED_WITH_ASSISTANTS = 100_000_000;
export const FIRST_SEED_WITH_EDITS = 1_000_000_000;

/** Each sequence leaves some kinds out and favours others, so that rare combinations come up. */
export function drawSteps(seed: number): Step[] {
  const random = new SeededRandom(seed);
  const oneOf = <T>(choices: readonly T[]): T => choices[random.below(choices.length)] as T;
  const chance = (percent: number): boolean => random.below(100) < percent;
  const hasEdits = seed >= FIRST_SEED_WITH_EDITS;
  const urn = Object.entries({ ...WEIGHTS, ...(hasEdits && EDIT_WEIGHTS) }).flatMap(([kind, weight]) =>
    Array<Kind>(weight * oneOf([0, 1, 1, 3])).fill(kind as Kind),
  );
  // Most faults need several steps on the same mailbox.
  const favoured = [oneOf(PEOPLE), oneOf(PEOPLE), oneOf(ROOMS)];
  const draw = (kind: Kind, uid = oneOf([0, 0, 1, random.below(MEETINGS)])): Step => ({
    kind,
    uid: `m${uid}`,
    who: oneOf(
      kind === 'invite' ? [favoured[0] as string, oneOf(PEOPLE)] : chance(75) ? favoured : [...PEOPLE, ...ROOMS],
    ),
    parties: [...PEOPLE, ...ROOMS, TEAM, FRIEND].filter((each) => chance(favoured.includes(each) ? 85 : 30)),
    storageGroup: oneOf(STORAGE_GROUPS),
    hour: random.below(HOURS),
    day: random.below(DAYS),
    answer: oneOf(['ACCEPTED', 'ACCEPTED', 'TENTATIVE', 'DECLINED'] as const),
    isOn: chance(70),
    settles: chance(70),
    ...(seed >= FIRST_SEED_WITH_ASSISTANTS &&
      chance(40) && { assistant: { address: oneOf(PEOPLE), isDelegate: chance(50), namesHerself: chance(70) } }),
    ...(hasEdits && chance(70) && { zone: oneOf(ZONES) }),
  });
  if (seed >= FIRST_SEED_WITH_IMPORTS && chance(60)) {
    const moving = (): Kind => oneOf(['importMailbox', 'importMailbox', 'importMailbox', 'updateOld']);
    const rest = Array.from({ length: STEPS - 2 }, (_, at) =>
      draw(chance(at < 8 ? 75 : 20) ? moving() : oneOf([...urn, 'invite'])),
    );
    return [draw('planOld', 0), draw('planOld', 1), ...rest];
  }
  const opening = [draw('invite', 0), draw('invite', 1), draw('answer', 0), draw('backUp')];
  if (hasEdits) opening.push(draw('annotate', 0));
  return [...opening, ...Array.from({ length: STEPS - opening.length }, () => draw(oneOf([...urn, 'invite'])))];
}
