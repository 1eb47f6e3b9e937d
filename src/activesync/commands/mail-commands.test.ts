/** ItemOperations, MoveItems, and Search in the mailbox. */
import assert from 'node:assert/strict';
import { type TestContext, test } from 'node:test';
import { DAY_MS, MIB } from '../../base/units.ts';
import { cardText, eventText, readAll, targetOf } from '../../dav/testing/dav-world.ts';
import { DEFAULT_ADDRESS_BOOK } from '../../mail/collection-names.ts';
import { readSimpleRules } from '../../mail/sieve/simple-rules.ts';
import { fetchOf, itemAt, preference, startMailWorld, truncation, WHOLE_MIME } from '../testing/mail-phone.ts';
import { PICTURE, plainMail, RICH_MAIL } from '../testing/sample-mail.ts';
import { CALENDAR, CONTACTS, INBOX, SENT, TRASH } from '../testing/sync-scene.ts';

const fileAt = (reference = '') => `<AirSyncBase:FileReference>${reference}</AirSyncBase:FileReference>`;
const moveOf = (id = '', from = INBOX, to = TRASH) =>
  `<Move><SrcMsgId>${id}</SrcMsgId><SrcFldId>${from}</SrcFldId><DstFldId>${to}</DstFldId></Move>`;

async function start(t: TestContext, ...messages: readonly string[]) {
  const started = await startMailWorld(t);
  const { world, jo, phone } = started;
  for (const message of messages) {
    await world.deliver(jo, message);
    await world.clock.advance(DAY_MS);
  }
  const items = (await phone.added()).reverse();
  assert.equal(items.length, messages.length);
  const countIn = (name: string) => jo.store.folderByName(jo.mailbox.id, name)?.messageCount;
  const idOfFolder = async (name: string) =>
    (await phone.send('FolderSync', '<SyncKey>0</SyncKey>'))
      .all('Add')
      .find((each) => each.text('DisplayName') === name)
      ?.text('ServerId') ?? '';
  const search = (conditions: string, options = '') =>
    phone.send(
      'Search',
      `<Store><Name>Mailbox</Name><Query><And>${conditions}</And></Query><Options>${options}</Options></Store>`,
    );
  return { ...started, items, ids: items.map((each) => each.text('ServerId') ?? ''), countIn, idOfFolder, search };
}

test('ItemOperations: attachments: come whole, in ranges, and as parts', async (t) => {
  const { phone, device, items } = await start(t, RICH_MAIL);
  const [picture, , message] = (items[0]?.texts('FileReference') ?? []).map(fileAt);
  const range = (text: string) => phone.fetch(picture ?? '', `<Range>${text}</Range>`);
  const tail = `<Range>290-299</Range><Total>300</Total><AirSyncBase:ContentType>image/png</AirSyncBase:ContentType>`;
  assert.equal(
    String((await range('290-999')).one('Properties')),
    `${tail}<Data>${PICTURE.toString('base64', 290)}</Data>`,
  );
  assert.deepEqual([(await range('300-301')).text('Fetch/Status'), (await range('x')).status], ['8', 2]);
  for (const reference of ['', 'x', `${items[0]?.text('FileReference')}9`])
    assert.equal((await phone.fetch(fileAt(reference))).text('Fetch/Status'), '15');
  const both = await device.send('ItemOperations', fetchOf(picture ?? '') + fetchOf(message ?? ''), {
    acceptsMultipart: true,
  });
  assert.deepEqual(both.parts.slice(1), [PICTURE, Buffer.from('Subject: Inner\r\n\r\nInner text')]);
});

test("ItemOperations: another user's ids: find nothing", async (t) => {
  const { world, items, ids } = await start(t, RICH_MAIL);
  const other = world.device(await world.addUser('bo@example.org'));
  const request = fetchOf(fileAt(items[0]?.text('FileReference'))) + fetchOf(itemAt(INBOX, ids[0] ?? ''));
  assert.deepEqual((await other.send('ItemOperations', request)).texts('Fetch/Status'), ['15', '6']);
});

