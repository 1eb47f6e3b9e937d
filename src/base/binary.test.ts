import assert from 'node:assert/strict';
import { test } from 'node:test';
import * as fc from 'fast-check';
import * as b from './binary.ts';
import { isProblem } from './problem.ts';

const shape = b.union('a shape', { tag: 'kind', first: 3 }, { dot: {}, line: { length: b.varint } });
const sample = b.struct({
  name: b.optional(b.string, null),
  shapes: b.list(shape, 2),
  size: b.oneOf('a size', ['small', 'large']),
  even: b.checked('an even number', b.u32, (value) => value % 2 === 1 && `${value} is odd`),
  isNew: b.added(b.boolean, false),
});
const value = {
  name: 'a',
  shapes: [{ kind: 'line', length: 300 }, { kind: 'dot' }],
  size: 'large',
  even: 2,
  isNew: true,
} as const;
const HEX = '010161 02 04ac02 03 01 02000000 01';
const bytesOf = (hex: string) => Buffer.from(hex.replaceAll(' ', ''), 'hex');

test('binary: fields are written in the order of their declaration, whatever the order in the value', () => {
  const { name, ...others } = value;
  assert.deepEqual(b.encode(sample, { ...others, name }), bytesOf(HEX));
  assert.deepEqual(b.decode(sample, bytesOf(HEX)), value);
});

test('binary: an earlier version ends before an added field, a later one goes on behind it', () => {
  assert.deepEqual(b.decode(sample, bytesOf(HEX.slice(0, -2))), { ...value, isNew: false });
  assert.deepEqual(b.decodeStart(sample, bytesOf(`${HEX} ff`)), value);
  assert.throws(() => b.decode(sample, bytesOf(`${HEX} ff`)), /1 bytes follow its end/);
});

test('binary: what is not of the layout is refused by its name', () => {
  const refused = {
    '02': /a boolean: 2 is unknown/,
    '00 03 030303': /a list: 3 items exceed 2/,
    '00 01 02': /a shape: its kind 2 is unknown/,
    '00 00 02': /a size: 2 is unknown/,
    '00 00 00 03000000': /an even number: 3 is odd/,
  };
  for (const [hex, reason] of Object.entries(refused)) assert.throws(() => b.decode(sample, bytesOf(hex)), reason);
});

test('binary: any bytes: a value that is written back the same, or Malformed', async () => {
  const whole = bytesOf(HEX);
  const damage = fc.tuple(fc.nat(whole.length - 1), fc.nat(255), fc.nat(whole.length));
  await fc.assert(
    fc.property(damage, ([at, byte, length]) => {
      try {
        const read = b.decode(sample, whole.with(at, byte).subarray(0, length));
        assert.deepEqual(b.decode(sample, b.encode(sample, read)), read);
      } catch (error) {
        if (!isProblem(error, 'Malformed')) throw error;
      }
    }),
    { seed: 1, numRuns: 2_000 },
  );
});
