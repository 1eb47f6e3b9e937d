import assert from 'node:assert/strict';
import { test } from 'node:test';
import { referenceTo } from '../../mail/transit/recipient-reference.ts';
import { OwedMail } from './owed-mail.ts';

const at = (address: string, digit: string): string => referenceTo({ address, guid: digit.repeat(32) });

test('owed mail: an address changes hands: the backlog stays with its mailbox', () => {
  const owed = new OwedMail();
  owed.add([at('anna@a.test', '1')], 100);
  owed.add(['Anna@a.test'], 5);
  assert.deepEqual([owed.to(at('anna.former@a.test', '1')), owed.to(at('anna@a.test', '2'))], [100, 5]);
});
