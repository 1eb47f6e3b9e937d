/** Translates a search with operators into a JMAP filter, and splits the server's snippets into text. */
import { folderTree, isTrashOrJunk } from '../client/folder-tree.ts';
import type { EmailState } from '../client/patches.ts';
import type { Mailbox } from '../client/types.ts';
import { InvalidTerm, parseSyntax, type SearchNode, type Term } from './search-syntax.ts';

/** What a list shows. */
export interface Scope {
  readonly filter: object | null;
  readonly folderId: string | undefined;
  readonly excludedIds: readonly string[];
  /** The label that all its messages have. */
  readonly keyword?: string;
  readonly isSearch: boolean;
  /** The words and phrases that a search looks for in the text. */
  readonly terms: readonly string[];
}

export function folderScope(folderId: string): Scope {
  return { filter: { inMailbox: folderId }, folderId, excludedIds: [], isSearch: false, terms: [] };
}

export function labelScope(keyword: string, mailboxes: readonly Mailbox[]): Scope {
  const excludedIds = mailboxes.filter(isTrashOrJunk).map(({ id }) => id);
  const filter = { hasKeyword: keyword, inMailboxOtherThan: excludedIds };
  return { filter, keyword, folderId: undefined, excludedIds, isSearch: false, terms: [] };
}

export function isInScope({ folderId, excludedIds, keyword }: Scope, { mailboxIds, keywords }: EmailState): boolean {
  if (keyword !== undefined && keywords[keyword] !== true) return false;
  return Object.keys(mailboxIds).some((id) => (folderId === undefined ? !excludedIds.includes(id) : id === folderId));
}

const TEXT_OPERATORS = ['text', 'from', 'to', 'cc', 'bcc', 'subject', 'body'];

const fixedConditions = new Map<string, object>([
  ['has:attachment', { hasAttachment: true }],
  ['is:unread', { notKeyword: '$seen' }],
  ['is:read', { hasKeyword: '$seen' }],
  ['is:flagged', { hasKeyword: '$flagged' }],
  ['is:answered', { hasKeyword: '$answered' }],
  ['is:draft', { hasKeyword: '$draft' }],
]);

/** What a search can name. */
interface Names {
  readonly mailboxes: readonly Mailbox[];
  readonly labels: readonly { readonly name: string; readonly keyword: string }[];
}

export function parseSearch(text: string, names: Names): Scope | { readonly invalidTerm: string } {
  try {
    const root = parseSyntax(text);
    const conditions = root.children.flatMap((node) => filtersOf(node, names));
    const wanted = wantedTerms(root).filter(({ value }) => value !== '');
    const excludedIds = wanted.some(({ operator }) => operator === 'in')
      ? []
      : names.mailboxes.filter(isTrashOrJunk).map(({ id }) => id);
    const folderId = conditions.findLast((each) => 'inMailbox' in each)?.inMailbox as string | undefined;
    if (excludedIds.length > 0) conditions.push({ inMailboxOtherThan: excludedIds });
    const terms = wanted.flatMap(({ operator, value }) =>
      ['text', 'subject', 'body'].includes(operator) ? value : [],
    );
    return { filter: allOf(conditions) ?? null, folderId, excludedIds, isSearch: true, terms };
  } catch (error) {
    if (error instanceof InvalidTerm) return { invalidTerm: error.message };
    throw error;
  }
}

/** The terms that are not negated. */
function wantedTerms(node: SearchNode): Term[] {
  if (!('children' in node)) return [node];
  return node.operator === 'NOT' ? [] : node.children.flatMap(wantedTerms);
}

/** All of them must match. Throws InvalidTerm. */
function filtersOf(node: SearchNode, names: Names): object[] {
  if ('children' in node) {
    const lists = node.children.map((child) => filtersOf(child, names));
    if (node.operator === 'AND') return lists.flat();
    const conditions = lists.flatMap((list) => allOf(list) ?? []);
    return conditions.length === 0 ? [] : [{ operator: node.operator, conditions }];
  }
  const { source, operator, value } = node;
  if (operator === 'text' ? value === '' : operator === 'in' && value.toLowerCase() === 'anywhere') return [];
  const condition = value === '' ? undefined : conditionOf(operator, value, names);
  if (condition === undefined) throw new InvalidTerm(source);
  return [condition];
}

function allOf(conditions: readonly object[]): object | undefined {
  return conditions.length > 1 ? { operator: 'AND', conditions } : conditions[0];
}

function conditionOf(operator: string, value: string, { mailboxes, labels }: Names): object | undefined {
  const lower = value.toLowerCase();
  if (operator === 'has' || operator === 'is') return fixedConditions.get(`${operator}:${lower}`);
  if (operator === 'label') {
    // Gmail writes the blanks of a name as hyphens.
    const label =
      labels.find(({ name }) => name.toLowerCase() === lower) ??
      labels.find(({ name, keyword }) => [name.toLowerCase().replaceAll(' ', '-'), keyword].includes(lower));
    return label && { hasKeyword: label.keyword };
  }
  if (operator === 'before' || operator === 'after') {
    const date = startOfDay(value);
    return date && { [operator]: date.toISOString().replace('.000', '') };
  }
  if (operator === 'larger' || operator === 'smaller') {
    const sizeBytes = parseSize(lower);
    return sizeBytes === undefined
      ? undefined
      : operator === 'larger'
        ? { minSize: sizeBytes + 1 }
        : { maxSize: sizeBytes };
  }
  const phrase = /\s/.test(value) ? `"${value}"` : value;
  if (operator === 'filename') return { attachmentName: phrase };
  if (operator !== 'in') return TEXT_OPERATORS.includes(operator) ? { [operator]: phrase } : undefined;
  const mailbox =
    folderTree(mailboxes).find(({ path }) => path.toLowerCase() === lower)?.mailbox ??
    mailboxes.find(({ role, name }) => role === lower || name.toLowerCase() === lower);
  return mailbox && { inMailbox: mailbox.id };
}

/** Reads 500, 200k, 1.5MB and 1,5 MB, in the units in which sizes are shown: 1 KB is 1,024 bytes. */
function parseSize(text: string): number | undefined {
  const [, amount, unit = ''] = /^(\d{1,10}(?:[.,]\d\d?)?)\s*([kmg]?)b?$/.exec(text) ?? [];
  if (amount === undefined) return undefined;
  const sizeBytes = Math.round(Number(amount.replace(',', '.')) * 1_024 ** ['', 'k', 'm', 'g'].indexOf(unit));
  return Number.isSafeInteger(sizeBytes + 1) ? sizeBytes : undefined;
}

/** Reads 2026-12-24 and 24.12.2026, in the browser's time zone. */
function startOfDay(text: string): Date | undefined {
  const match = /^([12]\d{3})[-/](\d\d?)[-/](\d\d?)$/.exec(text.replace(/^(\d+)\.(\d+)\.(\d+)$/, '$3-$2-$1'));
  if (match === null) return undefined;
  const [year, month, day] = match.slice(1).map(Number) as [number, number, number];
  const date = new Date(year, month - 1, day);
  return date.getMonth() === month - 1 ? date : undefined;
}

const entities: Readonly<Record<string, string>> = { amp: '&', lt: '<', gt: '>', quot: '"', '#39': "'" };

/** The parts at odd indexes are the matches. A snippet is never parsed as HTML (RFC 8621, section 5). */
export function snippetParts(snippet: string): string[] {
  const decode = (part: string) => part.replace(/&(amp|lt|gt|quot|#39);/g, (_match, name: string) => entities[name]!);
  return snippet.split(/<\/?mark>/).map(decode);
}
