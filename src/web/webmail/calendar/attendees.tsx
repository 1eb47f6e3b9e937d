/** The attendees and rooms of an event's form, each with its answer and a strip of its busy time. */
import { useEffect, useId, useState } from 'preact/hooks';
import { t } from '../../parts/texts/calendar.ts';
import { t as compose } from '../../parts/texts/compose.ts';
import { ChoiceField } from '../../self-service/forms.tsx';
import type { OutputOf } from '../../self-service/server.ts';
import { callAction } from '../client/actions.ts';
import type { EmailAddress } from '../client/types.ts';
import type { Collection } from '../collections/collections.ts';
import type { Group } from '../collections/groups.ts';
import { isValidAddress, parseAddresses } from '../compose/draft/addresses.ts';
import { Suggestion } from '../compose/recipient-field.tsx';
import { suggestionKey, useRecipientSuggestions } from '../compose/suggestions.ts';
import { IconButton } from '../ui/controls.tsx';
import {
  type Availability,
  type Conflicts,
  type Edited,
  obstacleText,
  useAvailability,
  useConflicts,
} from './availability.ts';
import { DAY_MINUTES, dayOf, daysBetween, lastDayOf, minutesOf, moveSpan, type Span, timeOn } from './dates.ts';
import { type Attendee, changesOf, type Draft, spanOf } from './draft.ts';
import type { CalendarEvent } from './events.ts';
import { formats, timesText } from './format.ts';
import type { DraftProps } from './time-fields.tsx';

/** The address is always shown, because anybody can use any name. */
export function Person({ name, address, isOptional }: { name: string; address: string; isOptional?: boolean }) {
  return (
    <span class="named" title={address}>
      <bdi>{name || address}</bdi> {name && name !== address && <bdi class="quiet">{address}</bdi>}
      {isOptional && <span class="quiet"> ({t.optional})</span>}
    </span>
  );
}

type Answer = Pick<Attendee, 'answer'> & Partial<Pick<Attendee, 'isUndelivered' | 'failure'>>;

/** An attendee may have answered an earlier version, and not have got the latest. */
export function AnswerBadge({ attendee: { answer, isUndelivered, failure } }: { attendee: Answer }) {
  const known = (['ACCEPTED', 'TENTATIVE', 'DECLINED'] as const).find((each) => each === answer);
  if (isUndelivered) return <span class="badge bad">{failure ? t.failures[failure] : t.undelivered}</span>;
  if (known === undefined) return <span class="badge">{t.states.unanswered}</span>;
  return (
    <span class={`badge ${{ ACCEPTED: 'good', TENTATIVE: 'weak', DECLINED: 'bad' }[known]}`}>{t.answers[known]}</span>
  );
}

interface Props extends DraftProps {
  readonly before: Draft;
  readonly calendar: Collection;
  readonly event: CalendarEvent | undefined;
  readonly edited: Edited;
}

/** A series may have begun long ago, so the day of the occurrence that the user has opened is checked. */
function checkedSpan(draft: Draft, before: Draft, event: CalendarEvent | undefined): Span | undefined {
  const [chosen, original] = [spanOf(draft), spanOf(before)];
  if (!chosen || !original || !event || draft.startDay !== before.startDay) return chosen;
  return moveSpan(chosen, daysBetween(dayOf(original.startMs), dayOf(event.startMs)), 0);
}

/** A series is compared on all its dates. Rooms always are, because they also refuse dates that are too far ahead. */
function useStrips({ draft, before, event, edited }: Props, people: readonly { address: string; isRoom?: boolean }[]) {
  const span = checkedSpan(draft, before, event);
  const invited = draft.attendees.length === 0 ? [] : people;
  const addresses = invited.map(({ address }) => address);
  const known = useAvailability(addresses, span, event && edited);
  const repeats = (draft.repeat ?? draft.customRule) !== null;
  const compared = invited.flatMap(({ address, isRoom }) => (repeats || isRoom ? address : []));
  const { time, repeat } = changesOf(before, draft, event === undefined);
  const conflicts = useConflicts(compared, span && { ...edited, changes: { time, repeat } });
  return (address: string): StripProps => ({
    span,
    availability: known.get(address),
    conflicts: compared.includes(address) && conflicts.get(address),
  });
}

const isMissing = ({ answer, isUndelivered }: Attendee): boolean => answer === 'DECLINED' || isUndelivered;

/** An attendee without an answer gets an invitation when the form is saved. */
const toBeAsked = (attendee: Omit<Attendee, 'answer' | 'isUndelivered'>): Attendee => ({
  ...attendee,
  answer: '',
  isUndelivered: false,
});

