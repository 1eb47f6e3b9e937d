/** Loads when attendees are busy, and which dates of a meeting that conflicts with. */
import { useEffect, useState } from 'preact/hooks';
import { t } from '../../parts/texts/calendar.ts';
import type { InputOf, OutputOf } from '../../self-service/server.ts';
import { callAction } from '../client/actions.ts';
import { addDays, dayOf, lastDayOf, type Span, spanOfDays } from './dates.ts';
import { formats, spanText } from './format.ts';
import { calendarLimits as limits } from './limits.ts';

export type Availability = OutputOf<'availability'>[number];
export type Conflicts = OutputOf<'conflicts'>[number];
/** The event and its occurrences that the user is changing. */
export type Edited = NonNullable<InputOf<'availability'>['except']>;

/**
 * The results for `question` by address. One is null if it cannot be known, and absent while it is loading. Nothing is
 * loaded without a question.
 */
function useByAddress<Question, Result>(
  addresses: readonly string[],
  question: Question | undefined,
  delayMs: number,
  ask: (input: Question & { addresses: string[] }, signal: AbortSignal) => Promise<readonly Result[]>,
): Map<string, Result | null> {
  const [known, setKnown] = useState({ key: '', byAddress: new Map<string, Result | null>() });
  const key = JSON.stringify(question ?? null);
  const byAddress = known.key === key ? known.byAddress : new Map<string, Result | null>();
  useEffect(() => {
    const asked = addresses.filter((address) => !byAddress.has(address)).slice(0, limits.availabilityAddresses);
    if (question === undefined || asked.length === 0) return undefined;
    const stop = new AbortController();
    const store = (found: readonly Result[]): void => {
      const entries = asked.map((address, at) => [address, found[at] ?? null] as const);
      if (!stop.signal.aborted) setKnown({ key, byAddress: new Map([...byAddress, ...entries]) });
    };
    const load = () => void ask({ ...question, addresses: asked }, stop.signal).then(store, () => store([]));
    const timer = setTimeout(load, delayMs);
    return () => {
      clearTimeout(timer);
      stop.abort();
    };
  }, [key, addresses.join(), known]);
  return byAddress;
}

/** The busy time on the days of `span`, without that of the edited event. */
export function useAvailability(addresses: readonly string[], span: Span | undefined, except: Edited | undefined) {
  const first = span && dayOf(span.startMs);
  const days = first && spanOfDays(first, [lastDayOf(span), addDays(first, limits.availabilityDays)].sort()[0]!);
  const question = days ? { range: { startMs: days.startMs, endMs: days.endMs }, except } : undefined;
  return useByAddress(addresses, question, limits.availabilityDelayMs, (input, signal) =>
    callAction('availability', input, { signal }),
  );
}

/** The conflicts of all future occurrences. */
export function useConflicts(addresses: readonly string[], question?: Omit<InputOf<'conflicts'>, 'addresses'>) {
  return useByAddress(addresses, question, limits.conflictsDelayMs, (input, signal) =>
    callAction('conflicts', input, { signal, mayBeSlow: true }),
  );
}

/** Empty if nothing stands in the way. */
export function obstacleText({ count, first, horizonMs }: NonNullable<Conflicts>): string {
  if (horizonMs !== undefined) return t.beyondHorizon(formats.days.format(horizonMs));
  return first ? t.busyOn(spanText(first), count - 1) : '';
}
