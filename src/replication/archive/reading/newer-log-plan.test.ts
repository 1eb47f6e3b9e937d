import assert from 'node:assert/strict';
import { test } from 'node:test';
import { formatLsn, makeLsn } from '../../../base/lsn.ts';
import { type Bounds, type ListedBranch, planNewerLog } from './newer-log-plan.ts';

function lsnOf(text: string): number {
  const [epoch = 0, number = 0] = text.split(':').map(Number);
  return makeLsn(epoch, number);
}

/** `batches`: such as `1:5-2:3`, in the order of their ends. */
function branch(batches: string, number = 0, behind = '0:0'): ListedBranch {
  const listed = batches.split(' ').map((name) => {
    const [afterLsn = 0, lastLsn = 0] = name.split('-').map(lsnOf);
    return { name, afterLsn, lastLsn, sentMs: 0, sizeBytes: 1 };
  });
  return { number, behindLsn: lsnOf(behind), batches: listed };
}

/** `ends`: of the epochs in the copy's log. */
function planned(branches: readonly ListedBranch[], ends: string, bounds: Bounds = {}): string {
  const own = { firstReadableLsn: 0, epochEnds: ends.split(' ').map((end) => ({ lastLsn: lsnOf(end) })) };
  const { wantedLsn, commonLsn, steps } = planNewerLog(branches, own, bounds);
  const way = steps.map((step) => `${step.branch}/${formatLsn(step.throughLsn)}`).join(' ');
  return `${way === '' ? 'nothing' : `from ${formatLsn(commonLsn)} by ${way}`}, of ${formatLsn(wantedLsn)}`;
}

test('newer log: the copy ends within a batch, in a divergent tail or at the end: the plan starts at the last shared record', () => {
  const archive = [branch('0:0-1:5 1:5-1:9 1:9-3:4')];
  assert.equal(planned(archive, '1:7'), 'from 1:7 by 0/1:9 0/3:4, of 3:4');
  assert.equal(planned(archive, '1:12 2:2'), 'from 1:9 by 0/3:4, of 3:4');
  assert.equal(planned(archive, '1:9 3:4'), 'nothing, of 3:4');
  assert.equal(planned(archive, '1:9 3:6'), 'nothing, of 3:4');
});

test('newer log: the archive has records that a loss gave up: they are not fetched, whether or not a later epoch follows', () => {
  assert.equal(planned([branch('0:0-1:5 1:5-1:9 1:6-2:3')], '1:2'), 'from 1:2 by 0/1:5 0/1:6 0/2:3, of 2:3');
  const loss = { epoch: 2, lastKept: { lsn: lsnOf('1:6'), generation: 1 } };
  assert.equal(planned([branch('0:0-1:5 1:5-1:9')], '1:2', { loss }), 'from 1:2 by 0/1:5 0/1:6, of 1:6');
});

test('newer log: the archive has forked: the plan leaves the abandoned branch at the fork', () => {
  const branches = [branch('1:7-2:3', 1, '1:7'), branch('0:0-1:5 1:5-1:9 1:9-4:2')];
  assert.equal(planned(branches, '1:3'), 'from 1:3 by 0/1:5 0/1:7 1/2:3, of 2:3');
});

test('newer log: a gap, or a restore point: the plan ends there', () => {
  const gapped = [branch('0:0-1:5 1:9-1:12')];
  assert.equal(planned(gapped, '1:3'), 'from 1:3 by 0/1:5, of 1:12');
  assert.equal(planned(gapped, '1:7'), 'nothing, of 1:12');
  const whole = [branch('0:0-1:5 1:5-2:9')];
  assert.equal(planned(whole, '1:3', { untilLsn: lsnOf('2:4') }), 'from 1:3 by 0/1:5 0/2:4, of 2:4');
  assert.equal(planned(whole, '1:3', { untilLsn: lsnOf('1:99') }), 'from 1:3 by 0/1:5, of 1:5');
});