export function Attendees(props: Props) {
  const { draft, before, update, calendar, event } = props;
  const { attendees } = draft;
  const self = { address: calendar.ownerAddress.toLowerCase(), name: calendar.ownerName };
  const [rooms, setRooms] = useState<OutputOf<'rooms'>>([]);
  useEffect(() => void callAction('rooms', {}).then(setRooms, console.warn), []);
  const span = checkedSpan(draft, before, event);
  const stripOf = useStrips(props, [self, ...attendees]);
  const add = (people: readonly EmailAddress[]): void => {
    const all = new Map(attendees.map((attendee) => [attendee.address, attendee]));
    let { location } = draft;
    for (const { name, email } of people) {
      const address = email.toLowerCase();
      const room = rooms.find((each) => each.address === address);
      const added = { address, name: room?.name ?? name ?? '', isRoom: room !== undefined, isOptional: false };
      const earlier = before.attendees.find((each) => each.address === address);
      if (address !== self.address && !all.has(address))
        all.set(address, earlier && !isMissing(earlier) ? earlier : toBeAsked(added));
      location ||= room?.name ?? '';
    }
    update({ attendees: [...all.values()], location });
  };
  const remove = ({ address, name, isRoom }: Attendee): void =>
    update({
      attendees: attendees.filter((each) => each.address !== address),
      ...(isRoom && draft.location === name && { location: '' }),
    });
  const replace = (one: Attendee): void =>
    update({ attendees: attendees.map((each) => (each.address === one.address ? one : each)) });
  const freeRooms = rooms.filter((room) => !attendees.some(({ address }) => address === room.address));
  const roomChoices = [['', t.chooseRoom] as const, ...freeRooms.map(({ address, name }) => [address, name] as const)];
  return (
    <>
      <AddAttendee chosen={[self, ...attendees].map(({ address }) => ({ name: null, email: address }))} add={add} />
      {rooms.length > 0 && (
        <ChoiceField
          label={t.room}
          choices={roomChoices}
          value=""
          onChange={(email) => email && add([{ name: null, email }])}
        />
      )}
      {attendees.length > 0 && (
        <ul class="attendees" aria-label={t.attendees}>
          {span && <Scale span={span} />}
          <li>
            <Person {...self} /> <span class="badge">{t.organiser}</span>
            <Strip {...stripOf(self.address)} />
          </li>
          {attendees.map((attendee) => (
            <li key={attendee.address}>
              <AttendeeControls attendee={attendee} replace={replace} remove={remove} />
              <Strip {...stripOf(attendee.address)} />
            </li>
          ))}
        </ul>
      )}
    </>
  );
}

function AttendeeControls(props: { attendee: Attendee } & Record<'replace' | 'remove', (one: Attendee) => void>) {
  const { attendee, replace, remove } = props;
  const { name, address, isOptional } = attendee;
  return (
    <>
      <Person name={name} address={address} />
      {attendee.answer !== '' && <AnswerBadge attendee={attendee} />}
      {isMissing(attendee) && (
        <button type="button" class="small" onClick={() => replace(toBeAsked(attendee))}>
          {t.askAgain}
        </button>
      )}
      {!attendee.isRoom && (
        <button
          type="button"
          class="small"
          aria-pressed={isOptional}
          onClick={() => replace({ ...attendee, isOptional: !isOptional })}
        >
          {t.optional}
        </button>
      )}
      <IconButton icon="close" label={compose.remove(address)} onClick={() => remove(attendee)} />
    </>
  );
}

interface InviteProps {
  readonly chosen: readonly EmailAddress[];
  readonly add: (people: readonly EmailAddress[]) => void;
}

function useInviteField({ chosen, add }: InviteProps) {
  const [{ typed, highlighted }, setState] = useState<{ typed: string; highlighted?: number }>({ typed: '' });
  const suggestions = useRecipientSuggestions(highlighted === undefined ? '' : typed.trim(), chosen);
  const [index, count] = [highlighted ?? -1, suggestions.length];
  const take = (people: readonly EmailAddress[]): void => {
    const isComplete = people.every((person) => isValidAddress(person));
    if (isComplete && people.length > 0) add(people);
    setState({ typed: isComplete ? '' : typed });
  };
  const [omitted, setOmitted] = useState('');
  const choose = (suggestion: EmailAddress | Group): void => {
    const { addresses, unreachable } =
      'email' in suggestion ? { addresses: [suggestion], unreachable: [] } : suggestion;
    const invalid = addresses.filter((each) => !isValidAddress(each)).map(({ name, email }) => name ?? email);
    setOmitted([...unreachable, ...invalid].join(', '));
    take(addresses.filter(isValidAddress));
  };
  const onKeyDown = (press: KeyboardEvent): void => {
    const { key } = press;
    if (press.isComposing) return;
    if (key === 'Enter' && suggestions[index]) choose(suggestions[index]);
    else if (key === 'Enter') take(parseAddresses(typed));
    else if (key === 'ArrowDown') setState({ typed, highlighted: (index + 1) % Math.max(1, count) });
    else if (key === 'ArrowUp') setState({ typed, highlighted: (index > 0 ? index : count) - 1 });
    else if (key === 'Escape' && count > 0) setState({ typed });
    else return;
    press.preventDefault();
  };
  // A complete address must not be replaced by a longer one that starts the same.
  const onInput = ({ currentTarget: { value } }: { currentTarget: HTMLInputElement }): void =>
    setState({ typed: value, highlighted: /@.*\..{2}/.test(value) ? -1 : 0 });
  const handlers = { onInput, onKeyDown, onBlur: () => take(parseAddresses(typed)) };
  return { typed, suggestions, index, count, omitted, choose, handlers };
}

