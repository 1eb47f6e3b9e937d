/** The search for events: its field, and the results from the user's own calendars and the ticked shared ones. */
import { useLayoutEffect, useState } from 'preact/hooks';
import { t } from '../../../parts/texts/calendar.ts';
import { callAction } from '../../client/actions.ts';
import { useObserved } from '../../client/observable.ts';
import { errorText } from '../../client/responses.ts';
import { type Collection, collections, idOf, labelOf, refOf } from '../../collections/collections.ts';
import { Pending, Placeholder } from '../../ui/placeholder.tsx';
import { SearchField } from '../../ui/search-field.tsx';
import { useLoaded } from '../../ui/use-loaded.tsx';
import { browserZone } from '../dates.ts';
import { EventButton } from '../event-button.tsx';
import { type CalendarEvent, inCalendar } from '../events.ts';
import { isShown, shownCalendars } from '../preferences.ts';

/** A search reads whole calendars, so it waits for Enter. */
export function EventSearchField({ search, onSearch }: { search: string; onSearch: (text: string) => void }) {
  const [text, setText] = useState(search);
  useLayoutEffect(() => setText(search), [search]);
  const change = (typed: string): void => {
    setText(typed);
    if (typed === '') onSearch('');
  };
  const submit = (): void => onSearch(text.trim());
  return <SearchField label={t.search} text={text} onChange={change} onSubmit={submit} />;
}

/** One calendar at a time, because the server limits a user's concurrent requests. One that fails hides no other. */
async function load(calendars: readonly Collection[], text: string, signal: AbortSignal) {
  const [events, faults]: [CalendarEvent[], string[]] = [[], []];
  for (const calendar of calendars) {
    try {
      const request = { collection: refOf(calendar), zone: browserZone(), text };
      const found = await callAction('search-events', request, { signal, mayBeSlow: true });
      events.push(...inCalendar(calendar, found.events));
      if (!found.isComplete) faults.push(`${labelOf(calendar)}: ${t.moreResults}`);
    } catch (error) {
      faults.push(`${labelOf(calendar)}: ${errorText(error)}`);
    }
  }
  return { events: events.sort((one, other) => one.startMs - other.startMs), faults };
}

export function SearchResults({ search, nowMs }: { search: string; nowMs: number }) {
  useObserved(shownCalendars);
  const readable = collections.ofKind('calendar').filter(({ access }) => access !== 'freeBusy');
  const calendars = readable.filter((each) => each.isOwn || isShown(each));
  const state = calendars.map((each) => idOf(each) + each.syncToken).join();
  const { value, status } = useLoaded((signal) => load(calendars, search, signal), [state]);
  if (value === undefined || collections.all === undefined || (status && value.events.length === 0))
    return <Pending error={collections.error} onRetry={() => void collections.refresh()} />;
  const { coming = [], past = [] } = Object.groupBy(value.events, ({ endMs }) => (endMs > nowMs ? 'coming' : 'past'));
  const groups = [
    [t.resultGroups.coming, coming],
    [t.resultGroups.past, past.toReversed()],
  ] as const;
  return (
    <div class="calendar-content">
      {[...value.faults, ...(calendars.length < readable.length ? [t.notSearched] : [])].map((text) => (
        <p key={text} class="notice weak" role="status">
          {text}
        </p>
      ))}
      {value.events.length === 0 ? (
        <Placeholder icon="search" title={t.noResults} />
      ) : (
        <div class="agenda-view">
          {groups
            .filter(([, events]) => events.length > 0)
            .map(([heading, events]) => (
              <section key={heading}>
                <h2>{heading}</h2>
                <div>
                  {events.map((event) => (
                    <EventButton key={event.id} event={event} shape="row" hasDate />
                  ))}
                </div>
              </section>
            ))}
        </div>
      )}
    </div>
  );
}
