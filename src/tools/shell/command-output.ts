/**
 * What a command prints. Hosts tell their progress in lines, whoever asks; on a terminal those that count messages
 * (transfer/import/progress-line.ts) or mailboxes become a bar that is drawn in its place. Every command loads this: it
 * imports nothing.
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
/** Left to the words, so that the bar keeps its width while they change. */
const WORDS_COLUMNS = 85;

export class CommandOutput {
  readonly #out: OutputStream;
  readonly #error: OutputStream;
  readonly #drawsBars: boolean;
  #isBarOpen = false;

  /** `terminal`: its kind, as TERM says it. */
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
    // A line that touches the edge may wrap, and could not be drawn again.
    this.#error.write(CLEAR_LINE + barLine(title, share, words, (this.#error.columns || USUAL_COLUMNS) - 1));
    this.#isBarOpen = true;
    if (share === 1) this.endBar();
  };

  /** It stays as it is, and what follows has a line of its own. */
  endBar(): void {
    if (this.#isBarOpen) this.#error.write('\n');
    this.#isBarOpen = false;
  }
}

/** Where room is short, the title gives way before the rate and the time left. */
function barLine(title: string, share: number, words: string, columns: number): string {
  const width = Math.max(MIN_BAR_COLUMNS, Math.min(MAX_BAR_COLUMNS, columns - WORDS_COLUMNS));
  const bar = `[${'#'.repeat(Math.floor(share * width)).padEnd(width, '.')}] `;
  const room = columns - bar.length - words.length;
  const cut = room > 2 ? `${title.slice(0, room - 2)}… ` : '';
  return `${bar}${title.length <= room ? title : cut}${words}`.slice(0, columns);
}
