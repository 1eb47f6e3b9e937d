/** The filter form above a log. The filter is part of the address, so that other pages can link to a search. */
import { useState } from 'preact/hooks';
import type { Given } from '../command-line.ts';
import { type Query, useQuery } from '../query.ts';
import { addressOf, type Route } from '../route.ts';
import { commandCalled, useSession } from '../session.ts';
import type { FieldSpec } from '../task.ts';
import { givenOf } from '../task-input.ts';
import { Field } from './field.tsx';

export interface LogSpec {
  readonly command: string;
  readonly fields: readonly FieldSpec[];
  /** The parameters for the start and the end of the period. */
  readonly period: readonly [string, string];
  /** The default is From and Until. */
  readonly periodLabels?: readonly [string, string];
}

/** Returns the form, and the query that it has last submitted. */
export function useLogSearch(
  { command, fields, period, periodLabels = ['From', 'Until'] }: LogSpec,
  place: Route,
  fixed: Given = {},
) {
  const session = useSession();
  const properties = commandCalled(session, command)?.parameters.properties ?? {};
  const [typed, setTyped] = useState(place.query);
  const [asked, setAsked] = useState(place.query);
  const query: Query = useQuery(command, { ...givenOf(properties, asked), ...fixed });
  const submit = (event: Event): void => {
    event.preventDefault();
    history.replaceState(null, '', addressOf(place.page, place.detail, typed));
    setAsked(typed);
    session.refresh();
  };
  const times = period.map((name, index) => ({ name, label: periodLabels[index] ?? name, kind: 'time' as const }));
  const form = (
    <form class="panel filter" aria-label="Filter" onSubmit={submit}>
      {[...fields, ...times].map((field) => (
        <Field
          key={field.name}
          {...field}
          property={properties[field.name] ?? {}}
          unset="Any"
          value={typed[field.name] ?? ''}
          onType={(value) => setTyped((now) => ({ ...now, [field.name]: value }))}
        />
      ))}
      <button type="submit">Apply filter</button>
    </form>
  );
  return { form, query };
}
