import assert from 'node:assert/strict';
import { spawnSync } from 'node:child_process';
import { test } from 'node:test';
import { takeAddress } from './address-program.ts';

test('address program: an address is taken back whose time has run out: it is gone, and that is no fault', {
  skip: spawnSync('ip', ['-V']).error === undefined ? false : 'ip is not installed',
}, async () => {
  // RFC 5737 and 3849: no machine has them.
  for (const address of ['203.0.113.20', '2001:db8::20']) await assert.doesNotReject(takeAddress(address, 'lo'));
});
