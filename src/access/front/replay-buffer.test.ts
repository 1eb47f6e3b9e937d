import assert from 'node:assert/strict';
import { test } from 'node:test';
import { ReplayBudget, ReplayBuffer, replayLimits } from './replay-buffer.ts';

const text = (unanswered: ReplayBuffer): string | undefined =>
  unanswered.pieces && Buffer.concat(unanswered.pieces).toString('latin1');

test('unanswered bytes: what was said since the session was at rest, also when its word of that came later', () => {
  const unanswered = new ReplayBuffer(new ReplayBudget());
  for (const line of ['a NOOP\r\n', 'b NO', 'OP\r\n']) unanswered.add(Buffer.from(line));
  unanswered.acknowledge('a NOOP\r\n'.length);
  assert.equal(text(unanswered), 'b NOOP\r\n');
  unanswered.acknowledge('a NOOP\r\nb NOOP\r\n'.length);
  assert.equal(text(unanswered), '');
});

test('unanswered bytes: more than there is room for: not known, until the session has rested behind them', () => {
  const room = new ReplayBudget();
  const [unanswered, other] = [new ReplayBuffer(room), new ReplayBuffer(room)];
  const most = replayLimits.ownBytes + replayLimits.sharedBytes;
  const piece = Buffer.alloc(1024 * 1024);
  let said = 0;
  for (; said + piece.length <= most; said += piece.length) unanswered.add(piece);
  assert.equal(unanswered.pieces?.length, said / piece.length);
  other.add(Buffer.from('b NOOP'));
  other.add(piece);
  assert.equal(text(other), undefined);
  unanswered.add(piece);
  assert.equal(text(unanswered), undefined);
  assert.equal(room.bytes, 0);
  unanswered.add(Buffer.from('a NOOP'));
  unanswered.acknowledge(said + piece.length);
  assert.equal(text(unanswered), 'a NOOP');
});
