/**
 * Finds and replaces the folder names in a script. It works on tokens and changes only the strings concerned, so
 * comments, layout and the rule markers of editors such as Roundcube stay as they are.
 *
 * A name can come from a variable. If the variable is used for nothing else, its assignments are changed. If it is a
 * constant that is part of a name, the whole name is written out. In all other cases only the literal parts are known.
 */
import { MAX_MAILBOX_NAME_BYTES } from '../limits.ts';
import { type Token, Tokens } from './tokens.ts';

export interface FolderReference {
  /** The string to replace. */
  readonly token: Token;
  /** Its text, with the values of constants filled in. */
  readonly name: string;
  /** `file` needs the folder to exist, `create` creates it, and `test` asks whether it exists. */
  readonly use: 'file' | 'create' | 'test';
  /** Part of the name is only known at delivery. */
  readonly isComputed: boolean;
}

/** A command or a test, with its arguments up to the next one. */
interface Statement {
  readonly name: string;
  readonly isTopLevel: boolean;
  readonly tokens: Token[];
}

interface Assignment {
  readonly value: Token;
  /** Without a modifier such as `:lower`. */
  readonly isPlain: boolean;
  readonly isTopLevel: boolean;
}

type Use = Pick<FolderReference, 'token' | 'use'>;

const VARIABLE = /\$\{([\w.]+)\}/g;
const WHOLE_VARIABLE = /^\$\{([\w.]+)\}$/;

/** Problem('ScriptInvalid') if the text cannot be split into tokens. */
export function folderReferences(script: string): readonly FolderReference[] {
  const statements = statementsOf(script);
  const uses = statements.flatMap(usesOf);
  if (!statements.some((each) => each.name === 'require' && stringsOf(each).some(({ text }) => text === 'variables')))
    return uses.map((each) => ({ ...each, name: each.token.text, isComputed: false }));
  const assignments = assignmentsOf(statements);
  const whole = new Set(uses.map(({ token }) => token).filter(({ text }) => WHOLE_VARIABLE.test(text)));
  const otherStrings = statements.flatMap(stringsOf).filter((token) => !whole.has(token));
  const usedOtherwise = new Set(otherStrings.flatMap(({ text }) => variablesIn(text)));
  const reference = ({ token, use }: Use): FolderReference => {
    const name = token.text.replace(VARIABLE, (all, variable: string) => {
      return constantOf(assignments.get(variable.toLowerCase()), token) ?? all;
    });
    return { token, use, name, isComputed: name.includes('${') };
  };
  const seen = new Set<string>();
  return uses.flatMap((each) => {
    const [variable = ''] = whole.has(each.token) ? variablesIn(each.token.text) : [];
    const values = assignments.get(variable);
    if (values === undefined || usedOtherwise.has(variable)) return [reference(each)];
    if (seen.has(`${each.use} ${variable}`)) return [];
    seen.add(`${each.use} ${variable}`);
    return values
      .filter(({ value }) => value.text !== '')
      .map(({ value, isPlain }) => ({
        ...reference({ ...each, token: value }),
        ...(isPlain ? {} : { isComputed: true }),
      }));
  });
}

/** The names of the user's own scripts that a script includes. Problem('ScriptInvalid') */
export function includedScripts(script: string): readonly string[] {
  return statementsOf(script)
    .filter((each) => each.name === 'include' && !hasTag(each, 'global'))
    .flatMap(stringsOf)
    .map(({ text }) => text);
}

/** The script with these tokens of it replaced by strings. It keeps CR LF if it has any. */
export function withStrings(script: string, replacements: ReadonlyMap<Token, string>): string {
  if (replacements.size === 0) return script;
  const text = script.replace(/^\ufeff/, '').replaceAll('\r\n', '\n');
  const parts: string[] = [];
  let position = 0;
  for (const [{ start, end }, value] of [...replacements].sort(([one], [other]) => one.start - other.start)) {
    parts.push(text.slice(position, start), quotedString(value));
    position = end;
  }
  const changed = parts.join('') + text.slice(position);
  return script.includes('\r\n') ? changed.replaceAll('\n', '\r\n') : changed;
}

export function quotedString(text: string): string {
  return `"${text.replace(/["\\]/g, '\\$&')}"`;
}

function statementsOf(script: string): readonly Statement[] {
  const statements: Statement[] = [];
  let depth = 0;
  for (const tokens = new Tokens(script); tokens.next.kind !== 'end';) {
    const token = tokens.take();
    if (token.kind === 'word') statements.push({ name: token.text, isTopLevel: depth === 0, tokens: [] });
    else if (token.kind !== 'mark') statements.at(-1)?.tokens.push(token);
    else if ('{}'.includes(token.text)) depth += token.text === '{' ? 1 : -1;
  }
  return statements;
}

function usesOf(statement: Statement): readonly Use[] {
  const { name, tokens } = statement;
  const strings = stringsOf(statement);
  const use = hasTag(statement, 'create') ? 'create' : 'file';
  if (name === 'fileinto') return strings.slice(-1).map((token) => ({ token, use }));
  if (name === 'mailboxexists') return strings.map((token) => ({ token, use: 'test' }));
  // The folder argument is optional, and precedes attributes such as \Junk (RFC 8579 3).
  if (name === 'specialuse_exists')
    return strings.flatMap((token, index) => (index === 0 && !/^[\\$]/.test(token.text) ? { token, use: 'test' } : []));
  // RFC 8580
  const copy = tokens.findIndex(({ kind, text }) => kind === 'tag' && text === 'fcc');
  const token = copy === -1 ? undefined : tokens[copy + 1];
  return token?.kind === 'string' ? [{ token, use }] : [];
}

/** Without the variables that other scripts can change (RFC 6609 3.4). */
function assignmentsOf(statements: readonly Statement[]): ReadonlyMap<string, readonly Assignment[]> {
  const shared = statements.filter(({ name }) => name === 'global').flatMap(stringsOf);
  const sharedNames = new Set(shared.map(({ text }) => text.toLowerCase()));
  const all = statements.flatMap((each) => {
    const [name, value] = each.name === 'set' ? stringsOf(each) : [];
    const variable = name?.text.toLowerCase() ?? '';
    if (value === undefined || sharedNames.has(variable) || variable.includes('.')) return [];
    return { variable, value, isPlain: each.tokens.length === 2, isTopLevel: each.isTopLevel };
  });
  return Map.groupBy(all, ({ variable }) => variable);
}

/**
 * The value of a variable that is set once, unconditionally, before `use`. A value that is too long for a folder name
 * is ignored.
 */
function constantOf(assignments: readonly Assignment[] | undefined, use: Token): string | undefined {
  const only = assignments?.length === 1 ? assignments[0] : undefined;
  if (only === undefined || !only.isPlain || !only.isTopLevel || only.value.start > use.start) return undefined;
  const { text } = only.value;
  return text.length > MAX_MAILBOX_NAME_BYTES || use.text.length > MAX_MAILBOX_NAME_BYTES || text.includes('${')
    ? undefined
    : text;
}

function variablesIn(text: string): readonly string[] {
  return [...text.matchAll(VARIABLE)].map(([, name = '']) => name.toLowerCase());
}

function stringsOf({ tokens }: Statement): readonly Token[] {
  return tokens.filter(({ kind }) => kind === 'string');
}

function hasTag({ tokens }: Statement, name: string): boolean {
  return tokens.some(({ kind, text }) => kind === 'tag' && text === name);
}
