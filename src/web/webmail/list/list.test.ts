import assert from 'node:assert/strict';
import { test } from 'node:test';
import { hasContent, MailCache } from '../client/mail-cache.ts';
import type { EmailSummary } from '../client/types.ts';
import { limits } from '../limits.ts';
import { email, mailboxes } from '../testing/fixtures.ts';
import { LargeInbox } from '../testing/large-inbox.ts';
import { ListWindow, rowShift } from './list-window.ts';
import { folderScope, type Scope } from './search.ts';
import { ALL, isSelected, NONE, selectedCount, withSelected } from './selection.ts';
import { visibleEmails } from './summary.ts';

async function open(first: number) {
  const server = new LargeInbox();
  const cache = new MailCache('account', async (calls) => server.respond(calls));
  const list = new ListWindow(cache, folderScope('inbox'));
  const refresh = async (): Promise<void> => {
    await cache.sync();
    await list.show(first, first + 10);
  };
  await refresh();
  return { server, cache, list, refresh };
}

test('webmail list: a jump into 100,000 rows: loads only the rows nearby, and once', async () => {
  const { server, list } = await open(70_000);
  const { requests } = server;
  await list.show(70_005, 70_015);
  assert.equal((await list.rowsBetween(70_000, 70_000))[0]?.id, '30000');
  assert.deepEqual([list.page.total, list.page.rows.length, server.requests], [100_000, 70, requests]);
  assert.equal((await list.rowsBetween(10, 609)).length, 600);
});

test('webmail list: much new mail and a lost state: the window follows its rows and reloads them', async () => {
  const { server, list, refresh } = await open(500);
  const before = list.page;
  server.count += 1_000;
  server.keywords = ['$seen'];
  await refresh();
  assert.equal(rowShift(before, list.page, 500), 1_000);
  assert.deepEqual(list.emailsOf('99500')?.[0]?.keywords, { $seen: true });
});

test('webmail list: the server is still indexing: can be scrolled on, and gets its total later', async () => {
  const { server, list, refresh } = await open(0);
  server.isIndexed = false;
  await refresh();
  const { total, rows } = list.page;
  assert(!list.isCounted && total > rows.length);
  await list.show(total - 10, total);
  assert(list.page.total > total);
  server.isIndexed = true;
  await refresh();
  assert.deepEqual([list.isCounted, list.page.total], [true, 100_000]);
});

test('webmail list: the folder shrinks below the window: the new total is loaded', async () => {
  const { server, list, refresh } = await open(500);
  server.count = 3;
  await refresh();
  assert.deepEqual([list.error, list.page.total], [undefined, 3]);
});

test('webmail list: a change: runs the query again only if rows may have moved', async () => {
  const inbox = folderScope('inbox');
  const read = { updated: ['100000'], keywords: ['$seen'] };
  const cases = [
    { change: read, queries: 0 },
    { change: read, field: 'unread', queries: 1 },
    { change: read, scope: { ...inbox, isSearch: true }, queries: 1 },
    { change: read, scope: { ...inbox, keyword: '$seen' }, queries: 1 },
    { change: read, isIndexed: false, queries: 1 },
    { change: { ...read, folder: 'trash' }, queries: 1 },
    { change: { ...read, count: 100_001 }, queries: 1 },
    { change: { updated: ['5'] }, queries: 1 },
  ];
  for (const { change, scope = inbox, field = 'date', isIndexed = true, queries } of cases) {
    const { server, cache } = await open(0);
    server.isIndexed = isIndexed;
    const list = new ListWindow(cache, scope, {
      sorting: { field: field as 'date', isReversed: false },
      isThreaded: true,
    });
    await list.show(0, 10);
    Object.assign(server, change, { queries: 0 });
    await cache.sync();
    await list.show(0, 10);
    assert.equal(server.queries, queries, JSON.stringify({ change, scope, field }));
    if ('keywords' in change) assert.deepEqual(list.allOf('100000')?.[0]?.keywords, { $seen: true });
  }
});

test('webmail list: new mail: one request brings the changes, the rows and their content', async () => {
  for (const first of [0, 5, 500]) {
    const { server, cache, list } = await open(first);
    Object.assign(server, { count: 100_001, created: ['100001'], updated: [], requests: 0 });
    await cache.syncTo({ Email: 'new', Thread: 'new' });
    await list.show(first, first + 10);
    assert.deepEqual([server.requests, list.page.total, list.error], [1, 100_001, undefined]);
    assert.ok(list.page.rows.every(({ key }) => list.emailsOf(key)?.every(hasContent)));
    assert.equal(list.page.rows[0]?.id, { 0: '100001', 5: '100000', 500: '99530' }[first]);
  }
});

test('webmail list: it is no longer shown: syncs stop running its query and reading new mail', async () => {
  const { server, cache } = await open(0);
  await cache.sync(true);
  Object.assign(server, { count: 100_001, created: ['100001'], updated: [], queries: 0, previews: 0 });
  await cache.sync(true);
  assert.deepEqual([server.queries, server.previews, cache.created.value.length], [0, 0, 1]);
});

