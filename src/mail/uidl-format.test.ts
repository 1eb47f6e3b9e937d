import assert from 'node:assert/strict';
import { test } from 'node:test';
import * as fc from 'fast-check';
import { isProblem } from '../base/problem.ts';
import { parseUidlFormat } from './uidl-format.ts';

const VALUES = { uid: 27, uidvalidity: 1_500_000_000, filename: 'abc', guid: 'G1' };

test('uidl format: both notations of Dovecot: give the ids that it gives', () => {
  const expected = {
    '%08Xu%08Xv': '0000001b59682f00',
    '%{uid | hex(8)}%{uidvalidity | hex(8)}': '0000001b59682f00',
    'UID%u-%v': 'UID27-1500000000',
    '%{uidvalidity}.%04{uid}%%': '1500000000.0027%',
    '%Mf': '900150983cd24fb0d6963f7d28e17f72',
    '%{filename|md5}': '900150983cd24fb0d6963f7d28e17f72',
    '%f-%Lg': 'abc-g1',
  };
  for (const [format, uidl] of Object.entries(expected)) assert.equal(parseUidlFormat(format)(VALUES), uidl);
  assert.equal(parseUidlFormat('%f')({ uid: 1 }), undefined);
});

test('uidl format: anything else: is refused with the reason', async () => {
  const reasons = {
    '%m': /%m is not supported/,
    '%u%': /% is not/,
    '%v': /the same for all/,
    '%u %v': /visible ASCII/,
  };
  for (const [format, reason] of Object.entries(reasons)) assert.throws(() => parseUidlFormat(format), reason);
  const formats = fc.string({ unit: fc.constantFrom(...'%{}|08Xuvf(). '.split(''), 'uid', 'hex') });
  const property = fc.property(formats, (format) => {
    try {
      assert.doesNotMatch(parseUidlFormat(format)(VALUES) ?? '', /undefined| /);
    } catch (error) {
      if (!isProblem(error, 'ParameterInvalid')) throw error;
    }
  });
  await fc.assert(property, { seed: 1 });
});
