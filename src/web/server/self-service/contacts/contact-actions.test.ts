/** The webmail's actions for contacts and shares, on two storage groups in memory. */
import assert from 'node:assert/strict';
import { type TestContext, test } from 'node:test';
import { addressListLimits } from '../../../../dav/directory/limits.ts';
import { cardText, readAll, targetOf } from '../../../../dav/testing/dav-world.ts';
import { DEFAULT_ADDRESS_BOOK } from '../../../../mail/collection-names.ts';
import { photoOf } from '../../../../mail/testing/photos.ts';
import { startActionWorld } from '../testing/action-world.ts';
import { contactActions as actions } from './contact-actions.ts';
import { contactActionLimits as limits } from './limits.ts';
import { shareActions } from './share-actions.ts';

const PHOTO = `PHOTO;ENCODING=b;TYPE=JPEG:${'QUJD'.repeat(10)}`;
const keyOf = (word: string): string => word.padEnd(16, '-');

async function start(t: TestContext) {
  const started = await startActionWorld(t);
  const { world, anna } = started;
  const [target, collection] = [
    targetOf(anna, DEFAULT_ADDRESS_BOOK),
    { ...DEFAULT_ADDRESS_BOOK, owner: anna.user.guid },
  ];
  const put = (name: string, ...lines: string[]) =>
    world.client.call('put', { ...target, name, text: cardText(name, name, ...lines) });
  return { ...started, target, collection, put };
}

test('contact actions: an edit: keeps the photo, which is never sent to the page', async (t) => {
  const { world, anna, run, target, collection, put } = await start(t);
  await put('Mara', 'EMAIL:mara@c.test', PHOTO);
  const opened = await run(anna, actions.contact, { collection, name: 'Mara' });
  const contact = { ...opened.contact, organisation: 'Lund; Sons' };
  await run(anna, actions['save-contact'], { collection, name: 'Mara', etag: opened.etag, key: keyOf('a'), contact });
  const page = await run(anna, actions.contacts, { collection });
  assert.partialDeepStrictEqual(page.rows, [{ label: 'Mara', organisation: 'Lund; Sons', emails: ['mara@c.test'] }]);
  assert.doesNotMatch(JSON.stringify([opened, page]), /QUJD/);
  assert.ok((await readAll(world, target))[0]?.text?.includes(PHOTO));
});

test('contact actions: writes that are repeated after a failover: take effect once', async (t) => {
  const { world, anna, run, target, collection } = await start(t);
  const place = { collection, name: 'new.vcf' };
  const twice = async (work: () => Promise<unknown>): Promise<void> => {
    await work();
    world.failOver();
    await work();
  };
  await twice(() =>
    run(anna, actions['save-contact'], { ...place, etag: null, key: keyOf('a'), contact: { givenName: 'Jo' } }),
  );
  const { etag, contact } = await run(anna, actions.contact, place);
  await twice(() =>
    run(anna, actions['save-contact'], { ...place, etag, key: keyOf('b'), contact: { ...contact, note: 'x' } }),
  );
  const stored = await readAll(world, target);
  assert.deepEqual(
    stored.map(({ text = '' }) => text.match(/^(FN|NOTE):.*$/gm)),
    [['FN:Jo', 'NOTE:x']],
  );
  await twice(() => run(anna, actions['delete-contact'], { ...place, etag: stored[0]?.etag }));
  assert.deepEqual(await readAll(world, target), []);
});

