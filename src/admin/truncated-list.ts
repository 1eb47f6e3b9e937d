/**
 * A list that is cut says so, or a script takes its first thousand for all. It says it by a line that becomes a warning
 * of the answer (warnings.ts): the objects keep their shape, and a shell's standard output holds nothing else.
 */
import type { AdminContext } from './context.ts';
import { adminLimits } from './limits.ts';

interface Cut {
  /** In the plural: `mailboxes`. */
  readonly what: string;
  /** -ResultSize. */
  readonly limit: number;
}

/** The first `limit` of a list of `total`, of which at least these are known. */
export function firstOf<T>(
  context: AdminContext,
  all: readonly T[],
  { what, limit }: Cut,
  total = all.length,
): readonly T[] {
  if (total > limit) {
    const state = `${total - limit} of ${total} ${what}, because the list is cut at ${limit}`;
    context.reportProgress(`Not shown: ${state}. Give -ResultSize ${total} to see all.`);
  }
  return all.slice(0, limit);
}

/**
 * The first `limit` of a list of which copies tell only as much as they are asked for. One more is asked for, to know
 * whether there are more; at the most that a copy tells, nobody knows.
 */
export async function askFirst<T>(
  context: AdminContext,
  ask: (limit: number) => Promise<readonly T[]>,
  { what, limit }: Cut,
): Promise<readonly T[]> {
  const most = adminLimits.maxRecoverableItems;
  const listed = await ask(Math.min(limit + 1, most));
  if (listed.length > limit && limit < most) {
    const next = `Give a larger -ResultSize, up to ${most}`;
    context.reportProgress(`Not shown: further ${what}, because the list is cut at ${limit}. ${next}.`);
  } else if (listed.length >= most) {
    context.reportProgress(
      `Not shown: any further ${what}, because the list is cut at ${most}, the largest -ResultSize.`,
    );
  }
  return listed.slice(0, limit);
}
