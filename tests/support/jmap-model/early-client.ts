/** A client that begins while the email index is incomplete, as the webmail does, and the old mail that it meets. */
import assert from 'node:assert/strict';
import type { Random } from '../../../src/base/random.ts';
import { expectedRecords, firstDifference, storedFolders } from '../../../src/jmap/testing/expected-records.ts';
import type { Call } from '../../../src/jmap/testing/follower.ts';
import { FOLLOWED_TYPES, Follower, succeeded } from '../../../src/jmap/testing/follower.ts';
import type { Json, TestUser } from '../../../src/jmap/testing/jmap-world.ts';
import { FLAG_DELETED, FLAG_SEEN } from '../../../src/mail/flags.ts';
import { parseMessage } from '../../../src/mail/message/mime.ts';
import { folderObjectId } from '../../../src/mailbox/account/object-ids.ts';
import { oneOf } from '../../../src/sim/faults/fault.ts';
import { newMessage } from '../../../src/store/testing/store-world.ts';
import { loadAndFollow } from './caches.ts';

const OLD_EMAILS = 60;
const BATCH = 16;
const LISTED = ['name', 'totalEmails', 'unreadEmails'];
const dateOf = (number: number): number => Date.UTC(2020, 0, 1 + number);

/** In the order of their dates or in none, with duplicates, and with replies that name only their parent. */
export async function addOldMail({ store, mailbox, inbox }: TestUser, random: Random): Promise<void> {
  const [isOrdered, first] = [random.below(2) === 0, random.below(OLD_EMAILS - BATCH)];
  for (let count = 0; count < BATCH; count++) {
    const number = isOrdered && random.below(8) > 0 ? first + count : random.below(OLD_EMAILS);
    const parent = number % 4 === 0 ? '' : `In-Reply-To: <old${Math.floor(number * 0.8)}@example.org>\r\n`;
    const bytes = Buffer.from(
      `Message-ID: <old${number}@example.org>\r\n${parent}Subject: Old ${number}\r\n\r\nText\r\n`,
    );
    const flags = oneOf(random, [0, 0, 0, FLAG_SEEN, FLAG_SEEN, FLAG_SEEN, FLAG_DELETED]);
    const message = newMessage('', { bytes, structure: parseMessage(bytes), flags, internalDateMs: dateOf(number) });
    await store.append((random.below(3) > 0 ? inbox : oneOf(random, store.folders(mailbox.id))).id, [message]);
  }
}

export class EarlyClient {
  /** The pages that came without a total, because the index was incomplete. */
  partialPages = 0;
  readonly #user: TestUser;
  readonly #random: Random;
  readonly #jmap: Call;
  readonly #followers: readonly Follower[];
  readonly #threadIds = new Map<string, string>();
  #mayReload = false;

  constructor(user: TestUser, random: Random) {
    this.#user = user;
    this.#random = random;
    this.#jmap = (name, args) => user.call(name, args);
    this.#followers = FOLLOWED_TYPES.map(
      (type) => new Follower(type, this.#jmap, (state) => assert(this.#mayReload, `${type}/changes refuses ${state}`)),
    );
  }

  /** The lost records may have had a link between threads. */
  noteLoss(): void {
    this.#mayReload = true;
    this.#threadIds.clear();
  }

  /** Its caches get all that the index has so far. The rest must come as changes. */
  async begin(): Promise<void> {
    const { list } = succeeded(await this.#jmap('Mailbox/get', { properties: LISTED }));
    const { store, mailbox } = this.#user;
    const rows = store.emailIndex.queries.emails.firstMessages(mailbox.id);
    const ids = {
      Mailbox: list.map(({ id }: Json) => id),
      Thread: rows.map(({ threadId }) => threadId),
      Email: rows.map(({ emailId }) => emailId),
    };
    for (const follower of this.#followers)
      await follower.startWith(ids[follower.type], follower.type === 'Mailbox' ? LISTED : undefined);
  }

  /** A page must lack no newer email, whatever the index lacks. Mailbox/changes would wait for all of it. */
  async look(): Promise<void> {
    const { store, mailbox, inbox } = this.#user;
    const [inMailbox, limit] = [folderObjectId(store, inbox), 1 + this.#random.below(4)];
    const query = { filter: { inMailbox }, limit, calculateTotal: true, waitForTotal: false };
    const { ids, total } = succeeded(await this.#jmap('Email/query', query));
    const { list } = succeeded(await this.#jmap('Email/get', { ids, properties: ['threadId', 'receivedAt'] }));
    const [counts] = succeeded(await this.#jmap('Mailbox/get', { ids: [inMailbox], properties: LISTED })).list;
    const messages = store.messages(inbox.id, 1, inbox.uidNext, inbox.messageCount);
    const listed = storedFolders(store, mailbox.id).find(({ id }) => id === inMailbox)?.messages ?? [];
    const shown = messages
      .map((row, index) => ({ ...row, id: listed[index]?.emailId }))
      .filter(({ flags }) => !(flags & FLAG_DELETED));
    const allIds = new Set(shown.map(({ id }) => id));
    const lastMs = Date.parse(list.at(-1)?.receivedAt);
    const isOld = (dateMs: number): boolean => dateMs < dateOf(OLD_EMAILS);
    assert(ids.length === Math.min(limit, allIds.size) && ids.every((id: string) => allIds.has(id)), 'A wrong page');
    for (const { id, internalDateMs } of shown)
      assert(!isOld(internalDateMs) || internalDateMs <= lastMs || ids.includes(id), `The page lacks ${id}`);
    if (total === undefined) this.partialPages++;
    else assert.deepEqual([total, counts.totalEmails], [allIds.size, allIds.size]);
    assert(counts.totalEmails >= allIds.size && counts.totalEmails <= shown.length, 'The inbox has a wrong count');
    this.#noteThreads(list);
    const follower = oneOf(this.#random, this.#followers);
    if (follower.type !== 'Mailbox' && (await follower.step(oneOf(this.#random, [1, 5, 500])))) this.#compare(follower);
  }

  /** Most of the mail is destroyed afterwards, because it would only slow the further steps. */
  async end(): Promise<void> {
    for (const follower of this.#followers) {
      await loadAndFollow(follower);
      const fresh = new Follower(follower.type, this.#jmap, assert.fail);
      await fresh.catchUp();
      // It has never asked for some properties of the Mailboxes.
      const filled = [...follower.records].map(
        ([id, record]) => [id, { ...fresh.records.get(id), ...record }] as const,
      );
      assert.deepEqual(new Map(filled), fresh.records);
      this.#compare(fresh);
    }
    const { ids } = succeeded(await this.#jmap('Email/query', { position: 4 }));
    succeeded(await this.#jmap('Email/set', { destroy: ids }));
  }

  #compare({ type, records }: Follower): void {
    const { store, mailbox } = this.#user;
    assert.equal(firstDifference(type, records, expectedRecords(storedFolders(store, mailbox.id))[type]), undefined);
    if (type === 'Email') this.#noteThreads([...records.values()]);
  }

  #noteThreads(emails: readonly Json[]): void {
    for (const { id, threadId } of emails) {
      assert.equal(threadId, this.#threadIds.get(id) ?? threadId, `The thread of ${id} has changed`);
      this.#threadIds.set(id, threadId);
    }
  }
}
