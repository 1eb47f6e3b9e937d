import assert from 'node:assert/strict';
import { mkdtempSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { after, test } from 'node:test';
import { FLAG_ANSWERED, FLAG_SEEN } from '../../mail/flags.ts';
import { MailSearch, readFound } from '../import/found-mail.ts';
import { MboxWriter } from './mbox-writer.ts';

const root = mkdtempSync(join(tmpdir(), 'holdfast-mbox-'));
after(() => rmSync(root, { recursive: true }));

test('mbox writer: what it has written is found again: folders, text, flags and keywords', () => {
  const writer = new MboxWriter(root);
  const internalDateMs = Date.UTC(2026, 0, 5, 10);
  const text = 'Subject: x\r\n\r\nFrom me\r\n>From you\r\n\r\nFrom: nobody\r\nno end';
  const message = { uid: 1, flags: FLAG_SEEN | FLAG_ANSWERED, keywords: ['work'], internalDateMs };
  const names = ['INBOX', 'Bücher', 'Bücher/2019', `${'ü'.repeat(300)}/.hidden`];
  for (const name of names) {
    const folder = writer.folder(name);
    for (const flags of [message.flags, 0]) folder.add({ ...message, flags, bytes: Buffer.from(text) });
    folder.close();
  }
  assert.deepEqual(writer.written, { folders: 4, messages: 8, keywordsLost: 0 });
  assert.match(
    readFileSync(join(root, 'Bücher.sbd', '2019'), 'latin1'),
    /^From holdfast-export Mon Jan {2}5 10:00:00 2026\nStatus: RO\nX-Status: A\nX-Keywords: work\nSubject: x\n\n>From me\n>>From you\n/,
  );
  const search = new MailSearch(() => undefined);
  search.search(root);
  assert.deepEqual(search.leftOut, []);
  assert.equal(search.messages.length, 8);
  const found = search.messages.filter(({ folderName }) => folderName === 'Bücher/2019');
  assert.deepEqual(
    found.map(({ flags, keywords }) => [flags, keywords]),
    [
      [message.flags, ['work']],
      [0, ['work']],
    ],
  );
  for (const message of found) {
    assert.equal(readFound(message).toString(), `${text}\r\n`);
    assert.equal(message.internalDateMs, internalDateMs, 'so that it is known again where it came from');
  }
});

function foundAgain(names: readonly string[], texts: readonly string[]): MailSearch['messages'] {
  const target = mkdtempSync(join(root, 'again-'));
  const writer = new MboxWriter(target);
  for (const name of names) {
    const folder = writer.folder(name);
    for (const text of texts)
      folder.add({ uid: 1, flags: 0, keywords: [], internalDateMs: 0, bytes: Buffer.from(text) });
    folder.close();
  }
  const search = new MailSearch(() => undefined);
  search.search(target);
  return search.messages;
}

test('mbox writer: a message came with fields of state: they stay in it, and say nothing of its flags', () => {
  const headers = [
    'Subject: x\r\nX-Status: D',
    'Subject: x\r\nX-Mozilla-Status: 0009',
    'X-Mozilla-Status: 0001\r\nTo: a@b',
  ];
  const texts = headers.map((header) => `${header}\r\n\r\nx\r\n`);
  assert.deepEqual(
    foundAgain(['INBOX'], texts).map((message) => [message.flags, readFound(message).toString()]),
    texts.map((text) => [0, text]),
  );
});

test('mbox writer: folders are called as files of other kinds are: each is found again', () => {
  const stories = [
    ['cron.log', 'cron.log/old'],
    ['Outlook.pst'],
    ['INBOX', 'new', 'tmp'],
    ['cur'],
    ['Work.sbd', 'Work/mbox'],
  ];
  for (const names of stories) {
    const found = foundAgain(names, ['Subject: x\r\n\r\nx\r\n']);
    assert.deepEqual(found.map(({ folderName }) => folderName).sort(), names);
  }
});

test('mbox writer: a name begins with a dot, and another one with what stands for it: they stay apart', () => {
  const found = foundAgain(['.x', '_x', '.x/old', '_x/old'], ['Subject: x\r\n\r\nx\r\n']);
  assert.equal(new Set(found.map(({ folderName }) => folderName)).size, 4);
});
