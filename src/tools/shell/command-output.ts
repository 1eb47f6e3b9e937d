/**
 * A command's output. Hosts always report progress as lines. On a terminal, lines that count messages or mailboxes
 * (transfer/import/progress-line.ts) are drawn as a progress bar. Every command loads this file, so it imports nothing.
 */

export interface OutputStream {
  readonly isTTY?: boolean | undefined;
  readonly columns?: number | undefined;
  write(text: string): unknown;
}

const COUNTED = /^(\S+: )?((\d+) of (\d+) (?:messages(?: read)?|mailboxes)(?:, .* left)?)\n$/;
const CLEAR_LINE = '\r\x1b[K';
const USUAL_COLUMNS = 80;
const MIN_BAR_COLUMNS = 10;
const MAX_BAR_COLUMNS = 30;
/** Columns reserved for the text, so that the bar keeps its width while the text changes. */
const WORDS_COLUMNS = 85;

export class CommandOutput {
  readonly #out: OutputStream;
  readonly #error: OutputStream;
  readonly #drawsBars: boolean;
  #isBarOpen = false;

  /** `terminal` is the value of TERM. */
  constructor(out: OutputStream, error: OutputStream, terminal: string | undefined) {
    this.#out = out;
    this.#error = error;
    this.#drawsBars = error.isTTY === true && terminal !== 'dumb';
  }

  readonly out = (text: string): void => {
    this.endBar();
    this.#out.write(text);
  };

  readonly error = (text: string): void => {
    const counted = this.#drawsBars ? COUNTED.exec(text) : null;
    if (counted === null) {
      this.#error.write(this.#isBarOpen ? CLEAR_LINE + text : text);
      this.#isBarOpen = false;
      return;
    }
    const [, title = '', words = '', done, total] = counted;
    const share = Number(done) >= Number(total) ? 1 : Number(done) / Number(total);
    // A line that fills the last column may wrap, and could then not be redrawn.
    this.#error.write(CLEAR_LINE + barLine(title, share, words, (this.#error.columns || USUAL_COLUMNS) - 1));
    this.#isBarOpen = true;
    if (share === 1) this.endBar();
  };

  /** Leaves the bar on the screen and starts a new line. */
  endBar(): void {
    if (this.#isBarOpen) this.#error.write('\n');
    this.#isBarOpen = false;
  }
}

/** In a narrow terminal the title is cut before the rate and the remaining time. */
function barLine(title: string, share: number, words: string, columns: number): string {
  const width = Math.max(MIN_BAR_COLUMNS, Math.min(MAX_BAR_COLUMNS, columns - WORDS_COLUMNS));
  const bar = `[${'#'.repeat(Math.floor(share * width)).padEnd(width, '.')}] `;
  const room = columns - bar.length - words.length;
  const cut = room > 2 ? `${title.slice(0, room - 2)}… ` : '';
  return `${bar}${title.length <= room ? title : cut}${words}`.slice(0, columns);
}