test('contact actions: a stale ETag, a deleted or an empty contact: is refused, and changes nothing', async (t) => {
  const { world, anna, run, target, collection, put } = await start(t);
  const place = { collection, name: 'Mara' };
  await put('Mara');
  const opened = await run(anna, actions.contact, place);
  await put('Mara', 'NOTE:from the phone');
  const save = (change: object) =>
    run(anna, actions['save-contact'], { ...place, ...opened, key: keyOf('a'), ...change });
  await assert.rejects(save({}), { code: 'PreconditionFailed' });
  await assert.rejects(save({ etag: null }), { code: 'PreconditionFailed' });
  await assert.rejects(save({ name: 'gone' }), { code: 'ObjectNotFound' });
  await assert.rejects(save({ name: 'new', etag: null, contact: { note: 'x' } }), { code: 'ContactEmpty' });
  await assert.rejects(run(anna, actions['delete-contact'], { ...place, etag: opened.etag }), {
    code: 'PreconditionFailed',
  });
  assert.deepEqual(
    (await readAll(world, target)).map(({ text }) => text),
    [cardText('Mara', 'Mara', 'NOTE:from the phone')],
  );
});

test('contact actions: a large address book: comes in bounded pages, and then as changes', async (t) => {
  const { world, anna, run, target, collection, put } = await start(t);
  const texts = Array.from({ length: limits.pageRows }, (_, at) => cardText(`c${at}`, `Contact ${at}`));
  while (texts.length > 0)
    await world.client.call('importObjects', { ...target, mayReplace: false, texts: texts.splice(-100) });
  await put('Long', `ORG:${'x'.repeat(5_000)}`, ...Array.from({ length: 50 }, (_, at) => `TEL:${at}`));
  const first = await run(anna, actions.contacts, { collection });
  const second = await run(anna, actions.contacts, { collection, token: first.token });
  const shapes = [first, second].map(({ rows, isReset, hasMore }) => [rows.length, isReset, hasMore]);
  assert.deepEqual(shapes, [
    [limits.pageRows, true, true],
    [1, false, false],
  ]);
  const { organisation, phones, etag } = second.rows[0]!;
  assert.deepEqual([organisation.length, phones.length], [limits.rowCharacters, limits.rowValues]);
  await run(anna, actions['delete-contact'], { collection, name: 'Long', etag });
  const third = await run(anna, actions.contacts, { collection, token: second.token });
  assert.deepEqual([third.rows, third.removed], [[], ['Long']]);
  const again = await run(anna, actions.contacts, { collection, token: 'lost' });
  assert.deepEqual([again.isReset, again.rows.length], [true, limits.pageRows]);
});

test('contact actions: the global address list: has only colleagues, and starts again when it changes', async (t) => {
  const { world, anna, run } = await start(t);
  const list = async (token?: string) => {
    const page = await run(anna, actions['address-list'], { token });
    return [page.token, page.isReset, page.rows.flatMap(({ emails }) => emails)] as const;
  };
  const [token, ...first] = await list();
  assert.deepEqual(first, [true, ['anna@a.test', 'ben@a.test']]);
  assert.deepEqual(await list(token), [token, false, []]);
  assert.deepEqual(await list(token.replace(/2$/, '1')), [token, false, ['ben@a.test']]);
  await world.addUser('al@a.test');
  await world.clock.advance(2 * addressListLimits.minFreshMs);
  assert.deepEqual((await list(token)).slice(1), [true, ['al@a.test', 'anna@a.test', 'ben@a.test']]);
  const search = async (text: string) =>
    (await run(anna, actions['search-address-list'], { text })).map(({ address }) => address);
  assert.deepEqual([await search('BEN'), await search('eve')], [['ben@a.test'], []]);
});

test("contact actions: a colleague's profile and photo: not for another customer, and not once hidden", async (t) => {
  const { world, anna, ben, run } = await start(t);
  const eve = await world.addUser('eve2@b.test');
  await ben.store.recipients.change(ben.mailbox.id, { profile: { texts: { mobilePhone: '7' }, photo: photoOf(1) } });
  const photo = async (user = anna) => (await run(user, actions['address-list-photo'], { name: ben.user.guid })).url;
  assert.deepEqual((await run(anna, actions['address-list'], {})).rows[1]?.phones, ['7']);
  assert.deepEqual([await photo(), await photo(eve)], [`data:image/jpeg;base64,${photoOf(1)}`, null]);
  await ben.store.settings.set(ben.mailbox.id, { isHidden: true });
  await world.clock.advance(2 * addressListLimits.minFreshMs);
  assert.equal(await photo(), null);
});

