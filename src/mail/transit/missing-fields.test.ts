import assert from 'node:assert/strict';
import { test } from 'node:test';
import { runToEnd } from '../../base/async/turns.ts';
import { missingFields } from './missing-fields.ts';

const message = { id: 'ab01', sender: 'anna@bücher.test', acceptedMs: Date.UTC(2026, 0, 5, 10) };

test('missing fields: a scanner’s mail gets a date and an id; what is there stays alone', () => {
  const added = (text: string) =>
    runToEnd(missingFields(message, Buffer.from(text))).map(({ name, value }) => `${name}: ${value}`);
  assert.deepEqual(added('Subject: x\r\n\r\nDate: in the text\r\n'), [
    'Date: Mon, 05 Jan 2026 10:00:00 +0000',
    'Message-ID: <ab01@xn--bcher-kva.test>',
  ]);
  assert.deepEqual(added('date: Mon, 5 Jan 2026\r\nMESSAGE-ID:\r\n <x@y>\r\n\r\n'), []);
  assert.equal(added('').length, 2);
});
