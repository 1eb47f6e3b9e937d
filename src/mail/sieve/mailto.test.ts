import assert from 'node:assert/strict';
import { test } from 'node:test';
import * as fc from 'fast-check';
import { isMailto, parseMailto, percentEncoded } from './mailto.ts';

test('mailto: any text after :encodeurl, cut at any length: comes back as its beginning, and adds no recipient', async () => {
  const property = fc.property(fc.string({ unit: 'binary' }), fc.nat(150), (text, length) => {
    const { to, cc, body = '' } = parseMailto(`mailto:a@b.test?body=${percentEncoded(`&cc=c@d.test&${text}`, length)}`);
    assert.deepEqual([to, cc], [['a@b.test'], []]);
    assert.ok(`&cc=c@d.test&${text}`.startsWith(body) && body.length >= Math.min(13, Math.floor(length / 3)));
  });
  await fc.assert(property, { seed: 5436 });
});

test('mailto: any URI: is refused, or has addresses without a line break', async () => {
  const unit = fc.constantFrom('a@b.test', 'a', '@', ',', '?', '&', 'cc=', '%', '%0A', '%0D', '%22', '%ff', '%3E');
  const property = fc.property(fc.string({ unit, maxLength: 6 }), (rest) => {
    const { to = [], cc = [] } = isMailto(`mailto:${rest}`) ? parseMailto(`mailto:${rest}`) : {};
    for (const address of [...to, ...cc]) assert.match(address, /^.+@[^@>]+$/);
  });
  await fc.assert(property, { seed: 5436, numRuns: 1_000 });
  assert.throws(() => parseMailto(`mailto:a@b.test?body=${'x'.repeat(20_000)}`), /at most 16384 characters/);
});
