import assert from 'node:assert/strict';
import { EventEmitter } from 'node:events';
import { Readable } from 'node:stream';
import { test } from 'node:test';
import { isProblem } from '../../base/problem.ts';
import { firstLinesOf, readSecrets, SecretLine } from './secret-input.ts';

const hasCode = (code: string) => (error: unknown) => isProblem(error, code);

test('secret input: keys: corrected, without arrows, until Enter or Ctrl-C', () => {
  const cases: [string, string, string][] = [
    ['gehe\u007f\u007f\u007fheim\r', 'done', 'gheim'],
    ['x\u0015ö€😀\u007f!\n', 'done', 'ö€!'],
    ['a\u001b[Db\u001b[3~c\u001bOP', 'open', 'abc'],
    ['abc\u0003', 'cancelled', 'abc'],
    ['\u0004', 'cancelled', ''],
  ];
  for (const [keys, state, text] of cases) {
    const line = new SecretLine();
    assert.deepEqual([line.type(keys), line.text], [state, text], JSON.stringify(keys));
  }
});

test('secret input: a pipe: its first line, in the encodings in which files are saved', async () => {
  const write = () => assert.fail('nobody is asked');
  for (const text of ['geheim ö', 'geheim ö\n', 'geheim ö\r\nmore', '\ufeffgeheim ö\r\n'])
    assert.deepEqual(await readSecrets(['Password'], Readable.from([Buffer.from(text)]), write), ['geheim ö']);
  assert.deepEqual(firstLinesOf(Buffer.from('\ufeffgeheim ö\r\n', 'utf16le'), 1), ['geheim ö']);
  for (const bytes of [Buffer.alloc(0), Buffer.from('\nx'), Buffer.alloc(20_000, 'x')])
    assert.throws(() => firstLinesOf(bytes, 1), hasCode('SecretMissing'));
});

test('secret input: a pipe: two passwords are two lines, whenever they come', async () => {
  const read = (...chunks: string[]) =>
    readSecrets(
      ['OldPassword', 'NewPassword'],
      Readable.from(chunks.map((chunk) => Buffer.from(chunk))),
      () => undefined,
    );
  assert.deepEqual(await read('one\nt', 'wo\n'), ['one', 'two']);
  await assert.rejects(read('one\n'), /standard input must have 2 lines/);
});

/** A terminal at which somebody types one answer after the other. */
class Terminal extends EventEmitter {
  readonly isTTY = true;
  readonly modes: boolean[] = [];
  readonly #answers: string[];

  constructor(...responses: string[]) {
    super();
    this.#answers = responses;
  }

  setRawMode(isRaw: boolean): void {
    this.modes.push(isRaw);
  }

  pause(): void {
    // Whoever types here waits for the next question.
  }

  resume(): void {
    // Cut in the middle of a letter.
    const bytes = Buffer.from(this.#answers.shift() ?? '');
    for (const byte of bytes) this.emit('data', Buffer.from([byte]));
  }
}

test('secret input: a terminal: asked twice, never shown, and as it was afterwards', async () => {
  const output: string[] = [];
  const ask = (terminal: Terminal) =>
    readSecrets(['Password'], terminal as unknown as NodeJS.ReadStream, (text) => output.push(text));
  const terminal = new Terminal('gehöim\r', 'gehöim\r');
  assert.deepEqual(await ask(terminal), ['gehöim']);
  assert.deepEqual(output, ['Password: ', '\n', 'Password again: ', '\n']);
  assert.deepEqual(terminal.modes, [true, false, true, false]);
  await assert.rejects(ask(new Terminal('one\r', 'two\r')), hasCode('SecretsDiffer'));
  await assert.rejects(ask(new Terminal('one\u0003')), hasCode('Cancelled'));
  await assert.rejects(ask(new Terminal('\r')), hasCode('SecretMissing'));
});