test('webmail cache: a pushed state: is fetched unless a sync has reached it, even one that still runs', async () => {
  const { server, cache } = await open(0);
  Object.assign(server, { updated: [], requests: 0 });
  await Promise.all([cache.sync(), cache.syncTo({ Email: 'after 1', Thread: 'new' })]);
  assert.equal(server.requests, 1);
  await cache.syncTo({ Email: 'newer' });
  await cache.syncTo({ Mailbox: 'newer' });
  assert.equal(server.requests, 3);
});

test('webmail cache: pushes during a save in batches: only new mail is fetched before its end', async () => {
  const { server, cache } = await open(0);
  Object.assign(server, { updated: [], requests: 0 });
  const remove = cache.overlay(new Map(Array.from({ length: limits.batchIds + 1 }, (_, id) => [`${id}`, {}])));
  const pushes = ['first', 'second', 'third'].map((Email) => cache.syncTo({ Email }));
  await cache.syncTo({ Email: 'fourth', EmailDelivery: 'new' });
  assert.equal(server.requests, 1);
  remove();
  await Promise.all(pushes);
  assert.equal(server.requests, 2);
});

test('webmail list: an unsaved move: hides the row until its overlay is removed', async () => {
  const { cache, list } = await open(0);
  const before = list.page;
  const remove = cache.overlay(new Map([['100000', { 'mailboxIds/inbox': null }]]));
  assert.deepEqual([list.page.total, rowShift(before, list.page, 5)], [99_999, -1]);
  remove();
  assert.deepEqual(list.page, before);
});

test('webmail list: long scrolling: evicts the conversations that were shown first', async () => {
  const { cache, list } = await open(0);
  for (let first = 200; first <= limits.cachedEmails; first += 200) await list.show(first, first + 200);
  assert.deepEqual([cache.thread('100000'), cache.thread('99000')?.length], [undefined, 1]);
});

test('webmail list: a thread that exceeds the cache: is read only when it is opened, and evicts no row', async () => {
  const { server, cache, list, refresh } = await open(0);
  server.replies.set(
    '100001',
    Array.from({ length: limits.cachedEmails }, (_, n) => `reply ${n}`),
  );
  server.count++;
  server.previews = 0;
  await refresh();
  assert.deepEqual([server.previews, list.emailsOf('100001')?.length], [limits.rowEmails + 1, limits.cachedEmails + 1]);
  await cache.loadThreads(['100001']);
  assert.ok(list.page.rows.every(({ key }) => cache.thread(key)?.every(hasContent)));
});

test('webmail list: selection: counts rows that are not loaded, less the exceptions', () => {
  const most = withSelected(withSelected(ALL, ['a', 'b'], false), ['b'], true);
  assert.deepEqual([isSelected(most, 'a'), isSelected(most, 'b'), selectedCount(most, 1_000)], [false, true, 999]);
  assert.equal(selectedCount(withSelected(NONE, ['a', 'a', 'b'], true), 1_000), 2);
});

test('webmail list: a conversation: includes sent mail, and keeps the trash apart', () => {
  const thread = ['inbox', 'sent', 'trash'].map((folder) => email(folder, [folder]));
  const shownIn = (folder: string) => visibleEmails(thread, folderScope(folder), mailboxes).map(({ id }) => id);
  assert.deepEqual([shownIn('inbox'), shownIn('trash')], [['inbox', 'sent'], ['trash']]);
});

test('webmail list: a message and its sent copy: show as one, which is the copy that the user looks for', () => {
  const copy = (id: string, folder: string, messageId = 'm@x', author = 'me@x') => ({
    ...email(id, [folder]),
    messageId: [messageId],
    from: [{ name: null, email: author }],
  });
  const [sent, received] = [copy('sent', 'sent'), copy('received', 'inbox')];
  const search = { ...folderScope('inbox'), folderId: undefined, isSearch: true };
  const shown = (thread: EmailSummary[], scope: Scope = folderScope('inbox'), matchId?: string) =>
    visibleEmails(thread, scope, mailboxes, matchId).map(({ id }) => id);
  assert.deepEqual(shown([sent, received]), ['received']);
  assert.deepEqual(shown([sent, received], folderScope('sent')), ['sent']);
  for (const folder of ['inbox', 'sent'])
    assert.equal(
      visibleEmails([sent, received], folderScope(folder), mailboxes, undefined, new Set(['received'])).length,
      2,
    );
  assert.deepEqual(shown([sent, received, copy('reply', 'work', 'r@x')], folderScope('work')), ['received', 'reply']);
  assert.deepEqual(shown([sent, received], search, 'received'), ['received']);
  assert.deepEqual(shown([sent, received], search, 'sent'), ['sent']);
  assert.deepEqual(shown([sent, copy('deleted', 'trash'), copy('reply', 'inbox', 'r@x')]), ['sent', 'reply']);
  assert.deepEqual(shown([sent, received, copy('duplicate', 'inbox')]), ['received', 'duplicate']);
  assert.deepEqual(shown([sent, copy('other author', 'inbox', 'm@x', 'you@x')]), ['sent', 'other author']);
  assert.deepEqual(shown([email('a', ['sent']), email('b', ['inbox'])]), ['a', 'b'], 'without a Message-ID');
});
