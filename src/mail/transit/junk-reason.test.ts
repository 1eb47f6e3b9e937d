import assert from 'node:assert/strict';
import { test } from 'node:test';
import { explainJunk, junkReasonOf } from './junk-reason.ts';
import { asAllowed, printSpamStatus, type SpamJudgement, withCause } from './spam-status.ts';

const testsOf = (scores: Record<string, number>) => Object.entries(scores).map(([name, score]) => ({ name, score }));
const tests = testsOf({ MISSING_MID: 2.5, BAYES_HAM: -3, ARC_NA: 0, HFILTER_HOSTNAME_UNKNOWN: 6, MISSING_DATE: 1 });
const statusOf = (given: Partial<SpamJudgement>) =>
  printSpamStatus({ isSpam: true, score: 6.5, required: 6, tests, virus: undefined, ...given });
const explained = (status: string) => explainJunk(junkReasonOf(status));

test('junk reason: the score has decided: the threshold and the main checks are named, in words', () => {
  const status = statusOf({});
  assert.equal(
    status,
    'Yes, score=6.5 required=6.0 tests=HFILTER_HOSTNAME_UNKNOWN:6.0,MISSING_MID:2.5,MISSING_DATE:1.0',
  );
  assert.equal(
    explained(status),
    'the spam filter has given it 6.5 points, and spam begins at 6.0: the sending server has no proper name (HFILTER_HOSTNAME_UNKNOWN), its header is incomplete or faulty (MISSING_MID, MISSING_DATE)',
  );
});

test('junk reason: a threshold that has not applied: it is not named', () => {
  assert.match(
    explained(statusOf({ score: 1 })),
    /^a rule of the spam filter makes it spam, although it has only 1\.0 points/,
  );
  assert.equal(explained(statusOf({ required: undefined, tests: [] })), 'the spam filter has given it 6.5 points');
  assert.equal(explained('Yes, score=10.3 required=15.0'), 'the spam filter has given it 10.3 points');
  assert.equal(statusOf({ isSpam: false }), 'No, score=6.5');
  assert.equal(statusOf({ isSpam: false, score: 5.96 }), 'No, score=5.9 required=6.0');
});

test('junk reason: several causes: each is kept, and the filter is blamed only for its own', () => {
  const causesOf = (status: string) => junkReasonOf(status).causes;
  const clean = { isSpam: false, score: 1 };
  assert.equal(explained(statusOf({ ...clean, virus: 'Win.Test-1' })), 'it has the virus Win.Test-1');
  assert.deepEqual(causesOf(withCause(statusOf(clean), 'dmarc=fail')), ['dmarc']);
  assert.deepEqual(causesOf(withCause(undefined, 'quarantine=TransportRule')), ['transport-rule']);
  assert.deepEqual(causesOf(withCause(statusOf({ virus: 'x' }), 'dmarc=fail')), ['virus', 'dmarc', 'filter']);
  assert.deepEqual(causesOf(asAllowed(statusOf({}))), []);
});

test('junk reason: names with delimiters, or very many: the status is short, and gains no other cause', () => {
  const hostile = 'a dmarc=fail,b:9\r\nü'.repeat(50);
  const status = statusOf({ virus: hostile, tests: Array.from({ length: 99 }, () => ({ name: hostile, score: 1 })) });
  assert.match(status, /^[ -~]{1,400}$/);
  assert.deepEqual(junkReasonOf(status).causes, ['virus', 'filter']);
  assert.equal(junkReasonOf(status).signs[0]?.tests.length, 5);
});

test('junk reason: mail that is not spam: a rule that looks for "yes" in its status finds none', () => {
  const learned = testsOf({ BAYES_SPAM: 3 });
  for (const status of [statusOf({ isSpam: false, score: 3, tests: learned }), asAllowed(statusOf({ tests: learned }))])
    assert.doesNotMatch(status, /yes/i);
});