test('ItemOperations: Fetch: keeps to the Schema, and knows only the mailbox', async (t) => {
  const { phone, ids } = await start(t, plainMail('a'));
  const target = itemAt(INBOX, ids[0] ?? '');
  const response = await phone.fetch(target, '<Schema><Email:Subject/></Schema>');
  assert.deepEqual(
    [response.text('Class'), String(response.one('Properties'))],
    ['Email', '<Email:Subject>a</Email:Subject>'],
  );
  assert.equal((await phone.fetch(itemAt(TRASH, ids[0] ?? ''))).text('Fetch/Status'), '6');
  assert.equal(
    (await phone.send('ItemOperations', fetchOf(target).replace('Mailbox', 'Other'))).text('Fetch/Status'),
    '9',
  );
});

test('ItemOperations: a large message: comes whole, and its start costs only a part of it', async (t) => {
  const text = `${'ä'.repeat(63)}\n`.repeat((3 * MIB) / 128);
  const { jo, phone, ids } = await start(t, plainMail('large', text));
  const fetch = (options: string) => phone.fetch(itemAt(INBOX, ids[0] ?? ''), options);
  assert.ok((await fetch(WHOLE_MIME)).text('Data')?.endsWith(text.replaceAll('\n', '\r\n')));
  assert.equal((await fetch(preference(1))).text('Data'), text);
  const reads = t.mock.method(jo.store, 'body');
  const beginning = await fetch(preference(2, truncation(1_000)));
  assert.ok(beginning.text('Truncated') === '1' && Number(beginning.text('EstimatedDataSize')) > 2.9 * MIB);
  assert.ok(reads.mock.calls.reduce((sum, { result }) => sum + (result?.length ?? 0), 0) < MIB / 2);
});

test('ItemOperations: EmptyFolderContents: makes deleted items, and deletes subfolders only if asked', async (t) => {
  const { world, jo, phone, countIn } = await start(t, plainMail('a'), plainMail('b'));
  await world.imap(jo, 'a CREATE INBOX/Old', 'b SELECT INBOX', 'c COPY 1 INBOX/Old');
  await world.client.call('put', { ...targetOf(jo, DEFAULT_ADDRESS_BOOK), name: 'a.vcf', text: cardText('a', 'Ann') });
  const empty = async (id: string, options = '') =>
    (
      await phone.send(
        'ItemOperations',
        `<EmptyFolderContents><AirSync:CollectionId>${id}</AirSync:CollectionId>${options}</EmptyFolderContents>`,
      )
    ).text('EmptyFolderContents/Status');
  assert.deepEqual([await empty(INBOX), countIn('INBOX'), countIn('INBOX/Old')], ['1', 0, 1]);
  assert.deepEqual(
    [await empty(INBOX, '<Options><DeleteSubFolders/></Options>'), countIn('INBOX/Old')],
    ['1', undefined],
  );
  assert.deepEqual([await empty(CONTACTS), await readAll(world, targetOf(jo, DEFAULT_ADDRESS_BOOK))], ['1', []]);
  assert.deepEqual([await empty('none'), await empty('RI')], ['6', '16']);
  assert.equal(jo.store.deletedItems.list(jo.mailbox.id, 10).length, 4);
});

test('ItemOperations: Move: takes a conversation, and with MoveAlways its later mail too', async (t) => {
  const reply = (subject: string) => plainMail(subject, 'Text', 'References: <a@example.net>\n');
  const { world, jo, phone, items, countIn, idOfFolder } = await start(
    t,
    plainMail('a'),
    reply('b'),
    plainMail('other'),
  );
  const move = async (target: string, id = items[0]?.text('ConversationId')) =>
    (
      await phone.send(
        'ItemOperations',
        `<Move><ConversationId>${id}</ConversationId><DstFldId>${target}</DstFldId><Options><MoveAlways/></Options></Move>`,
      )
    ).text('Move/Status');
  assert.deepEqual([await move(CALENDAR), await move('none'), await move(TRASH, btoa('x'))], ['156', '6', '6']);
  assert.deepEqual([await move(TRASH), countIn('INBOX'), countIn('Trash')], ['1', 1, 2]);
  assert.equal(await move(await idOfFolder('Archive')), '1');
  for (const message of [reply('c'), plainMail('new')]) await world.deliver(jo, message);
  assert.deepEqual([countIn('INBOX'), countIn('Trash'), countIn('Archive')], [2, 0, 3]);
  assert.equal(readSimpleRules(jo.store.scripts.of(jo.mailbox.id)).rules.rules.length, 1);
});

