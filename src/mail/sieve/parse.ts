/**
 * Parses a script (RFC 5228 8.2) and checks it against the signatures in one pass. It stops at the first error and
 * reports its line. The time is linear, and `sieveLimits.depth` bounds the recursion.
 */
import { runToEnd, type Steps } from '../../base/async/turns.ts';
import { checkArguments } from './check-arguments.ts';
import { sieveLimits } from './limits.ts';
import type { Call, Command, Script, Tag, Test, Value } from './script.ts';
import { ScriptError, shown, withLine } from './script-error.ts';
import {
  type ArgumentKind,
  commandSignatures,
  type Extension,
  type Signature,
  sieveExtensions,
  testSignatures,
} from './signatures.ts';
import { type Token, Tokens } from './tokens.ts';

/** Problem('ScriptInvalid') */
export function parseScript(text: string): Script {
  return runToEnd(parseScriptInSteps(text));
}

/** Takes a step for each command. Problem('ScriptInvalid') */
export function parseScriptInSteps(text: string): Steps<Script> {
  return new Parser(text).script();
}

interface Argument {
  readonly kind: ArgumentKind;
  readonly value: Value;
}

const NOTHING: readonly never[] = [];
const NO_TAGS: Call['tags'] = {};
const KIND_NAMES = { string: 'a string', list: 'a string or a list of strings', number: 'a number' };

class Parser {
  readonly #tokens: Tokens;
  readonly #extensions = new Set<Extension>(['comparator-i;octet', 'comparator-i;ascii-casemap']);
  #mayRequire = true;

  constructor(text: string) {
    this.#tokens = new Tokens(text);
  }

