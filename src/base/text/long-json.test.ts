import assert from 'node:assert/strict';
import { test } from 'node:test';
import * as fc from 'fast-check';
import { runToEnd } from '../async/turns.ts';
import { parseJsonInSteps } from './long-json.ts';

/** The printed value, which shows the order of keys, or the kind of error. */
function outcomeOf(parse: () => unknown): string {
  try {
    return JSON.stringify(parse());
  } catch (error) {
    assert.ok(error instanceof SyntaxError);
    return error.name;
  }
}

function assertLikeNative(text: string, run: number): void {
  const inSteps = outcomeOf(() => runToEnd(parseJsonInSteps(text, { whole: 0, run })));
  assert.equal(
    inSteps,
    outcomeOf(() => JSON.parse(text)),
    text,
  );
}

const TOKENS = ['[', ']', '{', '}', ',', ':', ' ', '"', '\\', '1', '.5', '"a"', '[1,2]', '"a":[1,2],'];
const runs = fc.nat(20);

test('long JSON: any value, whole or with a token added, replaced or removed: the outcome is that of JSON.parse', async () => {
  const edit = fc.tuple(fc.nat(), fc.nat(1), fc.constantFrom('', ...TOKENS));
  const property = fc.property(fc.jsonValue(), fc.nat(1), edit, runs, (value, indent, [place, removed, added], run) => {
    const text = JSON.stringify([value, { value, other: [value, 0] }], null, indent);
    const at = place % text.length;
    assertLikeNative(text, run);
    assertLikeNative(text.slice(0, at) + added + text.slice(at + removed), run);
  });
  await fc.assert(property, { numRuns: 1_000 });
});

test('long JSON: repeated and special keys, stray commas and brackets: the outcome is that of JSON.parse', () => {
  const valid = ['{"a":[1,2],"2":0,"a":[3,4],"1":[5,6]}', '{"__proto__":[1,2],"b":{"__proto__":0,"c":1}}', ' "a" '];
  const invalid = [' ', '1,2', '[1,2,]', '[,1]', '[1,,2]', '[1,2}', '[1,2]]', '[[1,2]', '[[1,2][3,4]]', '{[1,2]:0}'];
  for (const text of [...valid, ...invalid]) for (let run = 0; run < 20; run++) assertLikeNative(text, run);
});

test('long JSON: a long list deep inside: no step parses much more than a run', (t) => {
  const text = JSON.stringify({ a: [[{ list: Array.from({ length: 500 }, (_, id) => ({ id })) }]], z: 0 });
  const parses = t.mock.method(JSON, 'parse').mock;
  for (const _ of parseJsonInSteps(text, { whole: 0, run: 100 })) {
    assert.ok(parses.calls.reduce((sum, call) => sum + call.arguments[0].length, 0) < 200);
    parses.resetCalls();
  }
  assert.ok(parses.calls.every((call) => call.arguments[0].length < 200));
});
