import assert from 'node:assert/strict';
import { test } from 'node:test';
import * as fc from 'fast-check';
import { crc32 } from '../../base/checksum.ts';
import { findHeaderEnd } from './header/header.ts';
import { IDENTIFYING_BYTES, identityOf } from './identity.ts';

function idsOf(message: string | Buffer, known = Number.POSITIVE_INFINITY): [email: string, thread: string] {
  const bytes = Buffer.from(message);
  const { emailId, threadId } = identityOf(bytes.subarray(0, known), bytes.length, crc32(bytes));
  return [Buffer.from(emailId).toString('hex'), Buffer.from(threadId).toString('hex')];
}

const threadOf = (header: string): string => idsOf(`${header}\r\n\r\nText`)[1];

test('identity: of a known message: is what clients have kept', () => {
  assert.deepEqual(idsOf('Message-ID: <a@example.test>\r\n\r\nText'), [
    'd0e6a42cb124cfb9b01a9c218bc5d330',
    'cbb598bc383fec3cddbacca77fca8edb',
  ]);
});

test('identity: replies as mail programs write them: have the thread of the first message', () => {
  const root = threadOf('Message-ID: <a@x>');
  for (const header of [
    'Message-ID: <b@x>\r\nIn-Reply-To: <a@x>',
    'Message-ID: <c@x>\r\nIn-Reply-To: <b@x>\r\nREFERENCES: <a@x>\r\n <b@x>',
    'References: <a@x>,<b@x>',
    'References: <a@\r\n x>',
    'References:\r\nIn-Reply-To: Your message of Monday <a@x>',
    'References: <> <<a@x>',
  ])
    assert.equal(threadOf(header), root, header);
  assert.notEqual(threadOf('Message-ID: <b@x>'), root);
});

test('identity: messages without any id: each has a thread of its own', () => {
  assert.notEqual(threadOf('Subject: one'), threadOf('Subject: two'));
});

test('identity: the same header and length, and another text: another id', () => {
  assert.notEqual(idsOf('Subject: a\r\n\r\none')[0], idsOf('Subject: a\r\n\r\ntwo')[0]);
});

test('identity: any bytes: it is the same however much is read behind the header', async () => {
  const parts = fc.constantFrom(
    'References:',
    'Message-ID: ',
    '<',
    '>',
    'a',
    ' ',
    '\r\n',
    '\n',
    '\0',
    'ü',
    '<'.repeat(40_000),
  );
  await fc.assert(
    fc.property(fc.array(parts, { maxLength: 20 }), (all) => {
      const bytes = Buffer.from(all.join(''));
      assert.deepEqual(idsOf(bytes, Math.min(findHeaderEnd(bytes), IDENTIFYING_BYTES)), idsOf(bytes));
    }),
  );
});
