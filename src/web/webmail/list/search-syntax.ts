/** Parses a search into a tree. As in Gmail, OR binds more closely than the AND between terms. */

export interface Term {
  /** As it was typed, for an error. */
  readonly source: string;
  /** In lower case, or `text` if there is none. It may be unknown. */
  readonly operator: string;
  readonly value: string;
}

export interface Group {
  readonly operator: 'AND' | 'OR' | 'NOT';
  readonly children: readonly SearchNode[];
}

export type SearchNode = Term | Group;

/** Its message is the part of the search that is not understood. */
export class InvalidTerm extends Error {}

/** The German words are those of Outlook. */
const KEYWORDS = new Map<string, Group['operator']>([
  ['OR', 'OR'],
  ['ODER', 'OR'],
  ['|', 'OR'],
  ['AND', 'AND'],
  ['UND', 'AND'],
  ['NOT', 'NOT'],
  ['NICHT', 'NOT'],
]);

/** After any other word, a colon and a blank are ordinary text, as in "Re: lunch". So is the colon of a URL. */
const OPERATOR =
  /^(?:(from|to|cc|bcc|subject|body|has|is|before|after|in|label|filename|larger|smaller):\s*|([a-z_-]{2,}):(?=[^\s/]))/i;
const SIZE = /^[\d.,]+\s+[kmg]b?(?=[\s)]|$)/i;

/** Throws InvalidTerm. The length of the text bounds the recursion. */
export function parseSyntax(text: string): Group {
  return new Parser(text.replace(/[„“”]/g, '"')).sequence('text');
}

class Parser {
  #rest: string;
  #depth = 0;

  constructor(text: string) {
    this.#rest = text;
  }

  /** `operator` applies to the terms that have none, as in `from:(mara OR tom)`. */
  sequence(operator: string): Group {
    const children: SearchNode[] = [];
    while (!this.#isAtEnd()) {
      if (children.length > 0) this.#takeKeyword('AND');
      const choices = [this.#unit(operator)];
      while (this.#takeKeyword('OR')) choices.push(this.#unit(operator));
      children.push(choices.length === 1 ? choices[0]! : { operator: 'OR', children: choices });
    }
    return { operator: 'AND', children };
  }

  #unit(inherited: string): SearchNode {
    this.#rest = this.#rest.trimStart();
    if (this.#takeKeyword('NOT') || this.#take(/^-(?=[^\s)])/))
      return { operator: 'NOT', children: [this.#unit(inherited)] };
    if (KEYWORDS.has(this.#nextWord())) throw new InvalidTerm(this.#nextWord());
    const start = this.#rest;
    const [, known, other] = this.#take(OPERATOR) ?? [];
    const operator = (known ?? other)?.toLowerCase() ?? inherited;
    if (this.#take(/^\(/)) {
      this.#depth++;
      const group = this.sequence(operator);
      this.#take(/^\s*\)/);
      this.#depth--;
      return group;
    }
    const word = this.#depth > 0 ? /^[^\s)]+/ : /^\S+/;
    const isSize = operator === 'larger' || operator === 'smaller';
    const [raw = ''] = this.#take(/^"[^"]*"?/) ?? (isSize ? this.#take(SIZE) : undefined) ?? this.#take(word) ?? [];
    return {
      source: start.slice(0, start.length - this.#rest.length),
      operator,
      value: raw.replaceAll('"', '').trim(),
    };
  }

  /** A keyword needs a term after it. */
  #takeKeyword(wanted: Group['operator']): boolean {
    const word = this.#nextWord();
    if (KEYWORDS.get(word) !== wanted) return false;
    this.#rest = this.#rest.trimStart().slice(word.length);
    if (this.#isAtEnd()) throw new InvalidTerm(word);
    return true;
  }

  #nextWord(): string {
    return /^\s*([^\s()]*)/.exec(this.#rest)?.[1] ?? '';
  }

  #isAtEnd(): boolean {
    const rest = this.#rest.trimStart();
    return rest === '' || (this.#depth > 0 && rest.startsWith(')'));
  }

  #take(pattern: RegExp): RegExpExecArray | undefined {
    const match = pattern.exec(this.#rest) ?? undefined;
    this.#rest = this.#rest.slice(match?.[0].length ?? 0);
    return match;
  }
}
