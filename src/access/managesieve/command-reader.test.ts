import assert from 'node:assert/strict';
import { test } from 'node:test';
import * as fc from 'fast-check';
import type { SieveCommandLimits } from '../limits.ts';
import { cutAt } from '../testing/dialogue-client.ts';
import { type SieveCommand, SieveCommandReader } from './command-reader.ts';
import { string } from './responses.ts';

const limits: SieveCommandLimits = { textBytes: 200, literalSumBytes: 100, swallowBytes: 1_000, arguments: 2 };

/** Each piece is overwritten once it is read, as a frame is. */
function readAll(pieces: readonly Buffer[], bounds = limits): SieveCommand[] {
  const reader = new SieveCommandReader(bounds);
  const commands: SieveCommand[] = [];
  for (const piece of pieces.map((each) => Buffer.from(each))) {
    reader.push(piece);
    for (let command = reader.next(); command !== undefined; command = reader.next()) {
      commands.push(command);
      if (command.fault === 'outOfStep') return commands;
    }
    piece.fill(0xde);
  }
  return commands;
}

const shown = (text: string): string[] =>
  readAll([Buffer.from(text)]).map((command) => command.fault ?? [command.name, ...command.arguments].join('|'));

test('managesieve reader: quoted strings, numbers and literals of both kinds, with either line end', () => {
  assert.deepEqual(shown('haveSpace "a \\"b\\" \\\\ ü" 12\r\nNOOP  \n"=" \r\n'), [
    'HAVESPACE|a "b" \\ ü|12',
    'NOOP',
    '|=',
  ]);
  assert.deepEqual(shown('PUTSCRIPT {1}\r\na {7+}\r\nkeep;\r\n\r\nNOOP {0+}\r\n\r\n'), [
    'PUTSCRIPT|a|keep;\r\n',
    'NOOP|',
  ]);
  assert.deepEqual(shown('NOOP "{3+}"\r\n'), ['NOOP|{3+}']);
});

test('managesieve reader: wrong commands: refused one by one, and their literals are never taken for commands', () => {
  for (const wrong of ['X atom', 'X "open', 'X "a""b"', 'X "\\n"', 'X "\0"', 'X 4294967296', 'X 1 2 3', 'X {1+} 2'])
    assert.deepEqual(shown(`${wrong}\r\nNOOP\r\n`), ['syntax', 'NOOP'], wrong);
  assert.deepEqual(shown('PUTSCRIPT atom {8+}\r\nLOGOUT\r\n\r\nNOOP\r\n'), ['syntax', 'NOOP']);
  assert.deepEqual(shown(`PUTSCRIPT "a" {160+}\r\n${'LOGOUT\r\n'.repeat(20)}\r\nNOOP\r\n`), ['tooLarge', 'NOOP']);
});

test('managesieve reader: a literal, a line or a chain of literals without end: out of step before it has come', () => {
  for (const endless of ['X {1001+}\r\n', `X {${'9'.repeat(20)}+}\r\n`, 'x'.repeat(201), `X${' {0+}\r\n'.repeat(50)}`])
    assert.deepEqual(shown(endless), ['outOfStep']);
});

test('managesieve reader: any strings as we print them, cut anywhere: read back the same', async () => {
  const roomy = { textBytes: 8_192, literalSumBytes: 8_192, swallowBytes: 8_192, arguments: 2 };
  const unit = fc.constantFrom('"', '\\', '\r\n', '\0', ' ', 'ü', '😀', '{1+}', 'a'.repeat(500));
  const lines = fc.array(fc.array(fc.oneof(fc.string({ unit, maxLength: 6 }), fc.nat()), { maxLength: 2 }));
  const property = fc.property(lines, fc.array(fc.nat()), (commands, places) => {
    const printed = commands.map((words) => words.map((word) => ` ${typeof word === 'number' ? word : string(word)}`));
    const bytes = Buffer.from(printed.map((words) => `X${words.join('')}\r\n`).join(''));
    const expected = commands.map((words) =>
      words.map((word) => (typeof word === 'number' ? word : Buffer.from(word))),
    );
    assert.deepEqual(
      readAll(cutAt(bytes, places), roomy),
      expected.map((given) => ({ name: 'X', arguments: given })),
    );
  });
  await fc.assert(property, { numRuns: 300 });
});

test('managesieve reader: fuzzed bytes, cut anywhere: the same as whole, and within its bounds', async () => {
  const words = ['NOOP', ' ', ' ', '"', '"', '\\', '\r\n', '\r\n', '\n', '{', '}', '+', '3', '{3+}\r\n', '{120}\r\n'];
  const word = fc.constantFrom(...words, 'a'.repeat(60)).map((each) => Buffer.from(each));
  const parts = fc.array(fc.oneof({ weight: 8, arbitrary: word }, fc.uint8Array({ maxLength: 4 })), {
    maxLength: 60,
    size: 'max',
  });
  const property = fc.property(parts, fc.array(fc.nat()), (some, places) => {
    const whole = readAll([Buffer.concat(some)]);
    assert.deepEqual(readAll(cutAt(Buffer.concat(some), places)), whole);
    for (const command of whole) {
      const bytes = command.arguments.reduce<number>(
        (sum, each) => sum + (typeof each === 'number' ? 0 : each.length),
        0,
      );
      assert.ok(command.arguments.length <= limits.arguments && bytes <= limits.textBytes + limits.literalSumBytes);
    }
  });
  await fc.assert(property, { numRuns: 1_000 });
});