export function AddAttendee({ label = t.invite, ...props }: InviteProps & { label?: string }) {
  const id = useId();
  const { typed, suggestions, index, count, omitted, choose, handlers } = useInviteField(props);
  return (
    <div class="field add-attendee">
      <label for={id}>{label}</label>
      <input
        id={id}
        // Text that is not an address blocks the form, so that nobody is left out unnoticed.
        ref={(input) => input?.setCustomValidity(parseAddresses(typed).every(isValidAddress) ? '' : t.noAddress)}
        type="text"
        role="combobox"
        inputMode="email"
        autoComplete="off"
        autoCapitalize="none"
        spellcheck={false}
        placeholder={t.nameOrAddress}
        aria-autocomplete="list"
        aria-expanded={count > 0}
        aria-controls={`${id}-list`}
        aria-activedescendant={suggestions[index] && `${id}-${index}`}
        value={typed}
        {...handlers}
      />
      <div id={`${id}-list`} class="suggestions" role="listbox" aria-label={compose.suggestions} hidden={count === 0}>
        {suggestions.map((address, at) => (
          <Suggestion
            key={suggestionKey(address)}
            id={`${id}-${at}`}
            address={address}
            isSelected={at === index}
            onChoose={() => choose(address)}
          />
        ))}
      </div>
      {omitted && (
        <p class="notice weak" role="status">
          {compose.withoutAddress(omitted)}
        </p>
      )}
    </div>
  );
}

/** The first day's working hours, or all of it if the meeting is outside them. In minutes of the clock. */
function windowOf(span: Span) {
  const day = dayOf(span.startMs);
  const isUsual = lastDayOf(span) === day && minutesOf(span.startMs) >= 7 * 60 && span.endMs <= timeOn(day, 19 * 60);
  const [from, to] = isUsual ? [7 * 60, 19 * 60] : [0, DAY_MINUTES];
  const [fromMs, toMs] = [timeOn(day, from), timeOn(day, to)];
  const offset = (ms: number): number =>
    ms <= fromMs ? 0 : ms >= toMs ? 100 : ((minutesOf(ms) - from) / (to - from)) * 100;
  const place = ({ startMs, endMs }: Omit<Span, 'isAllDay'>) => ({
    left: `${offset(startMs)}%`,
    width: `${offset(endMs) - offset(startMs)}%`,
  });
  return { place, marks: [0, 1, 2, 3].map((at) => timeOn(day, from + (at * (to - from)) / 4)) };
}

function Scale({ span }: { span: Span }) {
  return (
    <li>
      <strong>{t.availabilityOn(formats.date.format(span.startMs))}</strong>
      <div class="busy-scale" aria-hidden="true">
        {windowOf(span).marks.map((ms) => (
          <span key={ms}>{formats.time.format(ms)}</span>
        ))}
      </div>
    </li>
  );
}

interface StripProps {
  readonly span: Span | undefined;
  readonly availability: Availability | undefined;
  /** For all occurrences. False if the day's busy time says everything. */
  readonly conflicts: Conflicts | undefined | false;
}

function Strip({ span, availability, conflicts }: StripProps) {
  if (span === undefined) return null;
  const { place } = windowOf(span);
  const periods = availability?.periods ?? [];
  const overlapping = periods.filter(({ startMs, endMs }) => startMs < span.endMs && endMs > span.startMs);
  const obstacle = conflicts ? obstacleText(conflicts) : '';
  const untilMs = conflicts ? conflicts.comparedUntilMs : undefined;
  const verdict = () => {
    if (overlapping.length > 0 || obstacle) return ['bad', t.conflict];
    if (availability === undefined || conflicts === undefined) return ['', '…'];
    return availability === null || conflicts === null ? ['', t.unknown] : ['good', t.available];
  };
  const [look, text] = verdict();
  return (
    <>
      <div class="busy-line">
        <div class="busy-strip">
          {periods.map((period) => (
            <i
              key={period.startMs}
              style={place(period)}
              title={timesText(period)}
              data-type={period.type}
              data-conflict={overlapping.includes(period)}
            />
          ))}
          <b style={place(span)} />
        </div>
        <span class={look}>{text}</span>
      </div>
      {(obstacle || untilMs !== undefined) && (
        <p class="busy-note quiet">
          {obstacle} {untilMs !== undefined && t.comparedUntil(formats.days.format(untilMs))}
        </p>
      )}
    </>
  );
}
