/**
 * The unread emails and threads of each folder, in a mailbox with read marks for each user (mail/read-marks.ts). One
 * pass over the index counts them for all users who may read the same folders. The counts are cached in buckets by the
 * first digits of the thread id, and the change log names the buckets to count again.
 */
import { Mutex } from '../../base/async/mutex.ts';
import { BoundedMap } from '../../base/bounded-map.ts';
import { FLAG_DRAFT } from '../../mail/flags.ts';
import { EVERYBODY, NOBODY, type Reader, type ReaderSet, ReaderTally, readersOf } from '../../mail/read-marks.ts';
import type { ChangeLog, Scope } from './change-log.ts';
import { ALL_FOLDERS, type EmailRows, type FolderCounts } from './email-rows.ts';
import { emailLimits } from './limits.ts';

type UnreadCounts = Pick<FolderCounts, 'unreadEmails' | 'unreadThreads'>;
export type UnreadByFolder = (folderId: number) => UnreadCounts;
/** By folder. */
type Bucket = Map<number, Record<keyof UnreadCounts, ReaderTally>>;

interface CountedMailbox {
  readonly weight: number;
  readonly digits: number;
  readonly buckets: Map<string, Bucket>;
  readonly mutex: Mutex;
  /** The buckets include all changes up to this state. Empty at first. */
  state: string;
}

interface CountedEmail {
  readonly threadId: string;
  readonly folderIds: Set<number>;
  readers: ReaderSet;
}

export class ReaderCounts {
  readonly #rows: EmailRows;
  readonly #mailboxes = new BoundedMap<string, CountedMailbox>(emailLimits.counted.emails, {
    weightOf: ({ weight }) => weight,
  });

  constructor(rows: EmailRows) {
    this.#rows = rows;
  }

  async of(log: ChangeLog, scope: Scope, { tag, place }: Reader): Promise<UnreadByFolder> {
    const mailbox = this.#mailbox(log, scope, tag);
    await mailbox.mutex.run(async () => {
      const state = log.state('Email');
      for (const prefix of await staleBuckets(log, mailbox, state))
        mailbox.buckets.set(prefix, await this.#count(log, scope, tag, prefix));
      mailbox.state = state;
    });
    return (folderId) => {
      const tallies = [...mailbox.buckets.values()].flatMap((bucket) => bucket.get(folderId) ?? []);
      const sum = (name: keyof UnreadCounts): number => tallies.reduce((all, each) => all + each[name].of(place), 0);
      return { unreadEmails: sum('unreadEmails'), unreadThreads: sum('unreadThreads') };
    };
  }

  #mailbox(log: ChangeLog, { mailboxId }: Scope, tag: string): CountedMailbox {
    const { emails, leastWeight, emailsPerBucket } = emailLimits.counted;
    const total = this.#rows.folder(mailboxId, ALL_FOLDERS)?.counts.totalEmails ?? 0;
    const digits = Math.floor(total / emailsPerBucket).toString(16).length;
    const key = `${mailboxId} ${tag} ${digits} ${log.tag}`;
    const weight = Math.min(total + leastWeight, emails);
    const mailbox = this.#mailboxes.get(key) ?? { weight, digits, buckets: new Map(), mutex: new Mutex(), state: '' };
    this.#mailboxes.set(key, mailbox);
    return mailbox;
  }

  async #count(log: ChangeLog, { mailboxId, pacer }: Scope, tag: string, prefix: string): Promise<Bucket> {
    const emails = new Map<string, CountedEmail>();
    for (const row of this.#rows.ofThreads(mailboxId, prefix)) {
      if (pacer.isOver()) await pacer.step();
      if (!log.isReadable(row.folderId)) continue;
      const email = emails.get(row.emailId) ?? { threadId: row.threadId, folderIds: new Set(), readers: NOBODY };
      email.folderIds.add(row.folderId);
      email.readers |= (row.flags & FLAG_DRAFT) === 0 ? readersOf(row, tag) : EVERYBODY;
      emails.set(row.emailId, email);
    }
    const bucket: Bucket = new Map();
    const talliesOf = (folderId: number) => {
      const tallies = bucket.get(folderId) ?? { unreadEmails: new ReaderTally(), unreadThreads: new ReaderTally() };
      bucket.set(folderId, tallies);
      return tallies;
    };
    for (const thread of Map.groupBy(emails.values(), ({ threadId }) => threadId).values()) {
      const unread = new Map<number, ReaderSet>();
      for (const { folderIds, readers } of thread) {
        if (pacer.isOver()) await pacer.step();
        for (const id of folderIds) {
          talliesOf(id).unreadEmails.add(~readers);
          unread.set(id, (unread.get(id) ?? NOBODY) | ~readers);
        }
      }
      for (const [id, users] of unread) talliesOf(id).unreadThreads.add(users);
    }
    return bucket;
  }
}

/** The beginnings of the thread ids in each bucket that has changed. */
async function staleBuckets(log: ChangeLog, { digits, state }: CountedMailbox, now: string): Promise<Iterable<string>> {
  const changed = new Set<string>();
  const isKnown = await log.read(state, now, ({ threadId }) => {
    changed.add(threadId.slice(0, 1 + digits));
    return true;
  });
  if (isKnown) return changed;
  return Array.from({ length: 16 ** digits }, (_, number) => `T${number.toString(16).padStart(digits, '0')}`);
}
