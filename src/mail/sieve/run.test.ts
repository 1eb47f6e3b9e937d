import assert from 'node:assert/strict';
import { test } from 'node:test';
import * as fc from 'fast-check';
import { runToEnd } from '../../base/async/turns.ts';
import { SeededRandom } from '../../base/random.ts';
import { assertLinear } from '../testing/linear.ts';
import { Budget } from './budget.ts';
import { findMatch } from './match.ts';
import { parseScript } from './parse.ts';
import { ScriptError } from './script-error.ts';
import { checkScript } from './script-set.ts';
import { REQUIRE_ALL, ScriptMaker } from './testing/made-scripts.ts';
import { actionLines, tryScript } from './testing/try-script.ts';
import { MESSAGE, MISTAKES, OLD_FLAG_SCRIPTS, SCRIPTS, TESTS } from './testing/written-scripts.ts';

const linesOf = (script: string, given: Parameters<typeof tryScript>[2] = {}, message: Buffer = MESSAGE) =>
  actionLines(tryScript(`${REQUIRE_ALL}\n${script}\n`, message, given));

function match(type: string, key: string, value: string) {
  const tags = { match: { name: type, value: [] }, comparator: { name: 'comparator', value: ['i;octet'] } };
  return runToEnd(findMatch([value], [key], tags, new Budget()));
}

test('sieve: each kind of test: holds or does not, as its RFC says', () => {
  for (const [condition, holds] of TESTS)
    assert.deepEqual(linesOf(`if ${condition} { discard; }`), holds ? [] : ['store INBOX'], condition);
});

test('sieve: where Pigeonhole differs: it goes by the RFC', () => {
  const conditions = [
    'date :index 2 :zone "+0000" "received" "second" "58"',
    'header :index 1 :count "eq" "to" "1"',
    'string "a" "A"',
    'header :matches "subject" "[news] Gr??e*"',
  ];
  for (const condition of conditions) assert.deepEqual(linesOf(`if ${condition} { discard; }`), [], condition);
  assert.throws(() => linesOf(`fileinto "\${some.thing}";`), /not a valid variable name/);
});

test('sieve: commands and variables: give their actions', () => {
  for (const [script, ...actions] of SCRIPTS) assert.deepEqual(linesOf(script), actions, script);
});

test('sieve: a mistake: is refused with its line', () => {
  for (const [script, line] of MISTAKES)
    assert.throws(() => parseScript(`${REQUIRE_ALL}\n${script}\n`), { code: 'ScriptInvalid', line }, script);
  assert.throws(() => parseScript('keep;\r\nfileinto "a";'), { message: /^line 2: fileinto needs require "fileinto"/ });
  for (const open of ['fileinto "a;\n', '/* a\n', 'reject text:\na\n'])
    assert.throws(() => parseScript(`${REQUIRE_ALL}\n\n${open}`), { line: 3, message: /has no end/ });
});

test('sieve: a script as editors save it: is the same script', () => {
  const script = `${REQUIRE_ALL}\n# Grüße\nreject text:\nGrüße\n..\n.\n;\n# no line end`;
  const expected = tryScript(script, MESSAGE).rejection;
  assert.equal(expected?.reason, 'Grüße\r\n.\r\n');
  for (const saved of [`\ufeff${script}`, script.replaceAll('\n', '\r\n')])
    assert.deepEqual(tryScript(saved, MESSAGE).rejection, expected);
  assert.throws(() => parseScript(Buffer.from(script, 'utf16le').toString()), { message: /save it as UTF-8/ });
});

test('sieve: imapflags: sets flags as imap4flags does, and mark is \\Flagged', () => {
  for (const [script, ...actions] of OLD_FLAG_SCRIPTS)
    assert.deepEqual(actionLines(tryScript(script, MESSAGE)), actions);
});

