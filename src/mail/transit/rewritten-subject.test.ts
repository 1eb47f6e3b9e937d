import assert from 'node:assert/strict';
import { test } from 'node:test';
import { runToEnd } from '../../base/async/turns.ts';
import { withSubject } from './rewritten-subject.ts';

const rewritten = (message: string, subject = 'new') => runToEnd(withSubject(Buffer.from(message), subject)).toString();

test('subject: rewritten: one field in place of all, and nothing else changes', () => {
  const body = '\r\nSubject: text\r\n';
  assert.equal(
    rewritten(`A: 1\r\nsubject: a\r\n b\r\nB: 2\r\nSubject: c\r\n${body}`),
    `A: 1\r\nSubject: new\r\nB: 2\r\n${body}`,
  );
  assert.equal(rewritten(`A: 1\r\n${body}`), `Subject: new\r\nA: 1\r\n${body}`);
});

test('subject: line ends and long words in it: no further field, and no long line', () => {
  assert.equal(rewritten('\r\n', 'a\r\nFrom: b\0'), 'Subject: a From: b\r\n\r\n');
  const [, ...lines] = rewritten('', '😀'.repeat(10_000)).trimEnd().split('\r\n');
  assert.ok(lines.length > 1 && lines.every((line) => line.startsWith(' ') && Buffer.byteLength(line) < 998));
});
