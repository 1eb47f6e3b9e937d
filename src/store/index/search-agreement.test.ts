import assert from 'node:assert/strict';
import { DatabaseSync } from 'node:sqlite';
import { test } from 'node:test';
import * as fc from 'fast-check';
import { runToEnd } from '../../base/async/turns.ts';
import { sampled } from '../../base/testing/sample.ts';
import { headerOf } from '../../mail/message/message-bytes.ts';
import { parseMessage } from '../../mail/message/mime.ts';
import { encodeStructure } from '../../mail/message/structure/structure-codec.ts';
import { tnefOf, tnefPart, withCoverText } from '../../mail/outlook/testing/tnef.ts';
import { decodedHeader, decodedText } from '../../mail/search/decoded-text.ts';
import type { TextKey } from '../../mail/search/search.ts';
import { searchInBytes } from '../../mail/search/search-in-bytes.ts';
import type { BodyPlace } from '../bodies/pack-entry.ts';
import { enableRowSums } from '../database/row-sum.ts';
import { INDEX_LOOKUP } from '../limits.ts';
import { makeMailbox, makeWorld, newDelivery, newMessage, SIGNATURE } from '../testing/store-world.ts';
import { VERDICT } from './index-file.ts';
import { SearchIndex } from './search-index.ts';
import { SearchIndexer } from './search-indexer.ts';

/** Pieces of mails in which the same words are written in every way that a mail program knows. */
const WORDS =
  "müll|M&uuml;ll|mu\u0308ll|M=C3=BCll|ab<b>fuhr</b>|abfuhr|ab\u00adfuhr|don’t|don't|東京|都|annual|report|a@b.test|" +
  'id4711x|&#8203;|Straße|>|&|<p>|=?utf-8?q?m=C3=BCll?=|שָׁלוֹם|xxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxx';
const WANTED =
  "müllabfuhr|abfuhr|bfu|mull|MÜLL|שָׁלוֹם|straße|annual report|report annual|don't|l report|annual |東京都|京都|東|strasse|שלום|b.test|don@b|" +
  'l id47|11x an|packed|d offer|delivered-to: jo|sender@|subject: m|> annual|pdf|xxx|xxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxx|"||müll-|uuml|report.pdf';
const words = fc.constantFrom(...WORDS.split('|'));
const wanted = fc.constantFrom(...WANTED.split('|'));
const blanks = fc.constantFrom(
  ' ',
  '',
  '\r\n',
  '\r\n> ',
  ' \r\n',
  '=\r\n',
  '&nbsp;',
  '\r\n--b\r\n\r\n',
  '\r\n--b\r\nContent-Type: text/html\r\n\r\n',
);
const text = fc.array(fc.tuple(words, blanks), { minLength: 1, maxLength: 8 }).map((pieces) => pieces.flat().join(''));
const head = fc.constantFrom(
  'Content-Type: text/plain; charset=utf-8',
  'Content-Type: text/plain; format=flowed; delsp=yes',
  'Content-Type: text/html; charset=utf-8\r\nContent-Transfer-Encoding: quoted-printable',
  'Content-Type: multipart/mixed; boundary=b',
  'Content-Type: application/pdf; name=annual report.pdf',
  'Content-Type: message/delivery-status',
);
const mails = fc
  .tuple(words, head, text)
  .map(([subject, fields, body]) =>
    Buffer.from(
      `Subject: ${subject.replace(/\s+/g, ' ')}\r\nTo: a@b.test, "annual" (x) report <don(y)@b.test>\r\n${fields}\r\n\r\n${body}`,
    ),
  );
const keys: fc.Arbitrary<TextKey> = fc.oneof(
  fc.record({ key: fc.constantFrom('body', 'text', 'subject', 'to', 'cc'), text: wanted }),
  fc.record({ key: fc.constant('header'), name: fc.constantFrom('subject', 'x-none'), text: wanted }),
);

function holds(key: TextKey, bytes: Buffer): boolean {
  return searchInBytes(bytes, { keys: [key], internalDateMs: 0 })[0] === true;
}

/** The index agrees with the messages, except where it leaves one open. Returns the number of its decisions. */
function assertAgreement(messages: readonly Buffer[], request: readonly TextKey[]): number {
  const index = new SearchIndex(new DatabaseSync(':memory:'), SIGNATURE);
  index.change(() => {
    for (const [at, bytes] of messages.entries()) {
      const header = decodedHeader(headerOf(bytes), () => bytes);
      index.add({ bodyId: at + 1, crc32: 0, header, text: decodedText(bytes) });
    }
  });
  const lookup = index.lookUp(request.map((key) => ({ field: key.key, text: key.text })));
  const verdicts = runToEnd(lookup(messages.map((_, at) => at + 1)));
  let decided = 0;
  for (const [query, key] of request.entries()) {
    for (const [at, bytes] of messages.entries()) {
      const verdict = verdicts[query]?.[at];
      const isOfEnvelope = ['subject', 'to', 'cc'].includes(key.key) && key.text !== '';
      if (verdict === VERDICT.open && !isOfEnvelope) continue;
      decided += 1;
      const expected = holds(key, bytes) ? VERDICT.found : VERDICT.absent;
      assert.equal(verdict, expected, `${JSON.stringify(key)} in ${bytes.toString()}`);
    }
  }
  return decided;
}

