/**
 * Reads passwords from a terminal without echo, or from standard input. On the command line other users of the machine
 * would see them, and the shell would keep them in its history.
 */

import { StringDecoder } from 'node:string_decoder';
import { Problem } from '../../base/problem.ts';
import { textOf } from '../../base/text/file-text.ts';
import { KIB } from '../../base/units.ts';

const MAX_SECRET_BYTES = 8 * KIB;

type Input = NodeJS.ReadStream | NodeJS.ReadableStream;

/** These secrets exist already, so a typing mistake does no harm and they are asked for only once. */
const KNOWN = /^(Old|OAuth|SessionToken)/;

/** Piped input has one secret on each line. Problem('SecretMissing' | 'SecretsDiffer' | 'Cancelled') */
export async function readSecrets(
  names: readonly string[],
  input: Input,
  write: (text: string) => void,
): Promise<readonly string[]> {
  if (!('isTTY' in input && input.isTTY)) return firstLinesOf(await beginningOf(input, names.length), names.length);
  const secrets: string[] = [];
  for (const name of names) secrets.push(await askFor(name, input, write));
  return secrets;
}

async function askFor(name: string, input: NodeJS.ReadStream, write: (text: string) => void): Promise<string> {
  const secret = await typed(input, `${name}: `, write);
  if (secret === '') throw missing('nothing was typed');
  if (KNOWN.test(name) || secret === (await typed(input, `${name} again: `, write))) return secret;
  throw new Problem('SecretsDiffer', 'Cannot use the password: the two entries differ. Type it again.');
}

/** A line that is typed in raw mode: the terminal shows nothing and edits nothing. */
export class SecretLine {
  #characters: readonly string[] = [];

  get text(): string {
    return this.#characters.join('');
  }

  type(keys: string): 'open' | 'done' | 'cancelled' {
    for (const key of keys.replace(KEY_SEQUENCE, '')) {
      if (key === '\r' || key === '\n') return 'done';
      if (key === CTRL_C || (key === CTRL_D && this.#characters.length === 0)) return 'cancelled';
      if (key === BACKSPACE || key === '\b') this.#characters = this.#characters.slice(0, -1);
      else if (key === CTRL_U) this.#characters = [];
      else if (key >= ' ' && this.#characters.length < MAX_SECRET_BYTES) this.#characters = [...this.#characters, key];
    }
    return 'open';
  }
}

const CTRL_C = '\u0003';
const CTRL_D = '\u0004';
const CTRL_U = '\u0015';
const ESCAPE = '\u001b';
const BACKSPACE = '\u007f';
/** Escape sequences, such as those of the arrow keys. */
const KEY_SEQUENCE = new RegExp(`${ESCAPE}(?:\\[[0-9;]*[A-Za-z~]|O?.)`, 'g');

function typed(input: NodeJS.ReadStream, request: string, say: (text: string) => void): Promise<string> {
  const line = new SecretLine();
  const decoder = new StringDecoder('utf8');
  say(request);
  input.setRawMode(true);
  return new Promise((resolve, reject) => {
    const finish = (act: () => void): void => {
      input.off('data', onData).off('end', onEnd).pause();
      input.setRawMode(false);
      say('\n');
      act();
    };
    const cancel = (): void => reject(new Problem('Cancelled', 'Nothing was done: no password was given.'));
    const onEnd = (): void => finish(cancel);
    const onData = (bytes: Buffer): void => {
      const state = line.type(decoder.write(bytes));
      if (state !== 'open') finish(state === 'done' ? () => resolve(line.text) : cancel);
    };
    input.on('data', onData).on('end', onEnd).resume();
  });
}

/** Reads until it has `lines` lines, or more bytes than those may have. */
async function beginningOf(input: NodeJS.ReadableStream, lines: number): Promise<Buffer> {
  let read = Buffer.alloc(0);
  for await (const chunk of input) {
    read = Buffer.concat([read, Buffer.from(chunk)]);
    if (read.length > lines * MAX_SECRET_BYTES || read.filter((byte) => byte === 0x0a).length >= lines) break;
  }
  return read;
}

/** Accepts a byte order mark and Windows line ends, as editors and other shells write them. */
export function firstLinesOf(bytes: Buffer, count: number): readonly string[] {
  const lines = textIn(bytes).split(/\r?\n/, count);
  if (lines.some((line) => line.length > MAX_SECRET_BYTES)) throw missing('a line of standard input is too long');
  if (lines.length < count || lines.includes(''))
    throw missing(count === 1 ? 'standard input begins with an empty line' : `standard input must have ${count} lines`);
  return lines;
}

function textIn(bytes: Buffer): string {
  try {
    return textOf(bytes);
  } catch {
    throw missing('standard input is not UTF-8');
  }
}

function missing(state: string): Problem {
  return new Problem(
    'SecretMissing',
    `Cannot read the password: ${state}. Type it at a terminal, or pipe it in as the first line.`,
  );
}
