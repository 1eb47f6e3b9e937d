/** Checks the filter and sort of a query, and decides how much of the index it has to read. */
import * as v from 'valibot';
import { readableFolders } from '../../mailbox/account/emails.ts';
import { foldersByObjectId } from '../../mailbox/account/object-ids.ts';
import { ALL_FOLDERS, type Subset } from '../../store/emails/email-rows.ts';
import { MethodError } from '../core/errors.ts';
import { type ArgumentsOf, type MethodContext, resolveId } from '../core/method.ts';
import { parseFilter, type queryArguments } from '../core/query.ts';
import { allConditions, type Condition, parseCondition, requiredParts } from './email-filter.ts';
import { parseComparator } from './email-sort.ts';
import { queryLimits } from './limits.ts';

export const collapseThreads = v.nullish(v.boolean(), false);

/** Stands for an unknown or unreadable Mailbox. It has no emails, but a deleted one had some at an earlier state. */
const NO_FOLDER = -1;

type Selection = Pick<ArgumentsOf<typeof queryArguments>, 'filter' | 'sort'> & { readonly collapseThreads: boolean };
export type QueryPlan = ReturnType<typeof planQuery>;

/** MethodError('invalidArguments' | 'unsupportedFilter' | 'unsupportedSort') */
export function planQuery(args: Selection, context: MethodContext) {
  const { account, mailbox } = context;
  let folders: ReturnType<typeof foldersByObjectId> | undefined;
  const folderIdOf = (id: string): number => {
    folders ??= foldersByObjectId(account.store, mailbox, readableFolders(account, mailbox.id));
    return folders.get(resolveId(context, id))?.id ?? NO_FOLDER;
  };
  const filter = parseFilter(args.filter, (condition) => parseCondition(condition, folderIdOf));
  const comparators = args.sort.map((comparator) => parseComparator(comparator, account.store));
  const conditions = allConditions(filter);
  if (
    conditions.flatMap(({ searchKeys, attachmentName = [] }) => [...searchKeys, ...attachmentName]).length >
    queryLimits.terms
  )
    throw new MethodError('unsupportedFilter', `Cannot search for over ${queryLimits.terms} words. Use fewer.`);
  const parts = requiredParts(filter);
  const required = parts.flatMap((part) => ('condition' in part ? part.condition : []));
  const filtered = conditions.flatMap(({ names }) => names);
  const names = [...filtered, ...comparators.map(({ property }) => property)];
  const isByDate = comparators.every(({ property }) => property === 'receivedAt');
  const folderId = required.find((condition) => condition.folderId !== undefined)?.folderId ?? ALL_FOLDERS;
  return {
    mailboxId: mailbox.id,
    filter,
    comparators,
    collapsesThreads: args.collapseThreads,
    /** The conditions that every result matches. */
    required,
    searches: conditions.filter(({ searchKeys }) => searchKeys.length > 0),
    /** Every result is in this folder. */
    folderId,
    subset: subsetOf(required),
    /** The results are all emails of that folder, so its stored counts give the total. */
    isWholeFolder:
      folderId !== NO_FOLDER && parts.length === required.length && ['', 'inMailbox'].includes(filtered.join()),
    /** The index has the results in order, so reading can stop early. The default is newest first. */
    isByDate,
    isAscending: isByDate && comparators[0]?.isAscending === true,
    usesKeywords: names.some((name) => name.endsWith('Keyword')),
    usesThreads: names.some((name) => name.includes('InThread')),
    usesFolders: names.some((name) => name.startsWith('inMailbox')),
  };
}

/** Every result has a message in this subset. */
function subsetOf(required: readonly Condition[]): Subset | undefined {
  if (required.some(({ hasKeyword }) => hasKeyword === '$flagged')) return 'flagged';
  return required.some(({ notKeyword }) => notKeyword === '$seen') ? 'unseen' : undefined;
}
