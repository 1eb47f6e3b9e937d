/**
 * Splits POP3 input into lines of a keyword and a remainder (RFC 1939 3). The remainder is not split, because a
 * password may contain spaces (RFC 1939 7).
 */
import { isUtf8 } from 'node:buffer';
import { pop3Limits } from '../limits.ts';
import { InputQueue } from '../wire/input-queue.ts';

export interface Pop3Command {
  /** In capitals; '' for a line that is no text. */
  readonly name: string;
  /** Behind the first space. */
  readonly argument: string;
}

/** Behind a line that is too long nothing can be read. */
export type Pop3Line = Pop3Command | 'tooLong';

export class CommandLines {
  readonly #input = new InputQueue();

  get pendingBytes(): number {
    return this.#input.length;
  }

  push(bytes: Buffer): void {
    this.#input.push(bytes);
  }

  drain(): Buffer {
    return this.#input.drain();
  }

  next(): Pop3Line | undefined {
    const line = this.nextText();
    if (line === undefined || line === 'tooLong') return line;
    const [, name = '', argument = ''] = /^([A-Za-z]+)(?: (.*))?$/s.exec(line.text) ?? [];
    return { name: name.toUpperCase(), argument };
  }

  /** Without its line end. What is not UTF-8 is as good as NUL: no command and no response. */
  nextText(): { readonly text: string } | 'tooLong' | undefined {
    const line = this.#input.line(pop3Limits.lineBytes);
    if (line === undefined || line === 'tooLong') return line;
    return { text: isUtf8(line) ? line.toString().replace(/\r?\n$/, '') : '\0' };
  }
}

/** Undefined unless there is nothing else. */
export function numbersOf({ argument }: Pop3Command): readonly number[] | undefined {
  const words = argument.split(' ').filter((word) => word !== '');
  return words.every((word) => /^\d{1,20}$/.test(word)) ? words.map(Number) : undefined;
}
