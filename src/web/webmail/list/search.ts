/** Translates a search with operators into a JMAP filter, and splits the server's snippets into text. */
import { folderTree, isTrashOrJunk } from '../client/folder-tree.ts';
import type { EmailState } from '../client/patches.ts';
import type { Mailbox } from '../client/types.ts';

/** What a list shows. */
export interface Scope {
  readonly filter: object | null;
  readonly folderId: string | undefined;
  readonly excludedIds: readonly string[];
  readonly isSearch: boolean;
  /** The words and phrases that a search looks for in the text. */
  readonly terms: readonly string[];
}

export function folderScope(folderId: string): Scope {
  return { filter: { inMailbox: folderId }, folderId, excludedIds: [], isSearch: false, terms: [] };
}

export function isInScope({ folderId, excludedIds }: Scope, { mailboxIds }: EmailState): boolean {
  return Object.keys(mailboxIds).some((id) => (folderId === undefined ? !excludedIds.includes(id) : id === folderId));
}

const TERM = /(-?)(?:(from|to|cc|bcc|subject|body|has|is|before|after|in):\s*)?("[^"]*"?|\S+)/gi;

const fixedConditions = new Map<string, object>([
  ['has:attachment', { hasAttachment: true }],
  ['is:unread', { notKeyword: '$seen' }],
  ['is:read', { hasKeyword: '$seen' }],
  ['is:flagged', { hasKeyword: '$flagged' }],
  ['is:answered', { hasKeyword: '$answered' }],
  ['is:draft', { hasKeyword: '$draft' }],
]);

export function parseSearch(text: string, mailboxes: readonly Mailbox[]): Scope | { readonly invalidTerm: string } {
  const conditions: object[] = [];
  const terms: string[] = [];
  let folderId: string | undefined;
  let excludedIds = mailboxes.filter(isTrashOrJunk).map(({ id }) => id);
  for (const [term, negation, name = 'text', raw = ''] of text.replace(/[„“”]/g, '"').matchAll(TERM)) {
    const [operator, value] = [name.toLowerCase(), raw.replaceAll('"', '').trim()];
    if (operator === 'in' && !negation) excludedIds = [];
    if (value === '' || (operator === 'in' && value.toLowerCase() === 'anywhere')) continue;
    const condition = conditionOf(operator, value, mailboxes);
    if (condition === undefined) return { invalidTerm: term };
    if ('inMailbox' in condition && !negation) folderId = condition.inMailbox as string;
    if (['text', 'subject', 'body'].includes(operator) && !negation) terms.push(value);
    conditions.push(negation ? { operator: 'NOT', conditions: [condition] } : condition);
  }
  if (excludedIds.length > 0) conditions.push({ inMailboxOtherThan: excludedIds });
  const filter = conditions.length > 1 ? { operator: 'AND', conditions } : (conditions[0] ?? null);
  return { filter, folderId, excludedIds, isSearch: true, terms };
}

function conditionOf(operator: string, value: string, mailboxes: readonly Mailbox[]): object | undefined {
  const lower = value.toLowerCase();
  if (operator === 'has' || operator === 'is') return fixedConditions.get(`${operator}:${lower}`);
  if (operator === 'before' || operator === 'after') {
    const date = startOfDay(value);
    return date && { [operator]: date.toISOString().replace('.000', '') };
  }
  if (operator !== 'in') return { [operator]: /\s/.test(value) ? `"${value}"` : value };
  const mailbox =
    folderTree(mailboxes).find(({ path }) => path.toLowerCase() === lower)?.mailbox ??
    mailboxes.find(({ role, name }) => role === lower || name.toLowerCase() === lower);
  return mailbox && { inMailbox: mailbox.id };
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
