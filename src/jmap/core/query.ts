/** The arguments of /changes, /query and /queryChanges, filter trees, and a query's window (RFC 8620 5.2, 5.5, 5.6). */
import * as v from 'valibot';
import { invalidArguments, MethodError } from './errors.ts';
import { id, int, isObject, type JsonObject, jsonObject, unsignedInt } from './json.ts';
import { jmapLimits } from './limits.ts';
import type { ArgumentsOf, MethodContext } from './method.ts';

const MAX_COMPARATORS = 16;
const MAX_FILTER_NODES = 128;

const comparator = v.looseObject({
  // The aerc mail client omits `property` when it sorts by a keyword.
  property: v.pipe(
    v.nullish(v.string(), ''),
    v.transform((name) => name || 'hasKeyword'),
  ),
  isAscending: v.nullish(v.boolean(), true),
  collation: v.nullish(v.string()),
});

const selection = {
  filter: v.nullish(jsonObject, null),
  sort: v.nullish(v.pipe(v.array(comparator), v.maxLength(MAX_COMPARATORS)), () => []),
  calculateTotal: v.nullish(v.boolean(), false),
};

export const changesArguments = { sinceState: v.string(), maxChanges: v.nullish(v.pipe(int, v.minValue(1)), null) };

export const queryArguments = {
  ...selection,
  position: v.nullish(int, 0),
  anchor: v.nullish(id, null),
  anchorOffset: v.nullish(int, 0),
  limit: v.nullish(unsignedInt, null),
};

export const queryChangesArguments = {
  ...selection,
  sinceQueryState: v.string(),
  maxChanges: v.nullish(unsignedInt, null),
  upToId: v.nullish(id, null),
};

export type Filter<C> =
  { readonly operator: 'AND' | 'OR' | 'NOT'; readonly conditions: readonly Filter<C>[] } | { readonly condition: C };

/** MethodError('invalidArguments' | 'unsupportedFilter') */
export function parseFilter<C>(filter: JsonObject | null, parseCondition: (condition: JsonObject) => C): Filter<C> {
  let nodes = 0;
  const parse = (node: unknown): Filter<C> => {
    if (++nodes > MAX_FILTER_NODES)
      throw new MethodError(
        'unsupportedFilter',
        `Cannot use the filter: it has over ${MAX_FILTER_NODES} parts. Simplify it.`,
      );
    if (!isObject(node)) throw invalidArguments('Cannot use the filter: a condition is not an object.');
    const { operator, conditions } = node;
    if (operator === undefined) return { condition: parseCondition(node) };
    if ((operator !== 'AND' && operator !== 'OR' && operator !== 'NOT') || !Array.isArray(conditions))
      throw invalidArguments('Cannot use the filter: an operator must be AND, OR or NOT, with a list of conditions.');
    return { operator, conditions: conditions.map(parse) };
  };
  return parse(filter ?? {});
}

export function matchesFilter<C>(filter: Filter<C>, test: (condition: C) => boolean): boolean {
  if ('condition' in filter) return test(filter.condition);
  const matches = (each: Filter<C>): boolean => matchesFilter(each, test);
  if (filter.operator === 'AND') return filter.conditions.every(matches);
  return filter.conditions.some(matches) === (filter.operator === 'OR');
}

export function queryLimit(requested: number | null, { isReferenced }: Pick<MethodContext, 'isReferenced'>): number {
  return Math.min(requested ?? (isReferenced ? jmapLimits.pageIds : Infinity), jmapLimits.queryIds);
}

/** Cuts the requested window out of all results. MethodError('anchorNotFound') */
export function queryWindow(args: ArgumentsOf<typeof queryArguments>, ids: readonly string[], context: MethodContext) {
  const anchorIndex = args.anchor === null ? undefined : ids.indexOf(args.anchor);
  if (anchorIndex === -1) throw new MethodError('anchorNotFound', 'Cannot find the anchor among the results.');
  const absolute = args.position < 0 ? ids.length + args.position : args.position;
  const position = Math.max(0, anchorIndex === undefined ? absolute : anchorIndex + args.anchorOffset);
  const limit = queryLimit(args.limit, context);
  return {
    position,
    ids: ids.slice(position, position + limit),
    ...(args.calculateTotal && { total: ids.length }),
    ...(limit !== args.limit && { limit }),
  };
}
