import assert from 'node:assert/strict';
import { test } from 'node:test';
import {
  decodeText,
  fileName,
  isSchedulingPart,
  mayBeInlinePicture,
  mayBeRaster,
  namesInArchive,
  rasterType,
} from './file-types.ts';
import { messageLimits } from './limits.ts';
import { initiallyExpanded, outline } from './outline.ts';
import { differingSender, isListed, listableAuthor, loginOf } from './sender-checks.ts';

const thread = (length: number, isSeen: (index: number) => boolean) =>
  Array.from({ length }, (_, index) => ({ id: String(index), keywords: { $seen: isSeen(index) } }));

test('conversation: a long one: shows the first, the match, unread mail and the newest', () => {
  const emails = thread(1_000, (index) => index !== 500);
  const expanded = initiallyExpanded(emails, '3');
  assert.deepEqual(expanded, ['3', '500', '999']);
  const rows = outline(emails, (id) => expanded.includes(id));
  assert.equal(
    rows.map((row) => (Array.isArray(row) ? `(${row.length})` : row.id)).join(' '),
    '0 1 2 3 (495) 499 500 (497) 998 999',
  );
  assert.deepEqual(rows.flat(), emails);
  assert.equal(initiallyExpanded(thread(1_000, () => false)).length, messageLimits.expandedMessages);
});

test('sender: the author in other letters: is not shown, but another address with the same name is', () => {
  const as = (email: string) => [{ name: 'Jo', email }];
  assert.equal(differingSender({ from: as('jo@a.test'), sender: as('JO@a.test') }), undefined);
  assert.equal(differingSender({ from: as('jo@a.test'), sender: as('jo@b.test') })?.email, 'jo@b.test');
});

test('sender: a pattern, a forgery or an attached message: cannot get on the allow list through its pictures', () => {
  const from = (email: string) => [{ name: null, email }];
  assert.equal(listableAuthor({ from: from('News+1@a.test'), headers: [] }), 'news+1@a.test');
  for (const email of ['*@a.test', "'@a.test", 'b.test|c@a.test'])
    assert.equal(listableAuthor({ from: from(email), headers: [] }), undefined, email);
  const headers = ['Return-Path', 'Delivered-To', 'Authentication-Results'].map((name) => ({
    name,
    value: 'x; dmarc=fail',
  }));
  assert.equal(listableAuthor({ from: from('jo@a.test'), headers }), undefined);
  assert.equal(listableAuthor({ from: from('jo@a.test') }), undefined);
  assert.ok(isListed('jo@xn--mller-kva.test', ['jo@müller.test']) && !isListed('jo@a.test', ['a.test', 'al@a.test']));
});

test('attachments: misleading content and names: are not believed', () => {
  const types = ['\x89PNG\r\n', 'RIFF\n\0\0\0WEBP', '<svg xmlns=', ''].map((text) =>
    rasterType(Buffer.from(text, 'latin1')),
  );
  assert.deepEqual(types, ['image/png', 'image/webp', undefined, undefined]);
  assert.equal(fileName({ name: '../a\u202efdp.exe', type: 'application/pdf' }), '.._a_fdp.exe');
  assert.equal(fileName({ name: null, type: 'message/rfc822' }), 'Message.eml');
});

test('attachments: equal and invalid names: become distinct files of an archive', () => {
  const names = ['a.pdf', 'A.PDF', 'a (2).pdf', '..', 'C:\\x', 'b', 'b'];
  assert.deepEqual(namesInArchive(names.map((name) => ({ name, type: 'application/pdf' }))), [
    'a.pdf',
    'A (2).PDF',
    'a (2) (2).pdf',
    '._',
    'C__x',
    'b',
    'b (2)',
  ]);
});

test('attachments: pictures with a wrong or missing type: are loaded, but other files are not', () => {
  assert.ok(mayBeRaster({ name: null, type: 'image/jpg' }));
  assert.ok(!mayBeRaster({ name: null, type: 'image/svg+xml' }));
  const untyped = { type: 'application/octet-stream', cid: 'logo' };
  assert.ok(mayBeInlinePicture({ ...untyped, name: null }));
  assert.ok(!mayBeInlinePicture({ ...untyped, name: 'backup.zip' }));
});

test('attachments: text with a right, wrong or unknown charset: is readable', () => {
  for (const [bytes, charset, text] of [
    ['\xc4\xc1', 'koi8-r', 'да'],
    ['a\0', 'UTF-16LE', 'a'],
    ['\xc3\xbc\xc3', 'us-ascii', 'ü'],
    ['\xfc', 'unknown-8bit', 'ü'],
  ] as const)
    assert.equal(decodeText(Buffer.from(bytes, 'latin1'), charset), text);
});

test('message: a calendar part: gets a card only with a method that is not PUBLISH', () => {
  const hasCard = (parameters: string): boolean =>
    isSchedulingPart({ name: null, type: 'text/calendar', 'header:Content-Type': ` text/calendar${parameters}` });
  assert.ok([';method=REQUEST', '; charset=utf-8;\r\n METHOD="cancel"'].every(hasCard));
  assert.ok(!['', '; method=PUBLISH', '; method="publish"', '; name="method=x.ics"'].some(hasCard));
});

test("sender checks: a login in a Received field: counts only in our hub's", () => {
  const [ours, outside] = [
    ' from pc ([192.0.2.1], logged in as Anna@a.test)\r\n by mx',
    ' from pc ([192.0.2.1])\r\n by mx',
  ];
  assert.deepEqual([[ours, outside], [outside, ours], []].map(loginOf), ['anna@a.test', undefined, undefined]);
});
