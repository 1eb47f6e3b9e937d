/** The counts of a search by mailbox. It keeps no list of messages, so any number of them may match. */
import type { MailboxMatches, Match } from '../../copy-api/mailboxes/search-methods.ts';
import { mailboxSearchLimits as limits } from './limits.ts';
import type { MailboxResult, SearchResult } from './search-order.ts';

export const mailboxErrors = {
  unreadable: 'Some messages could not be read. Run Test-StorageGroupCopy, then search again.',
  unsearchable:
    'Some attachments could not be searched: they are encrypted, damaged, scanned, too large or in an unknown format. Export their messages with -IncludeUnsearchableItems, and read them.',
  notExported: 'Some matches were not exported, because they were moved meanwhile or are damaged. Search again.',
  notDeleted: 'Some matches were not deleted, because they were moved meanwhile. Search again.',
  noRetention:
    'Nothing was deleted, because the mailbox keeps no deleted items. Run Set-Mailbox -RetainDeletedItemsFor 14, then search again.',
  moving: 'The mailbox was not searched, because its move is unfinished. Search again when Move-Mailbox has completed.',
};

const NO_MATCHES = {
  found: 0,
  sizeBytes: 0,
  recoverable: 0,
  unsearchable: 0,
  folders: [],
  senders: [],
  subjects: [],
  error: null,
};

export class SearchTally {
  readonly #mailboxes = new Map<string, MailboxResult>();

  /** Counts `matches`, and returns the mailbox's entry, in which the caller notes deletions and errors. */
  add(storageGroup: string, page: MailboxMatches, matches: readonly Match[]): MailboxResult {
    const { guid, address, unsearchable = [] } = page;
    const place = { guid, address, storageGroup, isRemoved: page.isRemoved && page.elsewhere === undefined };
    const entry: MailboxResult = { ...NO_MATCHES, deleted: 0, ...this.#mailboxes.get(guid), ...place };
    for (const { sizeBytes, isDeleted, folderName, from, subject } of matches) {
      entry.found += 1;
      entry.sizeBytes += sizeBytes;
      entry.recoverable += Number(isDeleted);
      entry.folders = withSample(entry.folders, folderName);
      entry.senders = withSample(entry.senders, from);
      entry.subjects = withSample(entry.subjects, subject);
    }
    entry.unsearchable += unsearchable.length;
    if (unsearchable.some((each) => !matches.includes(each))) entry.error ??= mailboxErrors.unsearchable;
    if (page.unreadable > 0) entry.error = mailboxErrors.unreadable;
    this.#mailboxes.set(guid, entry);
    return entry;
  }

  /** Forgets the matches of a mailbox that has moved. Its deletions stay, because they have moved with it. */
  restart(guid: string, error: string | null): void {
    const entry = this.#mailboxes.get(guid);
    if (entry !== undefined) this.#mailboxes.set(guid, { ...entry, ...NO_MATCHES, error });
  }

  result(searched: number, maxRows: number): Omit<SearchResult, 'failedGroups'> {
    const all = [...this.#mailboxes.values()].filter(
      ({ found, deleted, error }) => found + deleted > 0 || error !== null,
    );
    all.sort(
      (one, other) =>
        Number(one.error === null) - Number(other.error === null) || (one.address < other.address ? -1 : 1),
    );
    const sum = (name: 'found' | 'deleted' | 'unsearchable'): number =>
      all.reduce((total, entry) => total + entry[name], 0);
    const total = {
      searched,
      rows: all.length,
      found: sum('found'),
      deleted: sum('deleted'),
      unsearchable: sum('unsearchable'),
    };
    return { mailboxes: all.slice(0, maxRows), total };
  }
}

function withSample(samples: string[], text: string): string[] {
  return samples.length >= limits.samples || samples.includes(text) ? samples : [...samples, text];
}
