import assert from 'node:assert/strict';
import { test } from 'node:test';
import { HIGHEST_LEVEL, PREVIOUS_LEVEL } from '../../base/format-levels.ts';
import { advisedSendingLimits, noSendingLimits } from '../../settings/transport-settings.ts';
import { documentOf } from '../testing/documents.ts';
import { parseRegisterDocument } from './document-schema.ts';
import { setKeepsWitnessLogs } from './failover/witness-log-changes.ts';
import type { RegisterDocument } from './register-document.ts';
import { conversions, finishConversion, holdUpgrade, pendingConversions, raiseFormatLevel } from './upgrade.ts';

const running = (highest: number) => ({ incarnation: 1, lease: 1, formats: { lowest: 1, highest, software: '1' } });

function rolling(levelOfB = HIGHEST_LEVEL): RegisterDocument {
  return { ...documentOf(), formatLevel: PREVIOUS_LEVEL, nodes: { A: running(HIGHEST_LEVEL), B: running(levelOfB) } };
}

test('upgrade: a member has announced an earlier version: the level rises only without it, and only once', () => {
  const document = rolling(PREVIOUS_LEVEL);
  assert.equal(raiseFormatLevel(document), undefined);
  assert.equal(raiseFormatLevel(document, ['A']), undefined);
  const raised = parseRegisterDocument(raiseFormatLevel(document, ['B']));
  assert.deepEqual([raised.formatLevel, raised.version], [HIGHEST_LEVEL, document.version + 1]);
  assert.equal(raiseFormatLevel(raised, ['B']), undefined);
});

test('upgrade: every earlier level: one change raises it, turns the protections on and opens nothing', () => {
  for (let formatLevel = 1; formatLevel < HIGHEST_LEVEL; formatLevel++) {
    const before = { ...rolling(formatLevel < PREVIOUS_LEVEL ? formatLevel : HIGHEST_LEVEL), formatLevel };
    assert.deepEqual(raiseFormatLevel(before), {
      ...before,
      version: before.version + 1,
      formatLevel: HIGHEST_LEVEL,
      keepsWitnessLogs: true,
      transport: { sendingLimits: advisedSendingLimits },
      upgrade: { pending: conversions },
    });
  }
});

test('upgrade: protections that an administrator has turned off: stay off', () => {
  const transport = { sendingLimits: noSendingLimits, relayDomains: ['a.test'] };
  const decided = setKeepsWitnessLogs({ ...rolling(), transport }, false) ?? assert.fail('"off" is stored');
  const raised = raiseFormatLevel(decided);
  assert.deepEqual([raised?.keepsWitnessLogs, raised?.transport], [false, transport]);
});

test('upgrade: it is finished: neither the hold nor a conversion is left, and it cannot be held again', () => {
  let document = parseRegisterDocument(raiseFormatLevel(parseRegisterDocument(holdUpgrade(rolling()))));
  for (const name of conversions.toReversed()) {
    assert.equal(pendingConversions(document).at(-1), name);
    document = parseRegisterDocument(finishConversion(document, name));
    assert.equal(finishConversion(document, name), undefined);
  }
  assert.equal('upgrade' in document, false);
  assert.equal(holdUpgrade(document), undefined);
});