test('sieve: included scripts: return, stop, run once, and share only global variables', () => {
  const scripts: Record<string, string> = {
    one: `global "g"; set "g" "\${g}1"; set "own" "theirs"; return; discard;`,
    last: 'fileinto "last"; stop;',
  };
  const script = (_: string, name: string) => parseScript(REQUIRE_ALL + scripts[name]);
  const main = `global "g"; set "own" "mine"; include "one"; include "one"; include :once "one";
    fileinto "\${g}\${own}"; include :global "last"; fileinto "never";`;
  assert.deepEqual(linesOf(main, { script }), ['store 11mine', 'store last']);
});

test('sieve: the null sender, the fields of the delivery, HTML and special uses: are seen by tests', () => {
  const head = Buffer.from('X-Spam-Status: Yes, score=9\r\n');
  const html = Buffer.from('Content-Type: text/html\r\n\r\n<p>Gr&uuml;<b>&szlig;e</b></p>');
  const all = `envelope :domain "from" "", header :matches "x-spam-status" "Yes*", body :contains "Grüße",
    not body :content "text" :contains "Grüße", specialuse_exists "Junk" "\\\\junk", not specialuse_exists "INBOX" "\\\\Junk"`;
  assert.deepEqual(linesOf(`if allof (${all}) { discard; }`, { sender: '', head }, html), []);
});

test('sieve: beyond a limit: a clear refusal', () => {
  const refusals: readonly (readonly [string, RegExp])[] = [
    ['if true {'.repeat(20_000), /nested more than 32 deep/],
    [`if ${'not '.repeat(20_000)} true {}`, /nested more than 32 deep/],
    ['keep;\n'.repeat(200_000), /the limit is 256 KiB/],
    [`if header :regex "a" "${'('.repeat(1_000)}" {}`, /nested too deep/],
    [`if header :regex "a" "a${'*'.repeat(1_000)}" {}`, /nested too deep/],
    ['if header :regex "a" "((a{999}){999}){999}" {}', /repeats too much/],
    ['if header :regex "a" "(a)\\\\1" {}', /back reference/],
    ['if size :over 99999999999999999999G {}', /too large/],
  ];
  for (const [script, message] of refusals)
    assert.throws(() => runToEnd(checkScript(REQUIRE_ALL + script)), { message });
  const many = (count: number, line: (index: number) => string) => Array.from({ length: count }, (_, i) => line(i));
  const failures: readonly (readonly [readonly string[], RegExp])[] = [
    [many(33, (index) => `fileinto "f${index}";`), /more than 32 actions/],
    [many(11, (index) => `redirect "${index}@far.test";`), /at most 10 addresses/],
    [many(11, (index) => `notify "mailto:${index}@far.test";`), /at most 10 addresses can be notified/],
    [many(256, (index) => `set "v${index}" "";`), /more than 255 variables/],
    [['set "a" "x";', ...many(3, () => `set "a" "${`\${a}`.repeat(100)}";`)], /grows too long/],
  ];
  for (const [lines, message] of failures) assert.throws(() => linesOf(lines.join('\n')), { message });
});

test('sieve: patterns that are made to be slow: cost steps in proportion to the text, and give turns', () => {
  const keys = [
    ':regex "(a*)*b"',
    ':regex "(a|aa)+$b"',
    `:matches "${'*a'.repeat(20)}?*x"`,
    `:contains "${'a'.repeat(900)}b"`,
  ];
  for (const key of keys) {
    const [short = 0, long = 0] = [10_000, 40_000].map((size) => {
      const message = Buffer.from(`\r\n${'a'.repeat(size)}`);
      return tryScript(`${REQUIRE_ALL} if body :raw ${key} { discard; }`, message).turns;
    });
    assert.ok(short > 0 && long <= 5 * short + 5, `${key}: ${short} and ${long} turns`);
  }
  const endless = `if body :raw :regex "${'a?'.repeat(900)}b" { discard; }`;
  assert.throws(() => linesOf(endless, {}, Buffer.from(`\r\n${'a'.repeat(100_000)}`)), /takes too long/);
  const wide = Buffer.from(`To: ${'a@b.test, '.repeat(20_000)}\r\n\r\n`);
  assert.deepEqual(linesOf('if address "to" "a@b.test" { discard; }', {}, wide), []);
  assert.throws(() => linesOf(`if address [${'"to", '.repeat(5)}"to"] "x" { stop; }`, {}, wide), /takes too long/);
});

