import assert from 'node:assert/strict';
import { test } from 'node:test';
import * as fc from 'fast-check';
import { epochOf, formatLsn, makeLsn, numberOf } from '../../base/lsn.ts';
import { planTo, planUpTo, type RestorePlan, sharedEnd } from './lineage.ts';
import type { Base, Batch } from './stream.ts';

const at = (text: string): number => makeLsn(...(text.split(':').map(Number) as [number, number]));
const batch = (afterLsn: number, lastLsn: number): Batch => ({ name: '', afterLsn, lastLsn, sentMs: 0, sizeBytes: 0 });
const base = (lsn: number, logFromLsn: number): Base => ({ name: '', lsn, logFromLsn, takenMs: 0, sizeBytes: 0 });
const byEnd = (batches: Batch[]): Batch[] => batches.sort((one, other) => one.lastLsn - other.lastLsn);
const batchesOf = (text: string): Batch[] =>
  byEnd(text.split(' ').map((each) => batch(...(each.split('..').map(at) as [number, number]))));
const told = (plan: RestorePlan | undefined): string | undefined =>
  plan && `${formatLsn(plan.base.lsn)} + ${plan.steps.map(({ throughLsn }) => formatLsn(throughLsn)).join(' ')}`;

test('lineage: after a lossy takeover: the records that were given up are passed by, and so is their base', () => {
  const batches = batchesOf('0:0..1:5 1:5..1:9 1:9..1:20 1:7..2:3');
  const bases = [base(at('1:3'), 0), base(at('1:12'), at('1:9'))];
  assert.equal(told(planTo({ bases, batches }, at('2:3'))), '1:3 + 1:5 1:7 2:3');
  assert.equal(told(planTo({ bases, batches }, at('1:15'))), '1:12 + 1:15');
});

test('lineage: a batch is lost: the restore ends before it, unless a base lies behind it', () => {
  const batches = batchesOf('0:0..1:5 1:5..1:9 1:12..1:20 1:20..2:3');
  const bases = [base(at('1:3'), 0)];
  assert.equal(planTo({ bases, batches }, at('2:3')), undefined);
  assert.equal(told(planUpTo({ bases, batches }, at('2:3'))), '1:3 + 1:5 1:9');
  assert.equal(
    told(planUpTo({ bases: [...bases, base(at('1:15'), at('1:13'))], batches }, at('2:3'))),
    '1:15 + 1:20 2:3',
  );
  assert.equal(told(planUpTo({ bases: [base(at('1:15'), at('1:10'))], batches }, at('2:3'))), undefined);
});

test('lineage: any branches, overlaps and losses: a plan has exactly the records before its end, and is found if they are there', async () => {
  const epochs = fc.array(fc.record({ from: fc.nat(), length: fc.integer({ min: 1, max: 6 }) }), {
    minLength: 1,
    maxLength: 4,
  });
  const cuts = fc.array(fc.tuple(fc.nat(), fc.nat(5)), { maxLength: 30 });
  await fc.assert(
    fc.property(epochs, cuts, fc.nat(), (shapes, sent, wanted) => {
      const before = new Map<number, number>();
      for (const [index, { from, length }] of shapes.entries()) {
        const parent = [...before.keys()][from % Math.max(1, before.size)] ?? 0;
        for (let n = 1; n <= length; n++)
          before.set(makeLsn(index + 1, n), n === 1 ? parent : makeLsn(index + 1, n - 1));
      }
      const all = [...before.keys()];
      const back = (lsn: number, to = 0): number[] => (lsn === to ? [] : [...back(before.get(lsn) ?? 0, to), lsn]);
      const batches = byEnd(
        sent.map(([which, more]) => {
          const lastLsn = all[which % all.length] ?? 0;
          return batch(before.get(makeLsn(epochOf(lastLsn), Math.max(1, numberOf(lastLsn) - more))) ?? 0, lastLsn);
        }),
      );
      const archived = new Set(batches.flatMap(({ afterLsn, lastLsn }) => back(lastLsn, afterLsn)));
      const isWhole = (lsn: number): boolean => back(lsn).every((each) => archived.has(each));
      const contents = { bases: [base(at('1:1'), 0)], batches };
      const lsn = all[wanted % all.length] ?? 0;
      const plan = planUpTo(contents, lsn);
      assert.equal(planTo(contents, lsn) !== undefined, isWhole(lsn));
      assert.equal(plan?.lsn === lsn, isWhole(lsn));
      if (plan === undefined) return assert.ok(!archived.has(at('1:1')));
      assert.ok(plan.lsn <= lsn);
      assert.deepEqual(
        plan.steps.flatMap((step) => back(step.throughLsn, step.batch.afterLsn)),
        back(plan.lsn),
      );
    }),
    { numRuns: 2_000 },
  );
});

test('lineage: what a log shares with a batch: ends where the log left that epoch, and not before the log begins', () => {
  const log = { firstReadableLsn: at('1:4'), epochEnds: [{ lastLsn: at('1:7') }, { lastLsn: at('3:9') }] };
  const shared = batchesOf('0:0..1:3 0:0..1:4 1:4..1:6 1:5..1:9 1:7..1:12 1:12..2:5 1:7..3:20').map((each) =>
    sharedEnd(log, each),
  );
  assert.deepEqual(shared, [undefined, at('1:4'), at('1:6'), at('1:7'), undefined, undefined, at('3:9')]);
});
