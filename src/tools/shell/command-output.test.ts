import assert from 'node:assert/strict';
import { test } from 'node:test';
import { progressLine } from '../../transfer/import/progress-line.ts';
import { CommandOutput, type OutputStream } from './command-output.ts';

const lineAt = (done: number, what?: string) => `anna@example.test: ${progressLine(done, 400, 2_000, what)}\n`;
const MISSING = 'anna@example.test: 400 of 400 messages are missing\n';
const LINES = [lineAt(100, 'messages read'), lineAt(400, 'messages read'), MISSING, lineAt(100), lineAt(200)];

function printed(kind: Partial<OutputStream>, lines = LINES, terminal = 'xterm'): string {
  const written: string[] = [];
  const stream = { ...kind, write: (text: string) => written.push(text) };
  const output = new CommandOutput(stream, stream, terminal);
  for (const line of lines) output.error(line);
  output.out('table');
  return written.join('');
}

/** What is left to be seen. */
const screen = (text: string) => text.split('\n').map((line) => line.split('\r\x1b[K').at(-1));

test('command output: on a terminal: a bar with rate and time left, drawn in its place', () => {
  assert.deepEqual(screen(printed({ isTTY: true })), [
    '[##########] anna@example.test: 400 of 400 messages read',
    MISSING.trim(),
    '[#####.....] anna@example.test: 200 of 400 messages, 100 a second, 2 s left',
    'table',
  ]);
  assert.deepEqual(screen(printed({ isTTY: true }, [lineAt(1), 'Warning: x\n'])), ['Warning: x', 'table']);
});

test('command output: a narrow terminal: the name gives way, and no bar wraps', () => {
  const barIn = (columns: number) => screen(printed({ isTTY: true, columns }, [lineAt(200)]))[0] ?? '';
  assert.equal(barIn(63), '[#####.....] anna… 200 of 400 messages, 100 a second, 2 s left');
  for (let columns = 1; columns < 130; columns++) assert.ok(barIn(columns).length < columns);
});

test('command output: a pipe, or a terminal that cannot draw: the lines as they come', () => {
  for (const text of [printed({}), printed({ isTTY: true }, LINES, 'dumb')])
    assert.equal(text, `${LINES.join('')}table`);
});

test('command output: mailboxes are counted: a bar too', () => {
  const [bar] = screen(printed({ isTTY: true }, ['3 of 10 mailboxes, 00:01:10 left\n']));
  assert.equal(bar, '[###.......] 3 of 10 mailboxes, 00:01:10 left');
});
