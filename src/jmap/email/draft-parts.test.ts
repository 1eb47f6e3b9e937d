/** Emails that are made from the parts of others: autosave, editing and forwarding. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { HOUR_MS } from '../../base/units.ts';
import { move } from '../../store/testing/store-moves.ts';
import { appendEmail, createEmail, folderOf, getEmail, mailboxIdsOf } from '../testing/emails.ts';
import { JmapWorld, type Json, type TestUser } from '../testing/jmap-world.ts';

const draftOf = (user: TestUser, subject: string, blobIds: readonly string[]) => ({
  mailboxIds: mailboxIdsOf(user, 'Drafts'),
  keywords: { $draft: true },
  messageId: ['draft@x.test'],
  subject,
  attachments: blobIds.map((blobId) => ({ blobId, name: 'offer.pdf' })),
});

async function startDraft(t: test.TestContext) {
  const world = await JmapWorld.start(t);
  const jo = await world.addUser('jo@example.org');
  const { id } = await createEmail(jo, draftOf(jo, 'first', [await jo.upload('one'), await jo.upload('two')]));
  const [one, two] = (await getEmail(jo, id)).attachments.map(({ blobId }: Json) => blobId);
  return { world, jo, id, one, two };
}

test('autosave: the blob ids of the first version: serve every later one, also after a failover and a move', async (t) => {
  const { world, jo, one, two, ...first } = await startDraft(t);
  let { id } = first;
  const events: (() => unknown)[] = [
    () => undefined,
    () => world.failOver(),
    () => move(jo.store, world.groups[1].store, jo.user.guid),
  ];
  for (const [version, event] of [...events, () => undefined].entries()) {
    const create = { draft: draftOf(jo, `version ${version}`, version % 2 === 0 ? [two, one] : [one, two]) };
    const response = await jo.call('Email/set', { create, destroy: [id] });
    assert.deepEqual([response.notCreated, response.destroyed], [null, [id]]);
    id = response.created.draft.id;
    await event();
  }
  assert.deepEqual([String(await jo.download(one)), String(await jo.download(`B${id.slice(1)}_2`))], ['one', 'two']);
  // Only the version that was saved before the move is retained.
  assert.equal(jo.store.deletedItems.list(jo.mailbox.id, 10).length, 1);
});

test('autosave: the old version is destroyed first: its parts last for an hour, and only for the owner', async (t) => {
  const { world, jo, id, one, two } = await startDraft(t);
  const kim = await world.addUser('kim@example.org');
  await jo.store.settings.setRights(jo.inbox.id, { ...kim.mailbox, rights: 'lr' });
  await jo.call('Email/set', { destroy: [id] });
  assert.equal(await kim.download(one, jo.accountId), undefined);
  const { blobId } = await createEmail(jo, draftOf(jo, 'second', [one]));
  assert.equal(String(await jo.download(`${blobId}_1`)), 'one');
  await world.clock.advance(HOUR_MS + 1);
  assert.deepEqual([String(await jo.download(one)), await jo.download(two)], ['one', undefined]);
  assert.equal(await kim.download(one, jo.accountId), undefined);
});

test('autosave: the new version is refused: the request keeps the old one, and destroys other mail', async (t) => {
  const { jo, id } = await startDraft(t);
  const other = await appendEmail(jo, 'Subject: other\n\n');
  const create = { draft: draftOf(jo, 'second', ['unknown']) };
  const response = await jo.call('Email/set', { create, destroy: [id, other] });
  assert.deepEqual([response.destroyed, response.notDestroyed[id].type], [[other], 'forbidden']);
  await jo.request([
    ['Email/set', { create }, '0'],
    ['Email/set', { destroy: [id] }, '1'],
  ]);
  assert.equal(folderOf(jo, 'Drafts').messageCount, 1);
});

const leaf = (fields: string, body: string): string => `${fields}\n\n${body}`;
const multipart = (subtype: string, ...parts: string[]): string =>
  leaf(
    `Content-Type: multipart/${subtype}; boundary=${subtype}`,
    `${parts.map((part) => `--${subtype}\n${part}\n`).join('')}--${subtype}--\n`,
  );
const plain = leaf('Content-Type: text/plain; charset=iso-8859-1\nContent-Transfer-Encoding: 8bit', 'Grüße');
const html = leaf('Content-Type: text/html', '<p>rich</p>');
const picture = leaf('Content-Type: image/png\nContent-ID: <p@x>\nContent-Transfer-Encoding: base64', 'cGljdHVyZQ==');
const odd = leaf(
  [
    `Content-Type: x*y/z%; charset="a b"; name="${'n'.repeat(950)}.pdf"`,
    "Content-Disposition: at'tach",
    'Content-ID: two words',
    'Content-Language: de, e*n',
    `Content-Location: https://x.test/${'l'.repeat(950)}`,
  ].join('\n'),
  'odd',
);

test('Email/set: any description that Email/get has returned: is accepted, and gives each part once', async (t) => {
  const jo = await (await JmapWorld.start(t)).addUser('jo@example.org');
  const messages = [
    plain,
    html,
    multipart('mixed', plain, picture, leaf('Content-Type: text/plain', 'footer')),
    multipart('mixed', multipart('alternative', plain, multipart('related', html, picture)), odd),
    multipart('mixed', html, leaf('Content-Type: message/rfc822', plain), leaf('Content-Type: text/csv', 'a,b')),
  ];
  const named = 'partId blobId size name type charset disposition cid language location headers subParts'.split(' ');
  const fields = ['Type', 'Transfer-Encoding', 'ID', 'Disposition'].map((name) => `header:Content-${name}`);
  const leavesOf = (part: Json): Json[] => part.subParts?.flatMap(leavesOf) ?? [part];
  const contentsOf = async (id: string) => {
    const email = await getEmail(jo, id, { properties: ['bodyStructure', 'bodyValues'], fetchAllBodyValues: true });
    const read = async ({ partId, blobId }: Json) =>
      email.bodyValues[partId]?.value ?? String(await jo.download(blobId));
    return await Promise.all(leavesOf(email.bodyStructure).map(read));
  };
  for (const message of messages) {
    const id = await appendEmail(jo, `Subject: old\n${message}`);
    for (const properties of [['bodyStructure'], ['textBody', 'htmlBody', 'attachments', 'preview', 'size']])
      for (const fetchAllBodyValues of [true, false]) {
        const args = { properties: [...properties, 'bodyValues'], bodyProperties: [...named, ...fields] };
        const { id: _id, ...read } = await getEmail(jo, id, { ...args, fetchAllBodyValues });
        const created = await createEmail(jo, read);
        assert.ok(created.id, JSON.stringify(created));
        assert.deepEqual(await contentsOf(created.id), await contentsOf(id));
      }
  }
});

test("Email/set: a forwarded file has the new text's part id: it keeps its own content", async (t) => {
  const jo = await (await JmapWorld.start(t)).addUser('jo@example.org');
  const file = leaf('Content-Type: text/plain; name=a.txt', 'file');
  const { attachments } = await getEmail(jo, await appendEmail(jo, multipart('mixed', plain, file)));
  const bodyValues = { 2: { value: 'text' } };
  for (const content of [
    { textBody: [{ partId: '2' }], attachments },
    { bodyStructure: { subParts: [{ partId: '2' }, ...attachments] } },
  ])
    assert.equal(String(await jo.download(`${(await createEmail(jo, { ...content, bodyValues })).blobId}_2`)), 'file');
});
