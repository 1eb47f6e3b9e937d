/**
 * Searches a folder by testing each message against the criteria. A message's content is read only if a criterion needs
 * it and the content index cannot decide.
 */
import { isProblem } from '../../base/problem.ts';
import { flagTest, hasKey, matches, needsContent, needsThreads, type SearchKey } from '../../mail/search/search.ts';
import { NOT_THERE } from '../../store/messages/message-blocks.ts';
import type { Account } from './account.ts';
import { sentDays } from './folder-order.ts';
import { IndexedSearch } from './indexed-search.ts';
import { LargeMessageSearch } from './large-message-search.ts';
import { accountLimits } from './limits.ts';
import { messageRows } from './message-rows.ts';
import { namedMessages } from './named-messages.ts';
import { type SearchedFolder, SearchedMessage } from './searched-message.ts';

const ROWS_A_LOOK = 64;

/**
 * Returns the UIDs of the matching messages, ascending. With `onUnreadable`, a message that is damaged or has just been
 * removed is skipped. Problem('SearchFailed' | 'BodyDamaged')
 */
export async function searchFolder(
  account: Account,
  view: SearchedFolder,
  key: SearchKey,
  onUnreadable?: () => void,
): Promise<Uint32Array> {
  const { uids, isAnswer } = namedMessages(key, view.uids);
  if (isAnswer) return uids.filter((uid) => !view.isGone(uid));
  const test = flagTest(key, true);
  return await (test === undefined
    ? matching(account, view, key, uids, onUnreadable)
    : withFlags(account, view, uids, test));
}

async function matching(
  account: Account,
  view: SearchedFolder,
  key: SearchKey,
  named: Uint32Array,
  onUnreadable?: () => void,
): Promise<Uint32Array> {
  const { store, slice } = account;
  if (needsThreads(key)) await store.emailIndex.decideThreads(view.folder.mailboxId, slice);
  const index = await IndexedSearch.ask(store, view.folder.id, key);
  slice.begin();
  const uids = index === undefined ? named : await slice.through(index.candidates(key, named));
  const days = hasKey(key, ['sentbefore', 'senton', 'sentsince']) ? await sentDays(account, view, uids) : undefined;
  const found = new Uint32Array(uids.length);
  let [count, at] = [0, 0];
  const readsContent = needsContent(key);
  const large = new LargeMessageSearch(account, key);
  let unwatched = 0;
  for (const row of messageRows(account, view, uids)) {
    if (days !== undefined) at = uids.indexOf(row.uid, at);
    const message = new SearchedMessage(store, view, row, index, days?.[at]);
    try {
      const isFound = large.isFor(row) ? await large.matches(message, row) : matches(key, message);
      if (isFound) found[count++] = row.uid;
    } catch (error) {
      if (!onUnreadable || !(isProblem(error, 'BodyDamaged') || isProblem(error, 'BodyNotFound'))) throw error;
      onUnreadable();
    }
    // Reading the clock costs more than testing a row.
    if ((readsContent || ++unwatched % ROWS_A_LOOK === 0) && slice.isOver()) await slice.step();
  }
  return found.subarray(0, count);
}

async function withFlags(
  { messages, slice }: Account,
  view: SearchedFolder,
  uids: Uint32Array,
  test: (flags: number) => boolean,
): Promise<Uint32Array> {
  const found = new Uint32Array(uids.length);
  let count = 0;
  for (let start = 0; start < uids.length; start += accountLimits.pageRows) {
    const page = uids.subarray(start, start + accountLimits.pageRows);
    const pageFlags = messages.flags(view.folder, page);
    for (let index = 0; index < page.length; index++) {
      const uid = page[index] ?? 0;
      const flags = pageFlags[index] ?? NOT_THERE;
      if (flags !== NOT_THERE && test(flags) && !view.isGone(uid)) found[count++] = uid;
    }
    if (slice.isOver()) await slice.step();
  }
  return found.subarray(0, count);
}
