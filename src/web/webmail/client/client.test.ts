import assert from 'node:assert/strict';
import { test } from 'node:test';
import fc from 'fast-check';
import { pickLocale } from '../../parts/texts/catalogue.ts';
import { limits } from '../limits.ts';
import { mailbox, mailboxes } from '../testing/fixtures.ts';
import { canBecomeParent, folderTree } from './folder-tree.ts';
import { stateEventParser } from './state-events.ts';

test('webmail push: a stream that is split anywhere: gives its state events, up to a length', () => {
  const stream =
    ': hi\n\nevent: ping\ndata: 0\n\nid: 1\r\nevent: state\r\ndata: 1\r\n\r\nevent:state\ndata:2\ndata:3\n\n';
  fc.assert(
    fc.property(fc.nat(stream.length), (at) => {
      assert.deepEqual([stream.slice(0, at), stream.slice(at)].flatMap(stateEventParser()), ['1', '2\n3']);
    }),
  );
  assert.throws(() => stateEventParser()('x'.repeat(limits.eventCharacters + 1)), RangeError);
});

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
