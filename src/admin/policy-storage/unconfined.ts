/** Leads from a domain administrator's context to the whole one, for checks that show no other domain's data. */
import type { AdminContext } from '../context.ts';

export const wholeContexts = new WeakMap<AdminContext, AdminContext>();

export function unconfined(context: AdminContext): AdminContext {
  return wholeContexts.get(context) ?? context;
}
