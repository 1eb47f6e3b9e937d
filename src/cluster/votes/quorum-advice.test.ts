import assert from 'node:assert/strict';
import { test } from 'node:test';
import { quorumAdvice, type VoteEvidence } from './quorum-advice.ts';

const adviceFor = (...votes: readonly string[]): string =>
  quorumAdvice(votes.map((vote) => vote.split(' ')).map(([kind, state]) => ({ kind, state }) as VoteEvidence));

test('quorum advice: votes are only late: forcing is not mentioned', () => {
  for (const votes of [
    ['host counts', 'host late', 'process late'],
    ['host counts', 'host gone', 'process late'],
    ['host counts', 'host late', 'share gone'],
    ['host late'],
  ])
    assert.match(adviceFor(...votes), /^Enough hosts seem to be running.*-TakeoverTime(?!.*Force)/, votes.join());
  for (const vote of ['etcd late', 'disk late']) assert.doesNotMatch(adviceFor(vote), /Force/);
});

test('quorum advice: too many votes are gone: forcing is the last resort', () => {
  for (const votes of [
    ['host counts', 'host gone', 'process gone'],
    ['host counts', 'host gone', 'share late'],
    ['host counts', 'host late', 'host gone', 'host gone', 'process gone'],
  ])
    assert.match(adviceFor(...votes), /^Start the hosts.*-ForceQuorum$/, votes.join());
  assert.match(adviceFor('etcd gone'), /^Bring etcd back.*-ForceQuorum$/);
});
