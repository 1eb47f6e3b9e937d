/** The fields of an event's form for its times and its repetition. */
import type { InputHTMLAttributes } from 'preact';
import { useMemo, useRef } from 'preact/hooks';
import { t } from '../../parts/texts/calendar.ts';
import { CheckField, ChoiceField } from '../../self-service/forms.tsx';
import { addDays, browserZone, isDay, isInLastWeek, wallTimeIn, weekdayOf } from './dates.ts';
import { type Draft, type Repeat, spanOf, startsOnOtherDay, withStart } from './draft.ts';
import { firstWeekday, formats, monthDayText, repeatText, spanText, weekdayName } from './format.ts';

export interface DraftProps {
  readonly draft: Draft;
  readonly update: (change: Partial<Draft>) => void;
}

type InputProps = { label: string; type: 'date' | 'time' | 'number'; value: string; onChange: (value: string) => void };

function Input({ label, onChange, ...rest }: InputProps & Pick<InputHTMLAttributes, 'min' | 'max'>) {
  return (
    <label class="field">
      <span>{label}</span>
      <input
        required
        {...(rest as InputHTMLAttributes & { type: 'date' })}
        onInput={(input) => onChange(input.currentTarget.value)}
      />
    </label>
  );
}

export function TimeFields({ draft, update }: DraftProps) {
  const { isAllDay, zone, startDay, startTime, endDay, endTime } = draft;
  const span = spanOf(draft);
  const valid = useRef(draft);
  if (span) valid.current = draft;
  const zones = useMemo(() => {
    const names = [...new Set([zone, browserZone(), 'UTC', ...Intl.supportedValuesOf('timeZone')])];
    return names.map((name) => [name, name.replaceAll('_', ' ')] as const);
  }, []);
  const setStart = (start: Parameters<typeof withStart>[1]): void => update(withStart(draft, start, valid.current));
  return (
    <>
      <div class="field-row">
        <Input label={t.startDate} type="date" value={startDay} onChange={(day) => setStart({ startDay: day })} />
        {!isAllDay && (
          <Input label={t.startTime} type="time" value={startTime} onChange={(time) => setStart({ startTime: time })} />
        )}
      </div>
      <div class="field-row">
        <Input label={t.endDate} type="date" value={endDay} onChange={(day) => update({ endDay: day })} />
        {!isAllDay && (
          <Input label={t.endTime} type="time" value={endTime} onChange={(time) => update({ endTime: time })} />
        )}
      </div>
      <div class="field-row">
        <CheckField label={t.allDay} value={isAllDay} onChange={(value) => update({ isAllDay: value })} />
        {!isAllDay && (
          <ChoiceField label={t.zone} choices={zones} value={zone} onChange={(name) => update({ zone: name })} />
        )}
      </div>
      {span && !isAllDay && zone !== browserZone() && <p class="quiet">{t.inYourZone(spanText(span))}</p>}
      {draft.later?.usualTime && <p class="quiet">{t.movedFrom(spanText(draft.later.usualTime))}</p>}
    </>
  );
}

const FREQUENCIES = ['DAILY', 'WEEKLY', 'MONTHLY', 'YEARLY'] as const;

export function RepeatFields({ draft, before, update }: DraftProps & { before: Draft }) {
  const { repeat, customRule } = draft;
  const shownDay = isDay(draft.startDay) ? draft.startDay : before.startDay;
  // A moved occurrence does not move the days of its series.
  const usual = shownDay === before.startDay ? before.later?.usualTime : undefined;
  const day = usual ? wallTimeIn(usual.isAllDay ? browserZone() : draft.zone, usual.startMs).slice(0, 10) : shownDay;
  const choices = [
    ['', t.noRepeat] as const,
    ...FREQUENCIES.map((frequency) => [frequency, t.frequencies[frequency]] as const),
    ...(before.customRule ? [['custom', t.customRule] as const] : []),
  ];
  const choose = (choice: (typeof choices)[number][0]): void => {
    const first = { interval: 1, weekdays: [weekdayOf(day)], by: 'date' } as const;
    if (choice === '' || choice === 'custom') update({ repeat: null, customRule: choice ? before.customRule : null });
    else update({ repeat: { ...first, ...repeat, frequency: choice }, customRule: null });
  };
  const change = (part: Partial<Repeat>): void => update({ repeat: repeat && { ...repeat, ...part } });
  return (
    <>
      <div class="field-row">
        <ChoiceField
          label={t.repeat}
          choices={choices}
          value={repeat?.frequency ?? (customRule ? 'custom' : '')}
          onChange={choose}
        />
        {repeat && (
          <Input
            label={t.intervals[repeat.frequency]}
            type="number"
            min={1}
            max={999}
            value={String(repeat.interval || '')}
            onChange={(value) => change({ interval: Number(value) })}
          />
        )}
      </div>
      {repeat && <RepeatDays repeat={repeat} day={day} change={change} />}
      {repeat && <RepeatEnd repeat={repeat} day={day} change={change} />}
      {(repeat ?? customRule) && <p class="quiet">{repeatText(draft, day)}</p>}
      {startsOnOtherDay(before, draft) && <p class="notice weak">{t.startsOnOtherDay}</p>}
    </>
  );
}

interface RepeatProps {
  readonly repeat: Repeat;
  readonly day: string;
  readonly change: (part: Partial<Repeat>) => void;
}

function RepeatDays({ repeat, day, change }: RepeatProps) {
  const { frequency, weekdays, by } = repeat;
  if (frequency === 'DAILY') return null;
  if (frequency !== 'WEEKLY') {
    const mayBeLast = by === 'lastWeekday' || (isInLastWeek(day) && Number(day.slice(8)) <= 28);
    const kinds: Repeat['by'][] = mayBeLast ? ['date', 'weekday', 'lastWeekday'] : ['date', 'weekday'];
    const choices = kinds.map((kind) => [kind, monthDayText({ frequency, by: kind }, day)] as const);
    return <ChoiceField label={t.repeatOn} choices={choices} value={by} onChange={(kind) => change({ by: kind })} />;
  }
  const toggle = (weekday: number): void => {
    const others = weekdays.filter((each) => each !== weekday);
    if (others.length > 0) change({ weekdays: others.length < weekdays.length ? others : [...others, weekday] });
  };
  return (
    <fieldset class="weekdays" aria-label={t.repeatOn}>
      {Array.from({ length: 7 }, (_, at) => (firstWeekday + at) % 7).map((weekday) => (
        <button
          key={weekday}
          type="button"
          title={weekdayName(weekday)}
          aria-pressed={weekdays.includes(weekday)}
          onClick={() => toggle(weekday)}
        >
          {weekdayName(weekday, formats.weekday)}
        </button>
      ))}
    </fieldset>
  );
}

function RepeatEnd({ repeat: { count, until }, day, change }: RepeatProps) {
  const choose = (end: string): void =>
    change({ count: end === 'count' ? 10 : undefined, until: end === 'until' ? addDays(day, 90) : undefined });
  const end = count !== undefined ? 'count' : until !== undefined ? 'until' : 'never';
  return (
    <div class="field-row">
      <ChoiceField label={t.repeatEnd} choices={Object.entries(t.repeatEnds)} value={end} onChange={choose} />
      {until !== undefined && (
        <Input label={t.lastDay} type="date" min={day} value={until} onChange={(value) => change({ until: value })} />
      )}
      {count !== undefined && (
        <Input
          label={t.occurrences}
          type="number"
          min={1}
          max={9_999}
          value={String(count || '')}
          onChange={(value) => change({ count: Number(value) })}
        />
      )}
    </div>
  );
}
