/** The decisions about a witness log, as tables: its terms, a successor's preparation, and the active copy's steps. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { WitnessLogRequest } from '../copy-control.ts';
import type { StorageGroupRecord } from '../register/register-document.ts';
import { documentOf, GROUP, groupRecord } from '../testing/documents.ts';
import { defaultTiming } from '../timing.ts';
import {
  decidePreparation,
  decideWitnessStep,
  type PlannedFailover,
  type WitnessFacts,
  type WitnessStep,
  witnessTerms,
} from './witness-log.ts';

type Group = Partial<StorageGroupRecord>;

const NAMED = { id: 'log', keeper: 'W' };
const COUNTING = { ...NAMED, claim: 'claim' };
const ALONE: Group = { inSync: ['A'], base: { lsn: 900, holders: ['B'] } };

function termsOf(group: Group, witnesses: readonly string[] = ['W'], timing = defaultTiming) {
  return witnessTerms({ ...documentOf(group), keepsWitnessLogs: true }, GROUP, witnesses, timing);
}

test('witness terms: switched off, or no possible keeper: there are none', () => {
  assert.equal(witnessTerms(documentOf(), GROUP, ['W'], defaultTiming), undefined);
  assert.equal(termsOf({}, []), undefined);
  assert.equal(termsOf({}, ['B']), undefined);
  assert.equal(termsOf({ mode: 'async' }), undefined);
});

test('witness terms: a named log: is reported with the base, even if its keeper is no witness any more', () => {
  const { keepers, baseLsn, log } = termsOf({ ...ALONE, witnessLog: COUNTING }, []) ?? {};
  assert.deepEqual({ keepers, baseLsn, log }, { keepers: [], baseLsn: 900, log: COUNTING });
});

test('witness terms: a longer takeover time: both limits grow, and a renewal is late before the lease ends', () => {
  const { leaseMs, registerTimeoutMs } = defaultTiming;
  const usual = termsOf({});
  const longer = termsOf({}, ['W'], {
    ...defaultTiming,
    leaseMs: 4 * leaseMs,
    registerTimeoutMs: 4 * registerTimeoutMs,
  });
  assert(usual !== undefined && usual.lateRenewalMs > defaultTiming.renewalMs && usual.lateRenewalMs < leaseMs);
  assert.deepEqual([longer?.timeoutMs, longer?.lateRenewalMs], [4 * usual.timeoutMs, 4 * usual.lateRenewalMs]);
});

const timeoutMs = termsOf({})?.timeoutMs ?? 0;
const CREATE = { kind: 'create', keepers: ['W'], fromLsn: groupRecord().hint.lsn, timeoutMs } as const;
const CLAIM = { kind: 'claim', log: COUNTING, timeoutMs } as const;

const preparations: readonly (readonly [string, Group, Partial<PlannedFailover>, WitnessLogRequest | undefined])[] = [
  ['the set loses its second machine', {}, {}, CREATE],
  ['two copies on one machine remain', { inSync: ['A', 'B', 'B:local'] }, { inSync: ['B', 'B:local'] }, CREATE],
  ['an owner restarts with its partner', {}, { inSync: ['A', 'B'] }, undefined],
  ['an owner restarts alone without a log', ALONE, { inSync: ['A'] }, undefined],
  ['an owner restarts with a log that does not count', { ...ALONE, witnessLog: NAMED }, { inSync: ['A'] }, undefined],
  ['an owner restarts with a log that counts', { ...ALONE, witnessLog: COUNTING }, { inSync: ['A'] }, CLAIM],
  ['a holder takes over', { ...ALONE, witnessLog: COUNTING }, {}, CLAIM],
  ['a forced activation with a log that counts', { ...ALONE, witnessLog: COUNTING }, { isLossy: true }, CLAIM],
  [
    'a forced activation with a log that does not count',
    { ...ALONE, witnessLog: NAMED },
    { isLossy: true },
    { kind: 'fetch', log: NAMED, timeoutMs },
  ],
  ['a lossy failover without a log', {}, { isLossy: true }, undefined],
  ['async', { mode: 'async' }, {}, undefined],
];

for (const [situation, group, planned, expected] of preparations) {
  test(`witness preparation: ${situation}: ${expected?.kind ?? 'needs no keeper'}`, () => {
    const failover = { inSync: ['B'], isLossy: false, ...planned };
    assert.deepEqual(decidePreparation(groupRecord(group), failover, termsOf(group)), expected);
  });
}

const STEADY: WitnessFacts = {
  state: 'counting',
  isStrict: false,
  isWanted: true,
  isRecorded: true,
  writer: 'caught-up',
  holdsAll: true,
  isCommitLate: false,
  slowsRenewals: false,
  mayRetry: true,
};

const steps: readonly (readonly [Partial<WitnessFacts>, WitnessStep])[] = [
  [{ state: 'off', writer: 'none' }, 'open'],
  [{ state: 'off', writer: 'none', mayRetry: false }, 'wait'],
  [{ state: 'off', writer: 'none', isWanted: false }, 'wait'],
  [{ state: 'off', writer: 'filling' }, 'wait'],
  [{ state: 'off' }, 'require'],
  [{ state: 'off', writer: 'full' }, 'abandon'],
  [{ state: 'off', writer: 'filling', slowsRenewals: true }, 'abandon'],
  [{ state: 'off', isWanted: false }, 'abandon'],
  [{ state: 'joining', holdsAll: false }, 'wait'],
  [{ state: 'joining' }, 'count'],
  [{ state: 'joining', isCommitLate: true }, 'abandon'],
  [{ state: 'joining', writer: 'interrupted' }, 'abandon'],
  [{ state: 'undecided' }, 'count'],
  [{ state: 'undecided', writer: 'none' }, 'stop'],
  [{ state: 'undecided', isWanted: false }, 'stop'],
  [{ state: 'undecided', isCommitLate: true }, 'stop'],
  [{}, 'wait'],
  [{ isWanted: false }, 'stop'],
  [{ isRecorded: false }, 'stop'],
  [{ writer: 'lost' }, 'stop'],
  [{ writer: 'full' }, 'stop'],
  [{ isCommitLate: true }, 'stop'],
  [{ slowsRenewals: true }, 'stop'],
  [{ writer: 'interrupted' }, 'resume'],
  [{ writer: 'interrupted', mayRetry: false }, 'wait'],
  [{ writer: 'interrupted', isCommitLate: true }, 'stop'],
  [{ isStrict: true, isCommitLate: true }, 'wait'],
  [{ isStrict: true, writer: 'full' }, 'resume'],
  [{ isStrict: true, writer: 'interrupted', isCommitLate: true }, 'resume'],
  [{ isStrict: true, writer: 'lost' }, 'stop'],
  [{ isStrict: true, slowsRenewals: true }, 'stop'],
];

for (const [changes, expected] of steps) {
  test(`witness step: ${JSON.stringify({ state: STEADY.state, ...changes })}: ${expected}`, () => {
    assert.equal(decideWitnessStep({ ...STEADY, ...changes }), expected);
  });
}

test('witness step: the register may have the claim: no facts release the keeper without a request', () => {
  const flags = ['isStrict', 'isWanted', 'isRecorded', 'holdsAll', 'isCommitLate', 'slowsRenewals', 'mayRetry'];
  const taken = new Set<WitnessStep>();
  for (let bits = 0; bits < 2 ** flags.length; bits++) {
    const facts = Object.fromEntries(flags.map((flag, index) => [flag, ((bits >> index) & 1) === 1]));
    for (const writer of ['none', 'filling', 'caught-up', 'interrupted', 'full', 'lost'] as const) {
      for (const state of ['counting', 'undecided'] as const)
        taken.add(decideWitnessStep({ ...STEADY, ...facts, writer, state }));
    }
  }
  assert.deepEqual([...taken].toSorted(), ['count', 'resume', 'stop', 'wait']);
});
