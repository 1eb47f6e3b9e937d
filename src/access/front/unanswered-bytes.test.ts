import assert from 'node:assert/strict';
import { test } from 'node:test';
import { UnansweredBytes, UnansweredRoom, unansweredLimits } from './unanswered-bytes.ts';

const text = (unanswered: UnansweredBytes): string | undefined =>
  unanswered.pieces && Buffer.concat(unanswered.pieces).toString('latin1');

test('unanswered bytes: what was said since the session was at rest, also when its word of that came later', () => {
  const unanswered = new UnansweredBytes(new UnansweredRoom());
  for (const line of ['a NOOP\r\n', 'b NO', 'OP\r\n']) unanswered.say(Buffer.from(line));
  unanswered.restedAt('a NOOP\r\n'.length);
  assert.equal(text(unanswered), 'b NOOP\r\n');
  unanswered.restedAt('a NOOP\r\nb NOOP\r\n'.length);
  assert.equal(text(unanswered), '');
});

test('unanswered bytes: more than there is room for: not known, until the session has rested behind them', () => {
  const room = new UnansweredRoom();
  const [unanswered, other] = [new UnansweredBytes(room), new UnansweredBytes(room)];
  const most = unansweredLimits.ownBytes + unansweredLimits.sharedBytes;
  const piece = Buffer.alloc(1024 * 1024);
  let said = 0;
  for (; said + piece.length <= most; said += piece.length) unanswered.say(piece);
  assert.equal(unanswered.pieces?.length, said / piece.length);
  other.say(Buffer.from('b NOOP'));
  other.say(piece);
  assert.equal(text(other), undefined);
  unanswered.say(piece);
  assert.equal(text(unanswered), undefined);
  assert.equal(room.bytes, 0);
  unanswered.say(Buffer.from('a NOOP'));
  unanswered.restedAt(said + piece.length);
  assert.equal(text(unanswered), 'a NOOP');
});
