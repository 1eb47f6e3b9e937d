import assert from 'node:assert/strict';
import { test } from 'node:test';
import { folderNameOf } from '../import/folder-names.ts';
import { folderOf, missingMessages } from './merge-plan.ts';

test('merge plan: a folder or a target folder below Other Users: gets a name that hides no shared folder, once', () => {
  const message = { folderName: 'Other Users/bo@example.test/INBOX', sizeBytes: 1, crc32: 2, internalDateMs: 3 };
  assert.equal(folderOf(message, null), 'Other Users (own)/bo@example.test/INBOX');
  assert.equal(folderNameOf(message.folderName.split('/')), folderOf(message, null), 'imported rules use this name');
  assert.equal(folderOf(message, 'Old'), `Old/${message.folderName}`);
  const folderName = folderOf(message, 'Other Users');
  assert.equal(folderName, `Other Users (own)/${message.folderName}`);
  assert.deepEqual(missingMessages([message], [{ ...message, folderName }], 'Other Users'), []);
});
