import assert from 'node:assert/strict';
import { test } from 'node:test';
import * as fc from 'fast-check';
import { parseUtcDate } from './json.ts';
import { jmapLimits } from './limits.ts';
import { applyPatch } from './patch.ts';
import { printResult, printValue, withPrinted } from './printed-json.ts';
import { resolveReferences } from './references.ts';

const key = fc.oneof(
  fc.string({ unit: fc.constantFrom('a', '~', '/', '0', '1', '*') }),
  fc.constantFrom('__proto__', 'constructor'),
);
const keys = fc.array(key, { minLength: 1, maxLength: 4 });
const pointerTo = (path: string[]) => path.map((each) => each.replaceAll('~', '~0').replaceAll('/', '~1')).join('/');
const nested = (path: string[], leaf: unknown) =>
  path.reduceRight((value, name) => ({ [name]: value }), leaf) as Record<string, unknown>;
const resolve = (result: Record<string, unknown>, path: string) =>
  resolveReferences({ '#x': { resultOf: 'a', name: 'A', path } }, [['A', result, 'a']])['x'];

test('JMAP pointers: any keys: a reference reads the value, and a patch replaces it in a copy', async () => {
  const property = fc.property(keys, (path) => {
    const record = nested(path, 1);
    const patched = Object.fromEntries(applyPatch(record, { [pointerTo(path)]: 2 }));
    assert.equal(JSON.stringify(patched), JSON.stringify(nested(path, 2)));
    assert.equal(resolve(record, `/${pointerTo(path)}`), 1);
  });
  await fc.assert(property);
});

test('JMAP patches: overlapping paths, arrays, missing parents and prototypes: are invalid', () => {
  const patches = [
    { a: {}, 'a/b': 1 },
    { 'list/0': 1 },
    { 'x/y': 1 },
    { '__proto__/x': 1 },
    { 'a/constructor/prototype/x': 1 },
    { 'a/~2': 1 },
  ];
  for (const patch of patches) assert.throws(() => applyPatch({ a: {}, list: [0] }, patch), { type: 'invalidPatch' });
});

test('JMAP references: wildcards flatten, and wrong paths and large fan-outs are refused', () => {
  const result = { list: [{ ids: ['a', 'b'] }, { ids: ['c'] }], many: Array(jmapLimits.referenceSteps).fill([]) };
  assert.deepEqual(resolve(result, '/list/*/ids'), ['a', 'b', 'c']);
  assert.deepEqual(resolve(result, '/list/1/ids/0'), 'c');
  for (const path of ['list', '/list/01', '/list/length', '/list/*/x', '/__proto__', '/constructor'])
    assert.throws(() => resolve(result, path), { type: 'invalidResultReference' }, path);
  assert.throws(() => resolve(result, '/many/*'), { type: 'requestTooLarge' });
});

test('JMAP responses: any records: are printed once, and give the JSON of the whole', async () => {
  const object = fc.dictionary(key, fc.jsonValue({ maxDepth: 1 }), { maxKeys: 2 });
  const property = fc.property(object, fc.array(object, { maxLength: 3 }), (rest, records) => {
    const list = withPrinted(
      records.map(() => ({ toJSON: assert.fail })),
      records.map(printValue),
    );
    assert.equal(String(Buffer.concat(printResult({ ...rest, list }))), JSON.stringify({ ...rest, list: records }));
  });
  await fc.assert(property);
});

test('JMAP dates: only existing times in UTC are read', () => {
  assert.equal(parseUtcDate('1970-01-01T00:00:01.5Z'), 1_500);
  for (const text of ['2026-02-30T00:00:00Z', '2026-01-01T00:00:00+00:00', '2026-01-01'])
    assert.equal(parseUtcDate(text), undefined);
});
