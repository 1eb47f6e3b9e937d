import assert from 'node:assert/strict';
import { test } from 'node:test';
import * as fc from 'fast-check';
import { mailboxes } from '../testing/fixtures.ts';
import { parseSearch, type Scope, snippetParts } from './search.ts';

const labels = [
  { name: 'To do', keyword: 'to_do' },
  { name: 'Büro', keyword: 'old_name' },
];
const parse = (text: string) => parseSearch(text, { mailboxes, labels }) as Scope;

test('webmail search: words, phrases, operators and negation: all must match, outside Junk and Trash', () => {
  const { filter, terms } = parse('From: mara „floor plan“ -lunch is:unread has:attachment http://x.test');
  const conditions = [
    { from: 'mara' },
    { text: '"floor plan"' },
    { operator: 'NOT', conditions: [{ text: 'lunch' }] },
    { notKeyword: '$seen' },
    { hasAttachment: true },
    { text: 'http://x.test' },
    { inMailboxOtherThan: ['junk', 'trash'] },
  ];
  assert.deepEqual(filter, { operator: 'AND', conditions });
  assert.deepEqual(terms, ['floor plan', 'http://x.test']);
});

test('webmail search: in: takes a role, a name, a path or anywhere', () => {
  const folderIds = ['in:Trash', 'in:plans', 'in:"work/plans"', '-in:work'].map((text) => parse(text).folderId);
  assert.deepEqual(folderIds, ['trash', 'plans', 'plans', undefined]);
  assert.deepEqual(parse('in:trash').filter, { inMailbox: 'trash' });
  assert.equal(parse('in:anywhere').filter, null);
});

test('webmail search: OR, NOT and brackets: group terms, and OR binds more closely than AND', () => {
  const filterOf = (text: string) => parse(`in:anywhere ${text}`).filter;
  const group = (operator: string, ...conditions: object[]) => ({ operator, conditions });
  const either = group('OR', { from: 'mara' }, { from: 'tom' });
  for (const text of ['van from:mara OR from:tom', 'van AND from:(mara ODER tom)', '(van (from:mara | from:tom'])
    assert.deepEqual(filterOf(text), group('AND', { text: 'van' }, either), text);
  const neither = group('NOT', group('AND', { text: 'a' }, { text: 'b' }));
  assert.deepEqual(filterOf('NOT (a b) OR c'), group('OR', neither, { text: 'c' }));
  assert.deepEqual(parse('in:work OR in:trash').folderId, undefined);
  assert.deepEqual(parse('Re: this or "OR" 10:30 :) "id:7"').terms, ['Re:', 'this', 'or', 'OR', '10:30', ':)', 'id:7']);
  assert.deepEqual(parse('OR a'), { invalidTerm: 'OR' });
});

test('webmail search: file names and sizes: become their conditions', () => {
  const conditions = [{ attachmentName: '"floor plan"' }, { minSize: 1_572_865 }, { maxSize: 2_048 }, { maxSize: 70 }];
  const { filter } = parse('in:anywhere filename:"floor plan" larger:1,5 MB smaller:2k smaller:70');
  assert.deepEqual(filter, { operator: 'AND', conditions });
});

test('webmail search: a date: means local midnight, without fractions of a second', () => {
  const after = `${new Date(2026, 1, 3).toISOString().slice(0, 19)}Z`;
  for (const date of ['2026-02-03', '3.2.2026']) assert.deepEqual(parse(`in:anywhere after:${date}`).filter, { after });
});

test('webmail search: an invalid value: is reported, not ignored', () => {
  for (const invalidTerm of [
    'before:2026-02-30',
    'after:soon',
    'is:constructor',
    'in:nowhere',
    'larger:big',
    'form:mara',
    'OR',
    'from:',
  ])
    assert.deepEqual(parse(`word ${invalidTerm}`), { invalidTerm });
});

test('webmail search: any input: gives a filter, or names a part of the input', async () => {
  const unit = fc.constantFrom(
    '"',
    '-',
    ' ',
    'in:',
    'from:',
    ' OR ',
    'NOT ',
    '(',
    ')',
    'larger:',
    'after:',
    'work',
    '1.',
    '2026',
    '\\',
  );
  const holds = (text: string): boolean => {
    const result = parseSearch(text, { mailboxes, labels });
    return 'invalidTerm' in result ? text.includes(result.invalidTerm) : !result.terms.includes('');
  };
  await fc.assert(fc.property(fc.string({ unit }), holds));
});

test('webmail search: a snippet: is decoded once, and only its marks are markup', () => {
  assert.deepEqual(snippetParts('&lt;mark&gt; <b><mark>R&amp;D</mark> &amp;lt;'), ['<mark> <b>', 'R&D', ' &lt;']);
});

test('webmail search: label: takes a name in any case, also with hyphens or negated, and names an unknown one', () => {
  for (const text of ['label:"to DO"', 'Label: to-do', 'label:to_do'])
    assert.deepEqual(parse(`${text} in:anywhere`).filter, { hasKeyword: 'to_do' });
  assert.deepEqual(parse('-label:büro in:anywhere').filter, {
    operator: 'NOT',
    conditions: [{ hasKeyword: 'old_name' }],
  });
  assert.deepEqual(parse('label:other'), { invalidTerm: 'label:other' });
});