test('search: any mails, any text: the index never says anything else than the mails themselves', async () => {
  let decided = 0;
  const [someMails, someKeys] = [fc.array(mails, { minLength: 1, maxLength: 4 }), fc.array(keys, { maxLength: 6 })];
  await fc.assert(
    fc.property(someMails, someKeys, (messages, request) => {
      decided += assertAgreement(messages, request);
    }),
    { numRuns: sampled(400) },
  );
  assert.ok(decided > sampled(1_000), `The index decided ${decided} questions`);
});

test('search: any piece of a mail, cut anywhere: the index does not deny it', async () => {
  const longText = fc.array(text, { minLength: 1, maxLength: 4 }).map((texts) => texts.join(''));
  await fc.assert(
    fc.property(longText, fc.nat(), fc.nat(120), (body, start, length) => {
      const bytes = Buffer.from(`X-Note: ${body.replace(/\s+/g, ' ')}\r\n\r\n${body}`);
      const piece = decodedText(bytes).slice(start % body.length, (start % body.length) + length);
      assertAgreement(
        [bytes],
        [
          { key: 'body', text: piece },
          { key: 'text', text: piece },
          { key: 'header', name: 'x-note', text: piece },
        ],
      );
    }),
    { numRuns: sampled(400) },
  );
});

/** With their name, with only their type, and within an attached message that is encoded. */
function tnefMails(): Buffer[] {
  const stream = tnefOf({ values: { 4096: 'a packed offer' } });
  const unnamed = withCoverText('report', tnefPart(stream, 'application/ms-tnef'), 'inner');
  const encoded = tnefPart(Buffer.from(unnamed), 'message/rfc822');
  return [withCoverText('report', tnefPart(stream)), unnamed, withCoverText('report', encoded)].map((mail) =>
    Buffer.from(`Subject: annual\r\n${mail}`),
  );
}

/** An inbox of more than one page. A third of its mail was delivered, and so has a head. */
async function filledInbox() {
  const { store, database, packs } = makeWorld();
  const { inbox } = await makeMailbox(store, 'jo@example.test');
  const filler = Array.from({ length: INDEX_LOOKUP.messages - 40 }, (_, at) => newMessage(`note ${at}`));
  await store.append(inbox.id, filler);
  for (const [at, bytes] of [...(await fc.sample(mails, { seed: 1, numRuns: 90 })), ...tnefMails()].entries()) {
    const structure = parseMessage(bytes);
    if (at % 3 !== 1) await store.append(inbox.id, [newMessage('', { bytes, structure })]);
    else await store.deliver(newDelivery(at, ['jo@example.test'], { bytes, structure: encodeStructure(structure) }));
  }
  await store.commitDatabase();
  const reader = new DatabaseSync(':memory:');
  enableRowSums(reader);
  reader.deserialize(database.connection.serialize());
  const rows = reader.prepare('SELECT uid, body FROM message WHERE folder = ? ORDER BY uid').all(inbox.id);
  const messages = rows.map((row) => ({ uid: Number(row['uid']), bytes: store.body(Number(row['body'])) }));
  const readBody = (place: BodyPlace) => packs.read(place);
  return { folderId: inbox.id, messages, source: { reader, readBody } };
}

test('search: while an index is replaced: both together say what the mails say', async () => {
  const { folderId, messages, source } = await filledInbox();
  const request: TextKey[] = [...(await fc.sample(keys, { seed: 2, numRuns: 60 })), { key: 'body', text: 'packed' }];
  const expected = request.map((key) => messages.filter(({ bytes }) => holds(key, bytes)).map(({ uid }) => uid));
  assert.equal(expected.at(-1)?.length, 3);
  const queries = request.map((key) => ({ field: key.key, text: key.text }));
  const former = new SearchIndex(new DatabaseSync(':memory:'), SIGNATURE);
  const formerIndexer = new SearchIndexer({ ...source, index: former });
  while (formerIndexer.step());
  const index = new SearchIndex(new DatabaseSync(':memory:'), SIGNATURE);
  const indexer = new SearchIndexer({ ...source, index, former });
  for (let step = 0, isBehind = true; isBehind; step++) {
    isBehind = indexer.step();
    if (step % 4 !== 0 && isBehind) continue;
    const answers = runToEnd(indexer.search(folderId, queries))?.answers ?? assert.fail('It has no answer');
    for (const [at, { found, open }] of answers.entries()) {
      const read = expected[at]?.filter((uid) => open.includes(uid)) ?? [];
      const what = `step ${step}: ${JSON.stringify(request[at])}`;
      assert.deepEqual(new Set([...found, ...read]), new Set(expected[at]), what);
    }
    const opened = answers.reduce((sum, { open }) => sum + open.length, 0);
    assert.ok(opened < (messages.length * queries.length) / 5, `step ${step}: ${opened} are open`);
  }
});
