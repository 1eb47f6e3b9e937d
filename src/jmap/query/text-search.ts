/** Finds the messages that contain the texts of a query, through the folder search and its content index. */
import { contentKeys, type SearchKey } from '../../mail/search/search.ts';
import { UidSet } from '../../mail/uid-set.ts';
import type { Account } from '../../mailbox/account/account.ts';
import { readableFolders } from '../../mailbox/account/emails.ts';
import { searchFolder } from '../../mailbox/account/folder-search.ts';
import { FolderView } from '../../mailbox/account/folder-view.ts';
import { ALL_FOLDERS } from '../../store/emails/email-rows.ts';
import { UidList } from '../../store/folders/uid-list.ts';
import { MAX_TEXT_QUERIES } from '../../store/limits.ts';
import type { Folder } from '../../store/mail-types.ts';
import { type AttachmentSearch, withAttachments } from './attachment-search.ts';
import { type Condition, TEXT_FIELDS } from './email-filter.ts';
import type { QueryPlan } from './query-plan.ts';

/** By folder. */
export type Hits = ReadonlyMap<number, UidList>;

/** A search with more terms would bypass the content index. */
const TERMS_PER_SEARCH = Math.floor(MAX_TEXT_QUERIES / TEXT_FIELDS.length);

/**
 * The conditions that every result must match are searched together, and share their hits. The other conditions are
 * searched only among those hits. Otherwise a term that the content index cannot decide, such as a dash, would cause
 * every message to be read.
 */
export async function searchTexts(
  account: Account,
  plan: QueryPlan,
  attachments: AttachmentSearch,
  onUnreadable: () => void,
): Promise<Map<Condition, Hits>> {
  const hits = new Map(plan.searches.map((condition) => [condition, new Map<number, UidList>()]));
  const requiredKeys = plan.required.flatMap(({ searchKeys }) => searchKeys);
  for (const folder of hits.size === 0 ? [] : searchedFolders(account, plan)) {
    await account.slice.step();
    const view = new FolderView(account, folder);
    const narrow = async (among: Uint32Array, keys: readonly SearchKey[]): Promise<Uint32Array> => {
      let uids = among;
      for (const rest = longestFirst(keys); rest.length > 0 && uids.length > 0;) {
        const children = rest.splice(0, TERMS_PER_SEARCH);
        if (uids.length < view.uids.length) children.push({ key: 'uid', set: UidSet.of(uids) });
        uids = await searchFolder(account, view, { key: 'and', children }, onUnreadable);
      }
      return uids;
    };
    try {
      const inAttachments = await attachments.inFolder(view);
      const widened = (keys: readonly SearchKey[]) => keys.map((key) => withAttachments(key, inAttachments));
      const common = await narrow(view.uids, widened(requiredKeys));
      for (const [condition, byFolder] of hits) {
        const uids = plan.required.includes(condition) ? common : await narrow(common, widened(condition.searchKeys));
        byFolder.set(folder.id, new UidList(uids));
      }
    } finally {
      view.leave();
    }
  }
  return hits;
}

/** Every result has a message in one of these folders, and all its messages have the same text. */
function searchedFolders(account: Account, { mailboxId, folderId, required }: QueryPlan): Folder[] {
  const excludedIds = required.find(({ excludedFolderIds }) => excludedFolderIds)?.excludedFolderIds;
  const isSearched = (id: number): boolean => (folderId === ALL_FOLDERS ? !excludedIds?.has(id) : id === folderId);
  return readableFolders(account, mailboxId).filter(({ id, messageCount }) => messageCount > 0 && isSearched(id));
}

/** Long terms tend to be rare. */
function longestFirst(keys: readonly SearchKey[]): SearchKey[] {
  const lengthOf = (key: SearchKey): number => contentKeys(key).find((each) => 'text' in each)?.text.length ?? 0;
  return keys.toSorted((one, other) => lengthOf(other) - lengthOf(one));
}
