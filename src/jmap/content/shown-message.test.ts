/** winmail.dat through JMAP. */
import assert from 'node:assert/strict';
import { type TestContext, test } from 'node:test';
import { wholeOf } from '../../base/pieces.ts';
import { Problem } from '../../base/problem.ts';
import { CONTRACT, compressedRtf } from '../../mail/outlook/testing/rtf.ts';
import { fileOf, tnefOf, tnefPart, withCoverText } from '../../mail/outlook/testing/tnef.ts';
import { unpackedView } from '../../mail/outlook/tnef/unpacked-view.ts';
import type { AccountContext } from '../core/method.ts';
import { appendEmail, assertEmail, createEmail, getEmail } from '../testing/emails.ts';
import { JmapWorld, type Json, type WorldOptions } from '../testing/jmap-world.ts';
import { unpackLimits } from './limits.ts';

const [SUBJECT, HTML, CONTENT_ID] = [0x0037, 0x1013, 0x3712];
const PAGE = { [HTML]: '<p>The walrus offer</p><img src="cid:logo@1">' };
const LOGO = fileOf('logo.png', 'PNG', { [CONTENT_ID]: 'logo@1' });
const ATTACHED = { item: { values: { [SUBJECT]: 'Earlier' }, attachments: [fileOf('old.txt', 'old')] } };
const STREAM = tnefOf({ values: PAGE, attachments: [LOGO, fileOf('Angebot für Sie.txt', '4200 euros'), ATTACHED] });
const mailWith = (stream: Buffer): string => `Subject: Offer\r\n${withCoverText('The walrus offer', tnefPart(stream))}`;
const namesOf = ({ attachments }: Json): string[] => attachments.map(({ name }: Json) => name);

async function start(t: TestContext, options?: WorldOptions) {
  const world = await JmapWorld.start(t, options);
  const jo = await world.addUser('jo@example.org');
  const parse = async (blobId: string) => (await jo.call('Email/parse', { blobIds: [blobId] })).parsed[blobId];
  return { world, jo, parse, append: (mail: string) => appendEmail(jo, Buffer.from(mail)) };
}

test('winmail.dat: an email: shows what is inside, its files can be forwarded, and the stored parts keep their ids', async (t) => {
  const { world, jo, parse, append } = await start(t);
  const id = await append(mailWith(STREAM));
  await assertEmail(jo, id, { subject: 'Offer', preview: 'The walrus offer', hasAttachment: true });
  const email = await getEmail(jo, id, { fetchHTMLBodyValues: true });
  assert.deepEqual(
    email.htmlBody.map(({ partId }: Json) => email.bodyValues[partId].value),
    [PAGE[HTML]],
  );
  assert.deepEqual(namesOf(email), ['logo.png', 'Angebot für Sie.txt', 'Earlier.eml']);
  const [logo, offer, earlier] = email.attachments;
  assert.deepEqual([logo.cid, offer.size], ['logo@1', 10]);
  world.failOver();
  const [old] = (await parse(earlier.blobId)).attachments;
  const stored = ['', '_1', '_2'].map((suffix) => email.blobId + suffix);
  assert.deepEqual(
    await Promise.all([offer.blobId, old.blobId, ...stored, `${email.blobId}_2_9`].map((each) => jo.download(each))),
    [
      ...['4200 euros', 'old', mailWith(STREAM), 'The walrus offer'].map((text) => Buffer.from(text)),
      STREAM,
      undefined,
    ],
  );
  const draft = await createEmail(jo, { attachments: [{ blobId: offer.blobId, name: offer.name }] });
  assert.equal(String(await jo.download((await getEmail(jo, draft.id)).attachments[0].blobId)), '4200 euros');
  assert.equal(await (await world.addUser('al@example.org')).download(offer.blobId), undefined);
  await jo.call('Email/set', { destroy: [id] });
  await world.clock.advance(2 * 3_600_000);
  assert.equal(await jo.download(logo.blobId), undefined);
});

test('winmail.dat: in an attached or uploaded message: Email/parse shows what is inside', async (t) => {
  const { jo, parse, append } = await start(t);
  const id = await append(
    withCoverText('See this', `Content-Type: message/rfc822\r\n\r\n${mailWith(STREAM)}`, 'outer'),
  );
  for (const blobId of [(await getEmail(jo, id)).attachments[0].blobId, await jo.upload(mailWith(STREAM))])
    assert.equal(String(await jo.download((await parse(blobId)).attachments[1].blobId)), '4200 euros');
});

test('winmail.dat: queries: find its text and files, and agree with hasAttachment', async (t) => {
  const { jo, append } = await start(t);
  const withFiles = await append(mailWith(STREAM));
  const withPicture = await append(mailWith(tnefOf({ values: PAGE, attachments: [LOGO] })));
  const cases = [
    [{ hasAttachment: true }, [withFiles]],
    [{ operator: 'NOT', conditions: [{ hasAttachment: true }] }, [withPicture]],
    [{ attachmentName: 'angebot' }, [withFiles]],
    [{ body: '4200' }, [withFiles]],
    [{ text: 'old.txt' }, [withFiles]],
  ] as const;
  for (const [filter, ids] of cases)
    for (const property of ['size', 'receivedAt'])
      assert.deepEqual((await jo.call('Email/query', { filter, sort: [{ property }] })).ids, ids);
  const { list } = await jo.call('SearchSnippet/get', { filter: { body: '4200' }, emailIds: [withFiles] });
  assert.equal(list[0].preview, '<mark>4200</mark> euros');
  const filter = { hasAttachment: true };
  const sinceQueryState = (await jo.call('Email/query', { filter })).queryState;
  const later = await append(`Comments: later\r\n${mailWith(STREAM)}`);
  const { added } = await jo.call('Email/queryChanges', { filter, sinceQueryState });
  assert.deepEqual(
    added.map(({ id }: Json) => id),
    [later],
  );
});

test('winmail.dat: a small message with rich text: the other thread formats it, and its parts download', async (t) => {
  let calls = 0;
  const unpacker: AccountContext['ports']['unpacker'] = async ({ message, structure }) => {
    calls++;
    return unpackedView(await wholeOf(message, () => Promise.resolve()), structure);
  };
  const { jo, append } = await start(t, { ports: { unpacker } });
  await getEmail(jo, await append(mailWith(STREAM)));
  assert.equal(calls, 0);
  const id = await append(
    mailWith(tnefOf({ values: { 4105: compressedRtf(CONTRACT) }, attachments: [fileOf('a', 'b')] })),
  );
  const { blobId, htmlBody, attachments } = await getEmail(jo, id);
  const html = String(await jo.download(htmlBody[0].blobId));
  assert.ok(html.includes('<s>9000</s>') && html.includes(`"cid:${attachments[0].cid}"`), html);
  assert.deepEqual([String(await jo.download(`${blobId}_2_2`)), calls], ['b', 1]);
});

test('winmail.dat: a large message for which the other thread fails: is shown as it is stored', async (t) => {
  const unpacker = () => Promise.reject(new Problem('SearchFailed', 'It takes too long.'));
  const { jo, append } = await start(t, { ports: { unpacker } });
  const large = tnefOf({ values: {}, attachments: [fileOf('large.bin', Buffer.alloc(unpackLimits.inPlaceBytes))] });
  assert.deepEqual(namesOf(await getEmail(jo, await append(mailWith(large)))), ['winmail.dat']);
});