test('sieve: any regular expression: matches where RegExp does, and no less than it', async () => {
  const { pattern } = fc.letrec<{ pattern: string; atom: string }>((tie) => ({
    atom: fc.oneof(
      { maxDepth: 3 },
      fc.constantFrom('a', 'b', '.', '[ab]', '[^a]', 'ü'),
      tie('pattern').map((p) => `(${p})`),
    ),
    pattern: fc
      .array(fc.tuple(tie('atom'), fc.constantFrom('', '', '*', '+', '?', '{2}', '{1,2}', '|', '$')), {
        minLength: 1,
        maxLength: 3,
      })
      .map((parts) => parts.flat().join('')),
  }));
  const text = fc.string({ unit: fc.constantFrom('a', 'b', 'ü', '😀'), maxLength: 6 });
  const property = fc.property(pattern, text, (key, value) => {
    const [ours, theirs] = [match('regex', key, value)?.groups?.[0], new RegExp(key, 'v').exec(value)?.[0]];
    return theirs === undefined ? ours === undefined : ours?.startsWith(theirs) === true;
  });
  await fc.assert(property, { seed: 1, numRuns: 1_000 });
});

test('sieve: any wildcards: match and fill their variables as the shortest RegExp does', async () => {
  const of = (...units: string[]) => fc.string({ unit: fc.constantFrom(...units), maxLength: 7 });
  const property = fc.property(of('a', 'b', '*', '?'), of('a', 'b', '😀', '\n'), (key, value) => {
    const theirs = new RegExp(`^${key.replaceAll('?', '(.)').replaceAll('*', '(.*?)')}$`, 'su').exec(value);
    assert.deepEqual(match('matches', key, value)?.groups?.slice(0, theirs?.length), theirs ? [...theirs] : undefined);
  });
  await fc.assert(property, { seed: 1, numRuns: 2_000 });
});

test('sieve: scripts with bytes changed, dropped or doubled: run, or fail with a line', () => {
  let refused = 0;
  for (let seed = 0; seed < 600; seed++) {
    const random = new SeededRandom(seed);
    let script = new ScriptMaker(random, MESSAGE).script();
    const at = REQUIRE_ALL.length + random.below(script.length - REQUIRE_ALL.length);
    const put = ['', '"', '\\', '{', '${', '(', '*', '[', '\ud800', script.slice(at, at + 20)][random.below(10)];
    script = script.slice(0, at) + put + script.slice(at + random.below(3));
    try {
      tryScript(script, MESSAGE);
    } catch (error) {
      assert.ok(error instanceof ScriptError && error.line !== undefined, `seed ${seed}: ${String(error)}`);
      refused += 1;
    }
  }
  assert.ok(refused > 100 && refused < 590, `${refused} were refused`);
});

test('sieve: the parser: is linear', () => {
  const shapes = ['keep;', '#\n', '/**/', `set "a" "\${b.c.d";`, 'fileinto "\\\\\\"";', 'reject text:\n..\n.\n;'];
  const inString = ['${a.', '${hex: ', '\\\\', '\n'];
  for (const make of [
    ...shapes.map((shape) => (size: number) => shape.repeat(size / shape.length)),
    ...inString.map((shape) => (size: number) => `reject "${shape.repeat(size / shape.length)}";`),
  ])
    assertLinear(make(20), (size) => {
      const script = REQUIRE_ALL + make(size);
      return () => parseScript(script);
    });
});
