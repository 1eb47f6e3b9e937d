import assert from 'node:assert/strict';
import { test } from 'node:test';
import * as fc from 'fast-check';
import { ResponseBuffer } from './response-buffer.ts';

test('answer bytes: numbers of 32 bits, one by one and many at once: as JavaScript prints them', async () => {
  const powers = Array.from({ length: 10 }, (_, exponent) => 10 ** exponent);
  const edges = [
    0,
    2 ** 30 - 1,
    2 ** 30,
    2 ** 31 - 1,
    2 ** 31,
    2 ** 32 - 1,
    ...powers.flatMap((power) => [power - 1, power]),
  ];
  const response = new ResponseBuffer();
  await fc.assert(
    fc.property(fc.array(fc.nat({ max: 2 ** 32 - 1 })), (some) => {
      const numbers = [...edges, ...some];
      response.text('* SEARCH');
      response.numbers(Uint32Array.from(numbers));
      assert.equal(response.take().toString(), ['* SEARCH', ...numbers].join(' '));
      for (const number of numbers) response.number(number);
      assert.equal(response.take().toString(), numbers.join(''));
    }),
  );
});
