/**
 * How long a JMAP client waits in a small and in a large inbox. With --peer, Cyrus gets the same mail and requests, in
 * alternation. The requests are those of RFC 8621 4.10.
 */
import { assert } from '../src/base/assert.ts';
import { type Cyrus, startCyrus } from './cyrus.ts';
import { DemoCluster } from './demo-cluster.ts';
import { indexed } from './indexed.ts';
import type { PartOptions } from './part.ts';
import { median } from './percentiles.ts';
import { Prose } from './prose.ts';
import { type ImapServer, QuickImap } from './quick-imap.ts';
import { type Call, type JmapServer, QuickJmap } from './quick-jmap.ts';
import { milliseconds, printTable, twoDecimals, whole } from './table.ts';

const TURNS = 41;
const PAGE_THREADS = 50;
const THREAD_MESSAGES = 5;
const APPENDED_AT_ONCE = 200;
const LISTED = ['threadId', 'mailboxIds', 'keywords', 'hasAttachment', 'from', 'subject', 'receivedAt', 'preview'];
const OPENED = [...LISTED, 'to', 'cc', 'sentAt', 'htmlBody', 'attachments', 'bodyValues'];
const ROWS = ['first use', 'first page', 'first page after new mail', 'open a conversation', 'resync'] as const;

const prose = new Prose();
const from = (call: number, name: string, path: string) => ({ '#ids': { resultOf: `${call}`, name, path } });

/** One message of a MULTIAPPEND. A thread has one subject, since Cyrus would split it otherwise. */
function appended(number: number): string {
  const first = number - (number % THREAD_MESSAGES);
  const date = new Date(Date.UTC(2025, 0) + number * 300_000).toUTCString();
  const message = [
    `Date: ${date}`,
    `From: "Person ${number % 100}" <person${number % 100}@example.org>`,
    'To: user@example.test',
    `Subject: ${first === number ? '' : 'Re: '}Report number ${first}`,
    `Message-ID: <${number}@example.org>`,
    ...(first === number ? [] : [`References: <${first}@example.org>`]),
    'Content-Type: text/plain; charset=utf-8',
    '',
    prose.lines(number, 700).toString(),
  ].join('\r\n');
  const received = date.replace(/^\w+, (\d+) (\w+) (.+) GMT$/, '$1-$2-$3 +0000');
  return `"${received}" {${Buffer.byteLength(message)}+}\r\n${message}`;
}

/** One user's inbox on one server, and the times measured in it. */
class Inbox {
  readonly times = new Map<string, number[]>(ROWS.map((row) => [row, []]));
  readonly #imap: QuickImap;
  readonly #jmap: QuickJmap;
  #messages = 0;
  #query = {};

  private constructor(imap: QuickImap, jmap: QuickJmap) {
    this.#imap = imap;
    this.#jmap = jmap;
  }