test('share actions: a share is added, raised and ended: the colleague may do just that', async (t) => {
  const { anna, ben, run, collection, put } = await start(t);
  const share = (grantee: string, level: string) => run(anna, shareActions.share, { collection, grantee, level });
  const list = () => run(ben, actions.contacts, { collection });
  const save = () =>
    run(ben, actions['save-contact'], {
      collection,
      name: 'b',
      etag: null,
      key: keyOf('b'),
      contact: { nickname: 'B' },
    });
  await put('Mara');
  await assert.rejects(list(), { code: 'CollectionNotFound' });
  await assert.rejects(share('eve@b.test', 'read'), { code: 'ShareInvalid' });
  await assert.rejects(share('ben@a.test', 'freeBusy'), { code: 'ShareInvalid' });
  await share('ben@a.test', 'read');
  assert.equal((await list()).rows.length, 1);
  await assert.rejects(save(), { code: 'NotPermitted' });
  await share('ben@a.test', 'write');
  await save();
  const outdated = run(anna, shareActions.share, { collection, grantee: 'ben@a.test', level: 'read', version: null });
  await assert.rejects(outdated, { code: 'PreconditionFailed' });
  const granteeGuid = ben.user.guid;
  assert.deepEqual(await run(anna, shareActions.shares, { collection }), [
    { guid: granteeGuid, address: 'ben@a.test', level: 'write' },
  ]);
  await assert.rejects(run(ben, shareActions.shares, { collection }), { code: 'NotPermitted' });
  await run(anna, shareActions['end-share'], { collection, granteeGuid });
  await assert.rejects(list(), { code: 'CollectionNotFound' });
});

test('contact actions: a user without the webmail: is refused', async (t) => {
  const { anna, run, collection, disabledProtocols } = await start(t);
  disabledProtocols.push('JMAP');
  const attempts = [
    () => run(anna, actions.contacts, { collection }),
    () => run(anna, actions['address-list'], {}),
    () => run(anna, actions['search-address-list'], { text: 'b' }),
    () => run(anna, shareActions.shares, { collection }),
  ];
  for (const attempt of attempts) await assert.rejects(attempt(), { code: 'PermissionDenied' });
});

test('contact actions: groups: are read in both forms, and an edit keeps what it does not name', async (t) => {
  const { world, anna, run, target, collection, put } = await start(t);
  await put('Board', 'KIND:group', 'MEMBER:urn:uuid:ida', 'MEMBER:mailto:al@c.test', 'NOTE:Since 2020');
  await put('Ida', 'CATEGORIES:Choir,Lund\\, Sons');
  const edit = { collection, key: keyOf('a'), label: 'The board', add: ['urn:uuid:bo'], remove: ['urn:uuid:ida'] };
  const { etag } = await run(anna, actions.contact, { collection, name: 'Board' });
  await run(anna, actions['save-contact-group'], { ...edit, name: 'Board', etag });
  await run(anna, actions['save-contact-group'], { ...edit, name: 'New', etag: null, key: keyOf('b'), label: 'A;\nB' });
  const { rows } = await run(anna, actions.contacts, { collection });
  assert.deepEqual(Object.fromEntries(rows.map(({ label, members, categories }) => [label, members ?? categories])), {
    Ida: ['Choir', 'Lund, Sons'],
    'The board': ['mailto:al@c.test', 'urn:uuid:bo'],
    'A;\nB': ['urn:uuid:bo'],
  });
  const texts = (await readAll(world, target)).map((each) => each?.text).join();
  assert.match(texts, /NOTE:Since 2020.*\nMEMBER:urn:uuid:bo/s);
  assert.match(texts, /X-ADDRESSBOOKSERVER-KIND:group.*X-ADDRESSBOOKSERVER-MEMBER:urn:uuid:bo/s);
});
