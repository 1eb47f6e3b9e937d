import assert from 'node:assert/strict';
import { test } from 'node:test';
import { pickLocale } from '../../parts/texts/catalogue.ts';
import { mailbox, mailboxes } from '../testing/fixtures.ts';
import { canBecomeParent, folderTree } from './folder-tree.ts';

test('webmail folders: the tree: has roles first, keeps orphans, and allows no move into itself', () => {
  const tree = folderTree([...mailboxes, mailbox('orphan', { parentId: 'hidden' })]);
  assert.equal(tree.map(({ path }) => path).join(), 'Inbox,Sent,Junk,Trash,orphan,work,work/plans');
  assert.deepEqual(
    tree.slice(-3).map((node) => canBecomeParent(node, mailbox('work'))),
    [true, false, false],
  );
});

test('webmail texts: the locale: follows the choice, then the browser, and keeps the region', () => {
  assert.equal(pickLocale(['fr', 'de-CH', 'en'], null), 'de-CH');
  assert.equal(pickLocale(['de', 'en-US@posix'], 'en'), 'en-US');
  assert.equal(pickLocale(['fr'], 'de'), 'de');
  assert.equal(pickLocale(['fr'], null), 'en');
});