  static async fill(server: ImapServer & JmapServer, messages: number): Promise<Inbox> {
    const inbox = new Inbox(await QuickImap.open(server), await QuickJmap.open(server));
    while (inbox.#messages < messages) await inbox.#append(APPENDED_AT_ONCE);
    return inbox;
  }

  async useFirst(): Promise<void> {
    await this.#timed('first use', async () => {
      const [folders] = await this.#jmap.request(['Mailbox/get', {}]);
      const filter = { inMailbox: folders.list.find(({ role }) => role === 'inbox')?.id };
      this.#query = { filter, sort: [{ property: 'receivedAt', isAscending: false }], collapseThreads: true };
      await this.#firstPage();
    });
  }

  async takeTurn(turn: number): Promise<void> {
    await this.#append(THREAD_MESSAGES);
    await this.#timed('first page after new mail', () => this.#firstPage());
    const [query, emails, threads] = await this.#timed('first page', () => this.#firstPage());
    const [, opened] = await this.#timed('open a conversation', () =>
      this.#jmap.request(
        ['Thread/get', { ids: [emails.list[turn % PAGE_THREADS]?.threadId] }],
        ['Email/get', { ...from(0, 'Thread/get', '/list/*/emailIds'), properties: OPENED, fetchHTMLBodyValues: true }],
      ),
    );
    assert(opened.list.length === THREAD_MESSAGES, 'The whole conversation is returned');
    const [folders] = await this.#jmap.request(['Mailbox/get', {}]);
    await this.#append(THREAD_MESSAGES);
    const changes = (type: string, sinceState: string): Call => [`${type}/changes`, { sinceState }];
    const [, created, list] = await this.#timed('resync', () =>
      this.#jmap.request(
        changes('Email', emails.state),
        ['Email/get', { ...from(0, 'Email/changes', '/created'), properties: LISTED }],
        ['Email/queryChanges', { ...this.#query, sinceQueryState: query.queryState, upToId: query.ids.at(-1) }],
        changes('Thread', threads.state),
        changes('Mailbox', folders.state),
      ),
    );
    assert(created.list.length === THREAD_MESSAGES && list.added.length > 0, 'The resync has the new conversation');
  }

  close(): void {
    this.#imap.close();
    this.#jmap.close();
  }

  async #firstPage() {
    const results = await this.#jmap.request(
      ['Email/query', { ...this.#query, limit: PAGE_THREADS, calculateTotal: true }],
      ['Email/get', { ...from(0, 'Email/query', '/ids'), properties: ['threadId'] }],
      ['Thread/get', from(1, 'Email/get', '/list/*/threadId')],
      ['Email/get', { ...from(2, 'Thread/get', '/list/*/emailIds'), properties: LISTED }],
    );
    assert(results[0].total === this.#messages / THREAD_MESSAGES, 'Every conversation is counted');
    assert(results[3].list.length === PAGE_THREADS * THREAD_MESSAGES, 'The whole page is returned');
    return results;
  }

  async #append(count: number): Promise<void> {
    const messages = Array.from({ length: count }, () => appended(this.#messages++));
    await this.#imap.run(`APPEND INBOX ${messages.join(' ')}`);
  }

  async #timed<T>(row: (typeof ROWS)[number], work: () => Promise<T>): Promise<T> {
    const startMs = performance.now();
    const result = await work();
    this.times.get(row)?.push(performance.now() - startMs);
    return result;
  }
}

export async function benchJmap(options: PartOptions): Promise<void> {
  const large = options.isQuick ? 10_000 : 100_000;
  const cluster = await DemoCluster.start(options, 2, 'all');
  const inboxes: Inbox[] = [];
  let cyrus: Cyrus | undefined;
  try {
    const address = cluster.addressOf((await cluster.settled()).activeHost);
    const sessionUrl = `https://${address}:${cluster.port('selfService')}/.well-known/jmap`;
    for (const [index, { address: user, password }] of cluster.description.users.entries()) {
      const server = { address, port: cluster.port('imap'), user, password, sessionUrl };
      inboxes.push(await Inbox.fill(server, index === 0 ? large / 10 : large));
    }
    if (options.withPeer) {
      cyrus = await startCyrus(options.folder, ['large'], 'jmap');
      const server = { ...cyrus, port: cyrus.imapPort, user: 'large', socketPath: cyrus.httpSocket };
      inboxes.push(await Inbox.fill({ ...server, sessionUrl: 'http://localhost/jmap/' }, large));
    }
    await indexed(cluster);
    for (const inbox of inboxes) await inbox.useFirst();
    for (let turn = 0; turn < TURNS; turn++) for (const inbox of inboxes) await inbox.takeTurn(turn);
    printTimes(inboxes, large);
  } finally {
    for (const inbox of inboxes) inbox.close();
    await cyrus?.stop();
    await cluster.stop();
  }
}

function printTimes(inboxes: readonly Inbox[], large: number): void {
  const rows = ROWS.map((row) => {
    const [smallMs = 0, largeMs = 0, peerMs] = inboxes.map(({ times }) => median(times.get(row) ?? []));
    const beside = peerMs === undefined ? [] : [milliseconds(peerMs), twoDecimals(largeMs / peerMs)];
    return [row, milliseconds(smallMs), milliseconds(largeMs), twoDecimals(largeMs / smallMs), ...beside];
  });
  const peer = inboxes.length > 2 ? [`Cyrus, ${whole(large)}`, 'ours / theirs'] : [];
  const head = ['what', whole(large / 10), whole(large), 'large / small', ...peer];
  printTable(`jmap: ms by messages in the inbox, medians of ${TURNS} turns`, head, rows);
}
