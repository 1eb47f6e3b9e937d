/** Mailbox/query and Mailbox/queryChanges (RFC 8621 2.3, 2.4). */
import * as v from 'valibot';
import { openEmails } from '../../mailbox/account/emails.ts';
import { id } from '../core/json.ts';
import { listChanges, parseListFilter, sortList, unknownState } from '../core/list-query.ts';
import { type ArgumentsOf, defineJmapMethod, MAIL } from '../core/method.ts';
import { matchesFilter, queryArguments, queryChangesArguments, queryWindow } from '../core/query.ts';
import { type MailboxEntry, mailboxOutline } from './outline.ts';

const fold = (name: string): string => name.normalize().toLowerCase();

const conditionEntries = {
  parentId: v.nullish(id),
  name: v.optional(v.pipe(v.string(), v.transform(fold))),
  role: v.nullish(v.string()),
  hasAnyRole: v.optional(v.boolean()),
  isSubscribed: v.optional(v.boolean()),
};
const treeArguments = { sortAsTree: v.nullish(v.boolean(), false), filterAsTree: v.nullish(v.boolean(), false) };
type Selection = Pick<ArgumentsOf<typeof queryArguments>, 'filter' | 'sort'> & ArgumentsOf<typeof treeArguments>;

export const mailboxQuery = defineJmapMethod('Mailbox/query', {
  capability: MAIL,
  arguments: { ...queryArguments, ...treeArguments },
  async run(args, context) {
    const emails = await openEmails(context.account, context.mailbox.id, 'recent');
    const outline = await mailboxOutline(context);
    // /queryChanges does not take the tree options as arguments, so the state carries them.
    const queryState = `${Number(args.sortAsTree)}${Number(args.filterAsTree)}${await emails.mailboxState(outline)}`;
    return { queryState, canCalculateChanges: true, ...queryWindow(args, select(outline, args), context) };
  },
});

export const mailboxQueryChanges = defineJmapMethod('Mailbox/queryChanges', {
  capability: MAIL,
  arguments: queryChangesArguments,
  async run(args, context) {
    const emails = await openEmails(context.account, context.mailbox.id);
    const outline = await mailboxOutline(context);
    const options = args.sinceQueryState.slice(0, 2);
    const ids = select(outline, { ...args, sortAsTree: options[0] === '1', filterAsTree: options[1] === '1' });
    const changes = await emails.mailboxChanges(outline, args.sinceQueryState.slice(2), Number.MAX_SAFE_INTEGER);
    if (changes === undefined || changes.hasMoreChanges) throw unknownState();
    const updated = new Set(changes.hasOnlyCounts ? [] : changes.updated);
    // In a tree, a Mailbox moves and disappears with its parent.
    for (const entry of options === '00' ? [] : outline)
      if (updated.has(entry.properties.parentId ?? '')) updated.add(entry.id);
    return listChanges(args, ids, { ...changes, updated: [...updated], newState: options + changes.newState });
  },
});

function select(outline: readonly MailboxEntry[], selection: Selection): string[] {
  const filter = parseListFilter(selection.filter, conditionEntries);
  const found = new Set<string | null>([null]);
  for (const entry of outline) {
    if (selection.filterAsTree && !found.has(entry.properties.parentId)) continue;
    if (matchesFilter(filter, (condition) => matches(entry, condition))) found.add(entry.id);
  }
  const sorted = sortList(outline, selection.sort, {
    name: ({ properties }) => properties.name,
    sortOrder: ({ properties }) => properties.sortOrder,
  });
  const children = Map.groupBy(sorted, ({ properties }) => properties.parentId);
  const below = (parentId: string | null): MailboxEntry[] =>
    children.get(parentId)?.flatMap((entry) => [entry, ...below(entry.id)]) ?? [];
  return (selection.sortAsTree ? below(null) : sorted).map((entry) => entry.id).filter((each) => found.has(each));
}

function matches({ properties }: MailboxEntry, { name, ...exact }: ArgumentsOf<typeof conditionEntries>): boolean {
  const values: Record<string, unknown> = { ...properties, hasAnyRole: properties.role !== null };
  if (name !== undefined && !fold(properties.name).includes(name)) return false;
  return Object.entries(exact).every(([key, value]) => values[key] === value);
}
