/**
 * A truncated list must be reported, or a script takes the first page for the whole. The report is a warning
 * (warnings.ts), so the rows keep their shape and standard output holds nothing else.
 */
import type { AdminContext } from './context.ts';
import { adminLimits } from './limits.ts';

interface Cut {
  /** In the plural: `mailboxes`. */
  readonly what: string;
  /** -ResultSize. */
  readonly limit: number;
}

/** Returns the first `limit` items. `total` is the length of the whole list, if `all` is only its start. */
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
 * For lists whose total the copies do not report. Requests one extra item to detect truncation. At the copies' own
 * maximum that is impossible, so the warning only says that there may be more.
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
