import assert from 'node:assert/strict';
import { test } from 'node:test';
import * as fc from 'fast-check';
import { applyPatch, invertPatch } from '../client/patches.ts';
import { email, mailbox, mailboxes, rights } from '../testing/fixtures.ts';
import { canRun, deletesPermanently, planDestroy, planMark, planMove } from './plan.ts';

const at = (folderId?: string) => ({ mailboxes, folderId, isOwn: true });

test('webmail actions: any move: reaches its target, and undo restores folders and keywords', async () => {
  const ids = mailboxes.map(({ id }) => id);
  const cases = fc.record({
    folders: fc.subarray(ids, { minLength: 1 }),
    keywords: fc.subarray(['$junk', '$notjunk', '$seen']),
    shown: fc.constantFrom(undefined, ...ids),
    target: fc.constantFrom(...mailboxes),
  });
  await fc.assert(
    fc.property(cases, ({ folders, keywords, shown, target }) => {
      const before = email('a', folders, keywords);
      const patch = planMove(target, [before], at(shown)).get('a') ?? {};
      assert.ok(applyPatch(before, patch).mailboxIds[target.id]);
      assert.deepEqual(applyPatch(applyPatch(before, patch), invertPatch(patch)), before);
    }),
  );
});

test('webmail actions: filing a search result: leaves replies in Sent', () => {
  const [received, reply] = [email('a', ['inbox']), email('b', ['sent'])];
  assert.deepEqual([...planMove(mailbox('work'), [received, reply], at()).keys()], ['a']);
  assert.deepEqual([...planMove(mailbox('work'), [reply], at()).keys()], ['b']);
});

test('webmail actions: deleting from the trash: spares a copy in another folder', () => {
  const emails = [email('a', ['trash']), email('b', ['trash', 'work'])];
  const { patches, destroyIds } = planDestroy(emails, at('trash'));
  assert.deepEqual([[...destroyIds], patches.get('b')], [['a'], { 'mailboxIds/trash': null }]);
  assert.deepEqual([deletesPermanently(emails, at('trash')), deletesPermanently(emails, at())], [true, false]);
});

test('webmail actions: marks: read applies to all emails, and a flag to the latest of an unflagged thread', () => {
  const emails = [email('a', ['inbox']), email('b', ['inbox'])];
  assert.deepEqual([...planMark('read', emails, at()).keys()], ['a', 'b']);
  assert.deepEqual([...planMark('flag', emails, at()).keys()], ['b']);
  assert.equal(planMark('flag', [email('c', ['inbox'], ['$flagged']), ...emails], at()).size, 0);
});

test('webmail actions: a shared folder: offers only what its rights allow', () => {
  const offered = (may: boolean) => {
    const place = { mailboxes: [mailbox('team', { myRights: rights(may) })], folderId: 'team', isOwn: false };
    const actions = ['archive', 'delete', 'junk', 'read', 'flag'] as const;
    return actions.filter((action) => canRun(action, [email('a', ['team'])], place));
  };
  assert.deepEqual([offered(false), offered(true)], [[], ['delete', 'read', 'flag']]);
});