test('MoveItems: mail: gets the id that Sync gives it, and each fault has its status', async (t) => {
  const { phone, ids, countIn } = await start(t, plainMail('a'), plainMail('b'));
  const moved = await phone.send('MoveItems', moveOf(ids[0]) + moveOf(ids[0], INBOX, SENT));
  assert.deepEqual(moved.texts('Status'), ['3', '5']);
  assert.deepEqual(
    (await phone.added(TRASH)).map((each) => each.text('ServerId')),
    moved.texts('DstMsgId'),
  );
  assert.deepEqual((await phone.sync(INBOX)).texts('Delete/ServerId'), [ids[0]]);
  const faults = [
    moveOf(ids[0]),
    moveOf(ids[1], 'none'),
    moveOf(ids[1], INBOX, 'none'),
    moveOf(ids[1], INBOX, CALENDAR),
    moveOf(ids[1], INBOX, INBOX),
  ];
  assert.deepEqual(
    await Array.fromAsync(faults, async (each) => (await phone.send('MoveItems', each)).status),
    [1, 1, 2, 2, 4],
  );
  assert.deepEqual([countIn('INBOX'), countIn('Trash')], [1, 1]);
});

test('MoveItems: a failover before the response: reports the moves of mail and events as done', async (t) => {
  const { world, jo, phone, ids, countIn, idOfFolder } = await start(t, plainMail('a'));
  const work = targetOf(jo, { kind: 'calendar', name: 'work' });
  await world.client.call('createCollection', { ...work, properties: { displayName: 'Work', components: 'VEVENT' } });
  await world.client.call('put', { ...targetOf(jo), name: 'a.ics', text: eventText('a') });
  const [[event], workId] = [await phone.added(CALENDAR), await idOfFolder('Work')];
  const { store } = jo;
  const settled = store.settled.bind(store);
  const strike = t.mock.method(store, 'settled', (mailboxId?: number) => {
    if (countIn('Trash') === 1 && jo.store === store) world.failOver();
    return settled(mailboxId);
  });
  const moved = await phone.send('MoveItems', moveOf(event?.text('ServerId'), CALENDAR, workId) + moveOf(ids[0]));
  strike.mock.restore();
  assert.notEqual(jo.store, store);
  assert.deepEqual([moved.texts('Status'), countIn('Trash'), (await readAll(world, work)).length], [['3', '3'], 1, 1]);
  assert.equal((await phone.added(workId))[0]?.text('ServerId'), moved.text('DstMsgId'));
});

test('MoveItems: a request that is sent again: finishes a move that has left two events, and replaces no other', async (t) => {
  const { world, jo, phone, idOfFolder } = await start(t);
  const work = targetOf(jo, { kind: 'calendar', name: 'work' });
  await world.client.call('createCollection', { ...work, properties: { displayName: 'Work', components: 'VEVENT' } });
  for (const uid of ['same', 'edited', 'first', 'second'])
    await world.client.call('put', { ...targetOf(jo), name: uid, text: eventText(uid) });
  await world.client.call('put', { ...work, name: 'one', text: eventText('same') });
  await world.client.call('put', { ...work, name: 'two', text: eventText('edited', 'LOCATION:Attic') });
  const [events, workId] = [await phone.added(CALENDAR), await idOfFolder('Work')];
  const idOf = (uid: string) => events.map((each) => each.text('ServerId')).find((each) => each?.endsWith(uid));
  const move = async (...uids: string[]) =>
    (await phone.send('MoveItems', uids.map((uid) => moveOf(idOf(uid), CALENDAR, workId)).join(''))).texts('Status');
  assert.deepEqual(await move('same', 'edited'), ['3', '5']);
  // Another request takes the second event away after this one has planned its moves.
  const { collections } = jo.store;
  const change = collections.change.bind(collections);
  let removal: Promise<unknown> | undefined;
  t.mock.method(collections, 'change', (...values: Parameters<typeof change>) => {
    removal ??= world.client.call('remove', { ...targetOf(jo), name: 'second', isSilent: true });
    return change(...values);
  });
  assert.deepEqual(await move('first', 'second'), ['3', '1']);
  await removal;
  assert.deepEqual([(await readAll(world, targetOf(jo))).length, (await readAll(world, work)).length], [1, 3]);
});

