/** The comparators of Email/query (RFC 8621 4.4.2). Header fields sort as in IMAP (RFC 5256, RFC 5957). */
import * as v from 'valibot';
import type { Steps } from '../../base/async/turns.ts';
import { decodeDateField, decodeEnvelope } from '../../mail/message/structure/structure-codec.ts';
import { EMPTY_COLUMN, joined, newRows } from '../../mail/order/key-column.ts';
import { type ColumnOrder, sortedRows } from '../../mail/order/sorted-rows.ts';
import { textCharset } from '../../mail/search/decoded-text.ts';
import { keyOfMessage, type MessageKey, type SortName, sortsByNumber } from '../../mail/search/sort-keys.ts';
import type { MailQueries } from '../../mailbox/account/mail-queries.ts';
import { keywordsOf } from '../../store/emails/email-keywords.ts';
import { MethodError } from '../core/errors.ts';
import { ownValue } from '../core/json.ts';
import { type ArgumentsOf, parseArguments } from '../core/method.ts';
import type { queryArguments } from '../core/query.ts';
import { type Candidate, keyword } from './email-filter.ts';

/** Numbers and strings take far less memory than a MessageKey for each result. */
export type SortKey = number | string;

export interface Comparator {
  readonly property: string;
  readonly isAscending: boolean;
  keyOf(email: Candidate): SortKey;
}

const MESSAGE_KEYS: Readonly<Record<string, SortName>> = {
  receivedAt: 'arrival',
  size: 'size',
  from: 'displayFrom',
  to: 'displayTo',
  cc: 'cc',
  subject: 'subject',
  sentAt: 'date',
};

const KEYWORD_KEYS: Readonly<Record<string, (email: Candidate, name: string) => boolean>> = {
  hasKeyword: ({ messages }, name) => keywordsOf(messages).includes(name),
  allInThreadHaveKeyword: ({ thread }, name) => thread?.all.has(name) === true,
  someInThreadHaveKeyword: ({ thread }, name) => thread?.some.has(name) === true,
};

const COLLATION = 'i;unicode-casemap';

/** MethodError('unsupportedSort' | 'invalidArguments') */
export function parseComparator(
  given: ArgumentsOf<typeof queryArguments>['sort'][number],
  store: MailQueries,
): Comparator {
  const { property, isAscending, collation } = given;
  const test = ownValue(KEYWORD_KEYS, property);
  if (test !== undefined) {
    const name = parseArguments(v.object({ keyword }), given).keyword;
    return { property, isAscending, keyOf: (email) => Number(test(email, name)) };
  }
  const name = ownValue(MESSAGE_KEYS, property);
  if (name === undefined)
    throw new MethodError('unsupportedSort', 'Cannot sort by this property: it is unknown. See emailQuerySortOptions.');
  if (!sortsByNumber(name) && (collation ?? COLLATION) !== COLLATION)
    throw new MethodError('unsupportedSort', `Cannot sort with this collation: it is unknown. Use ${COLLATION}.`);
  return { property, isAscending, keyOf: (email) => messageKey(store, name, email) };
}

function messageKey(store: MailQueries, name: SortName, { first }: Candidate): SortKey {
  const { bodyId, receivedMs, sizeBytes } = first;
  const { number, texts } = keyOfMessage(name, {
    internalDateMs: receivedMs,
    sizeBytes,
    charset: () => textCharset(store.structure(bodyId).root),
    dateField: () => decodeDateField(store.keptStructure(bodyId).bytes),
    envelope: () => decodeEnvelope(store.keptStructure(bodyId).bytes),
    header: () => store.stored.uncheckedHeader(bodyId),
  });
  return sortsByNumber(name) ? number : (texts[0] ?? '');
}

/** A stable sort. Each row has one key per comparator. Returns indexes into `rows`. */
export function* sortedIndexes(
  rows: readonly { readonly keys: readonly SortKey[] }[],
  comparators: readonly Comparator[],
): Steps<Uint32Array> {
  const orders: ColumnOrder[] = [];
  for (const [index, { isAscending }] of comparators.entries()) {
    const keys = rows.values().map((row, at) => [at + 1, columnKey(row.keys[index] ?? 0)] as const);
    const unsorted = yield* newRows(keys, rows.length);
    const column = yield* joined(EMPTY_COLUMN, unsorted, unsorted.uids);
    orders.push({ column, byNumber: typeof rows[0]?.keys[index] === 'number', isReverse: !isAscending });
  }
  return yield* sortedRows(orders, rows.length);
}

function columnKey(key: SortKey): MessageKey {
  return typeof key === 'number' ? { number: key, texts: [] } : { number: 0, texts: key === '' ? [] : [key] };
}
