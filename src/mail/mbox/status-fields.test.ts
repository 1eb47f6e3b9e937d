import assert from 'node:assert/strict';
import { test } from 'node:test';
import { withoutState } from './status-fields.ts';

const message = (...header: string[]): string => [...header, '', 'Status: quoted', ''].join('\r\n');
const without = (...header: string[]): string => withoutState(Buffer.from(message(...header))).toString();

test('kept state: a message that was read since is the same: whichever program keeps the file', () => {
  const plain = message('From: a@b', 'Subject: x');
  for (const status of ['O', 'RO']) {
    assert.equal(without('From: a@b', 'Subject: x', `Status: ${status}`, 'X-Status: A', 'X-Keywords: a\r\n b'), plain);
    assert.equal(without('X-Mozilla-Status: 0001', 'X-Mozilla-Status2: 00', 'From: a@b', 'Subject: x'), plain);
  }
  assert.equal(without('From: a@b', 'Subject: x'), plain);
});

test('kept state: what came with the message stays where a program has put its own in front', () => {
  assert.equal(without('Status: RO', 'From: a@b', 'Status: O'), message('From: a@b', 'Status: O'));
  assert.equal(without('Status: RO'), message());
});
