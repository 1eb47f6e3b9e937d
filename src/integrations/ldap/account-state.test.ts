import assert from 'node:assert/strict';
import { test } from 'node:test';
import { isEnabled } from './account-state.ts';

const NOW_MS = Date.UTC(2026, 5, 1, 12);
const user = { sAMAccountName: 'anna', userAccountControl: '512' };

const entries: readonly (readonly [Record<string, string>, boolean])[] = [
  [{}, true],
  [{ ...user, accountExpires: '0' }, true],
  [{ ...user, accountExpires: '9223372036854775807' }, true],
  [{ ...user, accountExpires: '125000000000000000' }, false],
  [{ ...user, userAccountControl: '66050' }, false],
  [{ sAMAccountName: 'anna' }, false],
  [{ pwdAccountLockedTime: '000001010000Z' }, false],
  [{ pwdAccountLockedTime: '20260601115900Z' }, true],
  [{ pwdEndTime: '20260601120100.5Z' }, true],
  [{ pwdEndTime: '2026060113+02' }, false],
  [{ krbPrincipalExpiration: '202606011100-0130' }, true],
  [{ krbPrincipalExpiration: 'soon' }, false],
  [{ shadowExpire: '-1' }, true],
  [{ shadowExpire: '20000' }, false],
  [{ nsaccountlock: 'TRUE' }, false],
  [{ loginDisabled: 'FALSE' }, true],
];

test('account state: as each kind of directory writes it: disabled and expired people are not enabled', () => {
  for (const [values, expected] of entries)
    assert.equal(isEnabled({ dn: 'uid=anna', ...values }, NOW_MS), expected, JSON.stringify(values));
});