  *script(): Steps<Script> {
    const commands = yield* this.#commands(0);
    if (this.#tokens.next.kind !== 'end') throw unexpected(this.#tokens.next, 'a command');
    return { commands, extensions: this.#extensions };
  }

  *#commands(depth: number): Steps<readonly Command[]> {
    const commands: Command[] = [];
    while (this.#tokens.next.kind === 'word') {
      const call = this.#call(commandSignatures, 'command', depth);
      this.#checkPlace(call, commands.at(-1));
      commands.push({ ...call, block: yield* this.#end(call, depth) });
      yield;
    }
    return commands;
  }

  #checkPlace({ name, line, values }: Call, before: Command | undefined): void {
    if ((name === 'elsif' || name === 'else') && before?.name !== 'if' && before?.name !== 'elsif')
      throw new ScriptError(`${name} must follow if or elsif`, line);
    if (name !== 'require') this.#mayRequire = false;
    else if (!this.#mayRequire) throw new ScriptError('require must come before all other commands', line);
    else for (const wanted of values[0] ?? []) this.#require(wanted, line);
  }

  #require(wanted: string, line: number): void {
    const extension = sieveExtensions.find((each) => each === wanted);
    if (extension === undefined) throw new ScriptError(`the extension ${shown(wanted)} is not supported`, line);
    this.#extensions.add(extension);
    if (extension === 'vacation-seconds') this.#extensions.add('vacation');
    if (extension === 'imapflags') this.#extensions.add('imap4flags');
  }

  *#end({ name }: Call<Command['name']>, depth: number): Steps<readonly Command[]> {
    if (!('hasBlock' in commandSignatures[name])) {
      this.#expect(';');
      return NOTHING;
    }
    this.#expect('{');
    this.#mayRequire = false;
    const block = yield* this.#commands(depth + 1);
    this.#expect('}');
    return block;
  }

  #call<Name extends string>(signatures: Record<Name, Signature>, what: string, depth: number): Call<Name> {
    const token = this.#tokens.take();
    const { line } = token;
    if (token.kind !== 'word') throw unexpected(token, `a ${what}`);
    if (!Object.hasOwn(signatures, token.text))
      throw new ScriptError(`${shown(token.text)} is not a known ${what}`, line);
    if (depth >= sieveLimits.depth)
      throw new ScriptError(`blocks and tests are nested more than ${sieveLimits.depth} deep`, line);
    const name = token.text as Name;
    const signature = signatures[name];
    this.#checkRequired(signature.needs, name, line);
    const tags = this.#tags(name, signature);
    const values = this.#values(token, signature);
    const call = { name, line, tags, values, tests: this.#tests(signature, depth + 1) };
    try {
      checkArguments(call, this.#extensions);
    } catch (error) {
      throw withLine(error, line);
    }
    return call;
  }

  #checkRequired(needs: Extension | undefined, what: string, line: number): void {
    if (needs !== undefined && !this.#extensions.has(needs))
      throw new ScriptError(`${what} needs require "${needs}"; at the start of the script`, line);
  }

  #tags(owner: string, { tags: known = {} }: Signature): Call['tags'] {
    if (this.#tokens.next.kind !== 'tag') return NO_TAGS;
    const tags: Record<string, Tag> = {};
    while (this.#tokens.next.kind === 'tag') {
      const { text: name, line } = this.#tokens.take();
      const signature = Object.hasOwn(known, name) ? known[name] : undefined;
      if (signature === undefined) throw new ScriptError(`${owner} has no tag ${shown(`:${name}`)}`, line);
      const { group = name, takes, needs } = signature;
      this.#checkRequired(needs, `:${name}`, line);
      if (tags[group] !== undefined) throw new ScriptError(`:${name} cannot follow :${tags[group].name}`, line);
      tags[group] = { name, value: takes === undefined ? NOTHING : fitting(this.#argument(), takes, `:${name}`, line) };
    }
    return tags;
  }

  #values({ text: name, line }: Token, { takes = NOTHING, isFirstOptional }: Signature): readonly Value[] {
    const given: Argument[] = [];
    for (let next = this.#argument(); next !== undefined; next = this.#argument())
      if (given.push(next) > takes.length) throw new ScriptError(`${name} has too many arguments`, line);
    const leftOut = isFirstOptional === true && given.length < takes.length ? 1 : 0;
    return takes.map((kind, index) => (index < leftOut ? NOTHING : fitting(given[index - leftOut], kind, name, line)));
  }

  #argument(): Argument | undefined {
    const { kind } = this.#tokens.next;
    if (kind === 'number') return { kind, value: [this.#tokens.take().text] };
    if (kind === 'string') return { kind, value: [this.#string()] };
    return this.#skip('[') ? { kind: 'list', value: this.#listUpTo(']', () => this.#string()) } : undefined;
  }

  #string(): string {
    const token = this.#tokens.take();
    if (token.kind !== 'string') throw unexpected(token, 'a string');
    return this.#extensions.has('encoded-character') ? decodeCharacters(token) : token.text;
  }

  #tests({ tests }: Signature, depth: number): readonly Test[] {
    const test = (): Test => this.#call(testSignatures, 'test', depth);
    if (tests !== 'list') return tests === 'one' ? [test()] : NOTHING;
    this.#expect('(');
    return this.#listUpTo(')', test);
  }

  #listUpTo<T>(end: string, read: () => T): readonly T[] {
    const list = [read()];
    while (this.#skip(',')) list.push(read());
    this.#expect(end);
    return list;
  }

  #skip(mark: string): boolean {
    const { kind, text } = this.#tokens.next;
    const isThere = kind === 'mark' && text === mark;
    if (isThere) this.#tokens.take();
    return isThere;
  }

  #expect(mark: string): void {
    if (!this.#skip(mark)) throw unexpected(this.#tokens.next, `"${mark}"`);
  }
}

function fitting(given: Argument | undefined, kind: ArgumentKind, owner: string, line: number): Value {
  if (given?.kind === kind || (given?.kind === 'string' && kind === 'list')) return given.value;
  throw new ScriptError(`${owner} needs ${KIND_NAMES[kind]} here`, line);
}

function unexpected({ kind, text, line }: Token, wanted: string): ScriptError {
  const found = kind === 'end' ? 'the end of the script' : shown(kind === 'tag' ? `:${text}` : text);
  return new ScriptError(`${wanted} is expected, not ${found}`, line);
}

const ENCODED = /\$\{(hex|unicode):([\da-f \t\r\n]+)\}/gi;

/** Decodes encoded characters (RFC 5228 2.4.2.4). Malformed sequences are left as they are. */
function decodeCharacters({ text, line }: Token): string {
  return text.replace(ENCODED, (whole, kind: string, list: string) => {
    const words = list.trim().split(/\s+/);
    const numbers = words.map((word) => Number.parseInt(word, 16));
    if (words[0] === '') return whole;
    if (kind.toLowerCase() === 'hex')
      return words.some(({ length }) => length > 2) ? whole : Buffer.from(numbers).toString();
    if (numbers.some((code) => code > 0x10ffff || (code >= 0xd800 && code <= 0xdfff)))
      throw new ScriptError(`${shown(whole)} is not a Unicode character`, line);
    return numbers.map((code) => String.fromCodePoint(code)).join('');
  });
}
