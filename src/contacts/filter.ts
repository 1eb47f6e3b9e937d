/** Evaluates an address book query on one card (RFC 6352 10.4 and 10.5). */
import { COLLATIONS, containsText } from '../calendar/text-match.ts';
import { type Card, joinCard } from './card.ts';
import type { CardFilter, CardRequest } from './filter-schema.ts';
import { type Property, parameterValues, unescapeText } from './property.ts';

type PropFilter = CardFilter['propFilters'][number];
type ParamFilter = NonNullable<PropFilter['paramFilters']>[number];
type TextMatch = NonNullable<ParamFilter['textMatch']>;

export function matchesCard(card: Card, filter: CardFilter): boolean {
  return combine(filter.test, filter.propFilters, (propFilter) => {
    const name = propFilter.name.toUpperCase();
    const named = card.properties.filter((property) => property.name === name || groupedName(property) === name);
    if (propFilter.isNotDefined === true) return named.length === 0;
    return named.some((property) => matchesProperty(property, propFilter));
  });
}

/** VERSION is always returned, since a client cannot parse the card without it. */
export function selectCardData(card: Card, request: CardRequest): string {
  if (request.properties.length === 0) return joinCard(card.properties);
  const wanted = new Map(request.properties.map((entry) => [entry.name.toUpperCase(), entry]));
  return joinCard(
    card.properties.flatMap((property) => {
      if (property.name === 'VERSION') return [property];
      const entry = wanted.get(groupedName(property)) ?? wanted.get(property.name);
      if (entry === undefined) return [];
      return [entry.noValue === true ? { ...property, value: '' } : property];
    }),
  );
}

function groupedName({ group, name }: Property): string {
  return `${group}.${name}`;
}

function combine<T>(test: CardFilter['test'], items: readonly T[], matches: (item: T) => boolean): boolean {
  return test === 'allof' || items.length === 0 ? items.every(matches) : items.some(matches);
}

function matchesProperty(property: Property, { test, textMatches = [], paramFilters = [] }: PropFilter): boolean {
  return combine(test, [...textMatches, ...paramFilters], (item) => {
    return 'text' in item ? matchesText([unescapeText(property.value)], item) : matchesParameter(property, item);
  });
}

function matchesParameter(property: Property, { name, isNotDefined, textMatch }: ParamFilter): boolean {
  const values = parameterValues(property, name.toUpperCase());
  if (isNotDefined === true) return values.length === 0;
  return values.length > 0 && (textMatch === undefined || matchesText(values, textMatch));
}

const COMPARISONS = {
  equals: (value: string, text: string) => value === text,
  contains: containsText,
  'starts-with': (value: string, text: string) => value.startsWith(text),
  'ends-with': (value: string, text: string) => value.endsWith(text),
};

function matchesText(values: readonly string[], match: TextMatch): boolean {
  const fold = COLLATIONS[match.collation ?? 'i;unicode-casemap'];
  const text = fold(match.text);
  return (
    values.some((value) => COMPARISONS[match.matchType ?? 'contains'](fold(value), text)) !== (match.negate === true)
  );
}
