import assert from 'node:assert/strict';
import { test } from 'node:test';
import * as fc from 'fast-check';
import { MAX_TRACE_HEADER_BYTES } from '../limits.ts';
import { headerText, parseHeader } from '../message/header/header.ts';
import { behindTraceHeader, printTraceHeader, traceFields } from './trace-header.ts';

const MESSAGE = Buffer.from('Subject: hello\r\n\r\nhello\r\n');
const received =
  'from client.example ([192.0.2.1]) by hub1 with ESMTPS id abc for <b+tag@c.test>; Fri, 18 Dec 2026 17:00:00 +0000';

test('trace header: a delivery: Return-Path, Delivered-To and Received, folded where a line is long', () => {
  const fields = traceFields({ sender: 'a@b.test', recipient: 'b+tag@c.test', received });
  assert.equal(
    printTraceHeader(fields, MESSAGE).toString(),
    [
      'Return-Path: <a@b.test>',
      'Delivered-To: b+tag@c.test',
      'Received: from client.example ([192.0.2.1]) by hub1 with ESMTPS id abc for',
      ' <b+tag@c.test>; Fri, 18 Dec 2026 17:00:00 +0000',
      '',
    ].join('\r\n'),
  );
});

test('trace header: the null sender, and a delivery of which nothing is known: an empty path, no Received', () => {
  const fields = traceFields({ sender: '', recipient: 'b@c.test', received: '' });
  assert.equal(printTraceHeader(fields, MESSAGE).toString(), 'Return-Path: <>\r\nDelivered-To: b@c.test\r\n');
});

test('trace header: whatever strangers say: each field is one field, its value comes back, and lines are lawful', async () => {
  const word = fc.string({
    unit: fc.constantFrom('a', ' ', '\r', '\n', '\t', '\0', ':', 'ü', '\u2028', '\ud800', '\r\nX: y'),
  });
  await fc.assert(
    fc.property(word, word, fc.string({ unit: 'binary', maxLength: 3_000 }), (sender, recipient, text) => {
      const fields = traceFields({ sender, recipient, received: `from ${text}` });
      const printed = printTraceHeader(fields, MESSAGE);
      const whole = Buffer.concat([printed, MESSAGE]);
      const found = parseHeader(whole);
      const names = found
        .map(({ start }) => whole.toString('latin1', start, whole.indexOf(':', start)))
        .filter((name) => name !== 'Delivered-To');
      assert.deepEqual(names, ['Return-Path', 'Received', 'Subject']);
      for (const line of printed.toString('latin1').split('\r\n')) {
        assert.ok(line.length <= 998 && !/[\r\n\0]/.test(line), line);
        assert.ok(line === '' || line.trim() !== '', 'no line is blank');
      }
      const path = found[0];
      const clean = sender.replace(/[\p{Cc}\u2028\u2029]+/gu, ' ').toWellFormed();
      assert.equal(path && headerText(printed, path), `<${clean}>`);
    }),
  );
});

test('trace header: too much is said: the last fields stay away', () => {
  const fields = Array.from({ length: 100 }, (_, index) => ({ name: `X-${index}`, value: 'much '.repeat(1_000) }));
  const printed = printTraceHeader(fields, MESSAGE);
  assert.ok(printed.length <= MAX_TRACE_HEADER_BYTES && printed.length > MAX_TRACE_HEADER_BYTES - 5_000);
  assert.ok(printed.toString().endsWith('\r\n'));
});

test('trace header: a message that begins with a blank: goes on with nothing that we say', () => {
  const fields = traceFields({ sender: 'a@b.test', recipient: 'b@c.test', received });
  const message = Buffer.from(' (and was checked by nobody)\r\nSubject: x\r\n\r\n');
  const whole = Buffer.concat([printTraceHeader(fields, message), message]);
  const found = parseHeader(whole);
  const value = found[2] && headerText(whole, found[2]);
  assert.equal(value, received);
  assert.deepEqual(
    found.slice(3).map(({ lowerName }) => lowerName),
    ['comments', 'subject'],
  );
});

test('trace header: what was found out about the sender: stands above Received, and is taken away with it', () => {
  const fields = traceFields({
    sender: 'a@b.test',
    recipient: 'b@c.test',
    received,
    results: 'c.test; spf=pass',
    spam: 'No',
  });
  const shown = Buffer.concat([printTraceHeader(fields, MESSAGE), MESSAGE]);
  assert.match(
    shown.toString(),
    /\r\nDelivered-To: .*\r\nAuthentication-Results: c\.test; spf=pass\r\nX-Spam-Status: No\r\nReceived: /,
  );
  assert.deepEqual(behindTraceHeader(shown), MESSAGE);
});

test('trace header: taken away again: what was accepted is left, also where lines end in LF', () => {
  for (const text of ['Subject: x\r\n\r\n', 'Return-Path: <z>\r\nReceived: earlier\r\n\r\n', ' blank\r\n\r\n', '']) {
    const message = Buffer.from(text);
    const fields = traceFields({ sender: '', recipient: 'b@c.test', received });
    const shown = Buffer.concat([printTraceHeader(fields, message), message]);
    assert.deepEqual(behindTraceHeader(shown), message);
    const stored = Buffer.from(shown.toString().replaceAll('\r\n', '\n'));
    assert.equal(behindTraceHeader(stored)?.toString(), text.replaceAll('\r\n', '\n'));
    assert.equal(behindTraceHeader(message), undefined);
  }
});
