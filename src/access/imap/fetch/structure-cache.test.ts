import assert from 'node:assert/strict';
import { test } from 'node:test';
import { SeededRandom } from '../../../base/random.ts';
import { Client, literal, makeWorld } from '../testing/imap-world.ts';
import { ResponseBuffer } from '../wire/response-buffer.ts';
import { StructureCache } from './structure-cache.ts';

test('known structures: any bodies in any order, more than there is room for: each is told as it was, or not at all', () => {
  const random = new SeededRandom(3);
  const structures = new StructureCache();
  const response = new ResponseBuffer();
  const textOf = (bodyId: number): string => `(${bodyId} ${'x'.repeat((bodyId * 7_919) % 900)})`;
  let known = 0;
  for (let step = 0; step < 60_000; step++) {
    const bodyId = 1 + random.below(100_000);
    response.text('before ');
    const start = response.length;
    if (structures.print(response, bodyId)) known += 1;
    else {
      response.text(textOf(bodyId));
      structures.keep(bodyId, response, start);
    }
    assert.equal(response.take().toString(), `before ${textOf(bodyId)}`);
  }
  assert.ok(known > 1_000);
  // The first ones have given way long ago, and nobody counts what is long.
  const memory = Array.from({ length: 100_000 }, (_, id) =>
    structures.print(response, id + 1) ? textOf(id + 1).length : 0,
  );
  assert.ok(memory.reduce((sum, bytes) => sum + bytes) < 17_000_000);
});

test('known structures: a folder is asked again, by another session and after a copy: the answers are the same', async () => {
  const world = await makeWorld();
  const [client, other] = [new Client(world), new Client(world)];
  const mails = [
    'Subject: plain\r\n\r\none\r\n',
    'Content-Type: multipart/mixed; boundary=b\r\n\r\n--b\r\nContent-Type: message/rfc822\r\n\r\nSubject: in\r\n\r\nx\r\n--b--\r\n',
    `Content-Type: text/plain; name="${'long'.repeat(400)}"\r\n\r\nx\r\n`,
    'Content-Type: text/x-\xfc; name="\xfc"\r\n\r\nx\r\n',
  ];
  for (const mail of mails) await client.say(`a APPEND INBOX ${literal(mail)}`);
  await client.say('a CREATE there', 'b SELECT INBOX', 'c COPY 1:* there');
  await other.say('a SELECT there');
  const first = await client.say('d FETCH 1:* (BODYSTRUCTURE RFC822.SIZE BODY)');
  assert.equal(first.match(/BODYSTRUCTURE \(/g)?.length, mails.length);
  for (const one of [client, other]) assert.equal(await one.say('d FETCH 1:* (BODYSTRUCTURE RFC822.SIZE BODY)'), first);
});
