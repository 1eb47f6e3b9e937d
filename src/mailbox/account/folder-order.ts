/**
 * Sorts or threads a folder's messages. Sort keys are read lazily and cached for all sessions
 * (store/messages/sort-key-cache.ts). The work runs in steps, so that it does not block other users.
 *
 * `uids` are ascending and in the view. Results are indexes into them. Problem('BodyDamaged')
 */
import type { Steps } from '../../base/async/turns.ts';
import { decodeDateField, decodeEnvelope } from '../../mail/message/structure/structure-codec.ts';
import { joined, type KeyColumn, missingIn, newRows, rowsOf } from '../../mail/order/key-column.ts';
import { type ColumnOrder, sortedRows } from '../../mail/order/sorted-rows.ts';
import { type Threads, threadsByReferences, threadsBySubject } from '../../mail/order/threads.ts';
import { textCharset } from '../../mail/search/decoded-text.ts';
import {
  type KeyName,
  keyOfMessage,
  type MessageKey,
  type SortName,
  sortsByNumber,
} from '../../mail/search/sort-keys.ts';
import type { Account } from './account.ts';
import type { FolderView } from './folder-view.ts';
import { messageRows } from './message-rows.ts';

export interface SortCriterion {
  readonly name: SortName;
  readonly isReverse: boolean;
}

export type Threading = 'references' | 'subject';

interface Messages {
  readonly account: Account;
  readonly view: FolderView;
  readonly uids: Uint32Array;
}

export function sortMessages(
  account: Account,
  view: FolderView,
  uids: Uint32Array,
  criteria: readonly SortCriterion[],
): Promise<Uint32Array> {
  return account.slice.throughAlone(view.folder.id, sorted({ account, view, uids }, criteria));
}

export function threadMessages(
  account: Account,
  view: FolderView,
  uids: Uint32Array,
  threading: Threading,
): Promise<Threads> {
  return account.slice.throughAlone(view.folder.id, threaded({ account, view, uids }, threading));
}

/** Returns the key 'sentDay' of each message. */
export async function sentDays(account: Account, view: FolderView, uids: Uint32Array): Promise<Float64Array> {
  return (await account.slice.throughAlone(view.folder.id, columnOf({ account, view, uids }, 'sentDay'))).numbers;
}

function* sorted(messages: Messages, criteria: readonly SortCriterion[]): Steps<Uint32Array> {
  const orders = new Map<SortName, ColumnOrder>();
  // A repeated sort key cannot change the order.
  for (const { name, isReverse } of criteria)
    if (!orders.has(name))
      orders.set(name, { column: yield* columnOf(messages, name), byNumber: sortsByNumber(name), isReverse });
  return yield* sortedRows([...orders.values()], messages.uids.length);
}

function* threaded(messages: Messages, threading: Threading): Steps<Threads> {
  const byDate = yield* sorted(messages, [{ name: 'date', isReverse: false }]);
  const subjects = yield* columnOf(messages, 'subject');
  if (threading === 'subject') return yield* threadsBySubject(subjects, byDate);
  return yield* threadsByReferences(yield* columnOf(messages, 'references'), subjects, byDate);
}

function* columnOf(messages: Messages, name: KeyName): Steps<KeyColumn> {
  const { account, view, uids } = messages;
  const { store } = account;
  const known = store.stored.columns.of(view.folder, name);
  const missing = yield* missingIn(known, uids);
  if (missing.length === 0) return yield* rowsOf(known, uids);
  const added = yield* newRows(keysOf({ ...messages, uids: missing }, name), missing.length);
  const column = yield* joined(known, added, view.uids);
  store.stored.columns.keep(view.folder, name, column);
  return yield* rowsOf(column, uids);
}

function* keysOf({ account, view, uids }: Messages, name: KeyName): Generator<readonly [number, MessageKey]> {
  const { store } = account;
  for (const { uid, bodyId, internalDateMs, sizeBytes } of messageRows(account, view, uids)) {
    const key = keyOfMessage(name, {
      internalDateMs,
      sizeBytes,
      charset: () => textCharset(store.structure(bodyId).root),
      dateField: () => decodeDateField(store.keptStructure(bodyId).bytes),
      envelope: () => decodeEnvelope(store.keptStructure(bodyId).bytes),
      header: () => store.stored.uncheckedHeader(bodyId),
    });
    yield [uid, key];
  }
}
