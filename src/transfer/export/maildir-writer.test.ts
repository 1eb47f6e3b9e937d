import assert from 'node:assert/strict';
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { test } from 'node:test';
import { MailSearch } from '../import/found-mail.ts';
import { MaildirWriter } from './maildir-writer.ts';

test('maildir writer: names that are too long for a file: cut, and each folder is found again', (t) => {
  const target = mkdtempSync(join(tmpdir(), 'holdfast-maildir-'));
  t.after(() => rmSync(target, { recursive: true }));
  const deep = 'Переписка с клиентами/'.repeat(5);
  const longest = 'x'.repeat(254);
  const names = ['INBOX', longest, `${longest}x`, `${deep}2019`, `${deep}2020`, '📬'.repeat(200)];
  const writer = new MaildirWriter(target);
  const bytes = Buffer.from('Subject: x\r\n\r\nx\r\n');
  for (const name of names) writer.folder(name).add({ uid: 1, flags: 0, keywords: [], internalDateMs: 0, bytes });
  const search = new MailSearch(() => undefined);
  search.search(target);
  const found = search.messages.map(({ folderName }) => folderName);
  assert.equal(new Set(found).size, names.length);
  assert.ok(found.includes(longest));
  assert.equal(found.filter((name) => name.startsWith('Переписка с клиентами/')).length, 2);
});
