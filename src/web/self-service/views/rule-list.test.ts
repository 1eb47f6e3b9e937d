/** Finding a rule again after another tab has changed the list. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { findAgain, type Rule } from './rule-list.ts';

function rule(name: string, text = name): Rule {
  const conditions = [{ field: 'subject', test: 'contains', text }] as const;
  return { name, conditions, isOn: true, needsAll: true, folder: 'Work', marksRead: false, flags: false };
}

const [A, B, C, OWN] = [rule('a'), rule('b'), rule('c'), rule('own')];

test('rule list: the edited rule was moved, changed, renamed or deleted: no other rule is taken for it', () => {
  const find = (...now: Rule[]) => findAgain([A, B], 1, OWN, now);
  const namesake = rule('b', 'other');
  assert.equal(find(C, { ...B, folderId: 'F1' }, A), 1);
  assert.equal(find(namesake, A, B), 2);
  assert.equal(find(namesake, A), 0);
  assert.equal(find(C, A, rule('renamed', 'b')), 2);
  assert.equal(find(A, C), 2);
  assert.equal(findAgain([namesake, B], 1, OWN, [namesake]), 1);
  assert.equal(findAgain([B, B], 1, OWN, [B, B]), 1);
});

test('rule list: a new rule: goes to the end, unless an earlier attempt has saved it', () => {
  assert.equal(findAgain([A], 1, OWN, [A, B]), 2);
  assert.equal(findAgain([A], 1, OWN, [A, { ...OWN, folderId: 'F1' }, B]), 1);
  assert.equal(findAgain([OWN], 1, OWN, [OWN, B]), 2);
});