test('Search: mail: by words, folders, dates and conversation, in ranges, and fetched by LongId', async (t) => {
  const reply = plainMail('c', 'plum', 'References: <a@example.net>\n');
  const { world, jo, phone, items, search } = await start(
    t,
    plainMail('a', 'plum pie'),
    plainMail('b', 'apple pie'),
    reply,
  );
  await world.imap(jo, 'a CREATE INBOX/Old', 'b SELECT INBOX', 'c MOVE 3 INBOX/Old');
  const subjects = async (conditions: string, options?: string) =>
    (await search(conditions, options)).texts('Subject').join();
  const [plum, inbox] = ['<FreeText>PLUM</FreeText>', `<AirSync:CollectionId>${INBOX}</AirSync:CollectionId>`];
  const time = (tag: string, index: number) =>
    `<${tag}><Email:DateReceived/><Value>${items[index]?.text('DateReceived')}</Value></${tag}>`;
  assert.deepEqual(
    [await subjects(plum), await subjects(inbox + plum), await subjects(inbox + plum, '<DeepTraversal/>')],
    ['c,a', 'a', 'c,a'],
  );
  assert.equal(await subjects(time('GreaterThan', 1) + time('LessThan', 2)), 'b');
  assert.equal(await subjects(`<ConversationId>${items[0]?.text('ConversationId')}</ConversationId>`), 'c,a');
  const page = await search('<FreeText>p</FreeText>', '<Range>1-1</Range>');
  assert.deepEqual([page.texts('Subject'), page.text('Range'), page.text('Total')], [['b'], '1-1', '3']);
  assert.equal((await phone.fetch(`<Search:LongId>${page.text('LongId')}</Search:LongId>`)).text('Data'), 'apple pie');
  assert.equal(String((await search('<FreeText>pear</FreeText>')).one('Store')), '<Status>1</Status><Result/>');
  const faults = ['<Email:To>x</Email:To>', '<Or><FreeText>x</FreeText></Or>', inbox.replace(INBOX, 'none')];
  assert.deepEqual(await Array.fromAsync(faults, async (each) => (await search(each)).text('Store/Status')), [
    '2',
    '8',
    '11',
  ]);
});

test('Search: all classes: finds events and contacts too', async (t) => {
  const { world, jo, search } = await start(t, plainMail('a', 'Müller'));
  await world.client.call('put', {
    ...targetOf(jo),
    name: 'a.ics',
    text: eventText('a', 'SUMMARY:Lunch\\, with Mül\r\n ler', 'CATEGORIES:Food'),
  });
  await world.client.call('put', { ...targetOf(jo), name: 'b.ics', text: eventText('b', 'SUMMARY:Other') });
  await world.client.call('put', {
    ...targetOf(jo, DEFAULT_ADDRESS_BOOK),
    name: 'a.vcf',
    text: cardText('a', 'Ann Müller', 'N:Müller;Ann;;;'),
  });
  assert.deepEqual((await search('<FreeText>muller</FreeText>')).texts('Class').sort(), [
    'Calendar',
    'Contacts',
    'Email',
  ]);
  assert.deepEqual((await search('<FreeText>"lunch, with"</FreeText>')).texts('Class'), ['Calendar']);
  assert.deepEqual(
    (await search('<AirSync:Class>Contacts</AirSync:Class><FreeText>muller</FreeText>')).texts('Class'),
    ['Contacts'],
  );
});

test('Search: attachments that are not read yet: the result says that it is incomplete', async (t) => {
  const { search } = await start(t, RICH_MAIL);
  const response = await search('<FreeText>Grüße</FreeText>');
  assert.deepEqual([response.text('Store/Status'), response.texts('Subject')], ['10', ['Re: Grüße']]);
});
