import assert from 'node:assert/strict';
import { test } from 'node:test';
import { Client, literal, makeWorld } from '../testing/imap-world.ts';

test('PREVIEW: a short and a large message: LAZY leaves the large one out, and neither is seen by it', async () => {
  const client = new Client(await makeWorld());
  const [short, large] = ['Subject: a\r\n\r\nGr\xfc\xdfe', `Subject: b\r\n\r\n"Hi"${'\r\n'.repeat(200_000)}`];
  await client.say(`a APPEND INBOX ${literal(short)} ${literal(large)}`, 'b SELECT INBOX');
  const first = '* 1 FETCH (PREVIEW {7}\nGr\xc3\xbc\xc3\x9fe UID 1)\n';
  const answer = (second: string) => `${first}* 2 FETCH (PREVIEW ${second} UID 2)\nc OK FETCH completed\n`;
  assert.equal(await client.say('c FETCH 1:2 (PREVIEW UID)'), answer('"\\"Hi\\""'));
  assert.equal(await client.say('c FETCH 1:2 (PREVIEW (LAZY) UID)'), answer('NIL'));
  assert.match(await client.say('d SEARCH UNSEEN'), /^\* SEARCH 1 2\n/);
  assert.match(await client.say('e FETCH 2 PREVIEW (CHANGEDSINCE 1)'), /^\* 2 FETCH \(PREVIEW ".*" MODSEQ /m);
  for (const options of ['()', '(SOON)', '(LAZY SOON)'])
    assert.match(await client.say(`f FETCH 1 (PREVIEW ${options})`), /^f BAD/, options);
});
