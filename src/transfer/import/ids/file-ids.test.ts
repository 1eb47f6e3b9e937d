import assert from 'node:assert/strict';
import { test } from 'node:test';
import * as fc from 'fast-check';
import { MAX_UID } from '../../../mail/limits.ts';
import { DEFAULT_UIDL_FORMAT, parseUidlFormat } from '../../../mail/uidl-format.ts';
import { folderWith, found, mail, mbox } from '../testing/old-files.ts';
import { filesAsSource } from './file-ids.ts';
import { parseUidList } from './uid-lists.ts';

/** A line for each folder with its UIDVALIDITY and UIDNEXT, for each message with its ids, and for each remark. */
function idsIn(files: Parameters<typeof folderWith>[0], format = DEFAULT_UIDL_FORMAT, reusesXUidl = false): string[] {
  const { ids, tally } = filesAsSource(found(folderWith(files)), { format: parseUidlFormat(format), reusesXUidl });
  return [
    ...[...(ids?.folders ?? [])].map(([name, { uidValidity, uidNext }]) => `${name} ${uidValidity} ${uidNext}`),
    ...[...(ids?.messages.values() ?? [])].map(({ uid = '-', uidl = '-' }) => `${uid} ${uidl}`),
    ...tally.leftOut.map(({ why }) => why),
  ];
}

const FILES = { 'cur/1000000001.a,S=9:2,S': mail('a', 'X-UIDL: from-field'), 'new/1000000002.b': mail('b') };

test('file ids: the versions of dovecot-uidlist, however they were saved: give the same ids', () => {
  const third = '3 V10 N2 G00\n1 :1000000000.gone\n4 W9 :1000000001.a,S=9\n6 :1000000002.b:2,\n';
  const lists = [
    '1 10 7\n4 1000000001.a,S=9:2,\n6 1000000002.b\n',
    third,
    `${third}7 W`,
    `\ufeff${third.replaceAll('\n', '\r\n')}`,
    Buffer.from(`\ufeff${third}`, 'utf16le'),
  ];
  for (const list of lists)
    assert.deepEqual(idsIn({ ...FILES, 'dovecot-uidlist': list }), [
      'INBOX 10 7',
      '4 000000040000000a',
      '6 000000060000000a',
    ]);
});

test('file ids: a damaged list: is named, and gives no ids', async () => {
  for (const list of ['3 N2\n', '3 V4294967296\n', '3 V1\n5 :a\n5 :b\n', '3 V1\n\0\0\n5 :b\n'])
    assert.match(
      String(idsIn({ ...FILES, 'dovecot-uidlist': list })),
      /^its UIDs cannot be read, .*: dovecot-uidlist: /,
    );
  const lines = fc.array(fc.string({ unit: fc.constantFrom(...'0129 :Pa'.split(''), '4294967295') }));
  const property = fc.property(lines, (all) => {
    try {
      const { files, uidNext } = parseUidList(['3 V1', ...all].join('\n'));
      assert.ok(files.values().every(({ uid }) => uid >= 1 && uid <= MAX_UID && uid < uidNext));
    } catch (error) {
      assert.match(String(error), /line \d+ is damaged/);
    }
  });
  await fc.assert(property, { seed: 1 });
});

test('file ids: POP3 ids: a saved one comes first, then X-UIDL if wanted, then the format', () => {
  const files = { ...FILES, 'dovecot-uidlist': '3 V10 N5\n4 Gguid :1000000001.a,S=9\n' };
  assert.deepEqual(idsIn(files, '%f').slice(1), ['4 1000000001.a,S=9', '- 1000000002.b']);
  assert.deepEqual(idsIn(files, '%g').slice(1), ['4 guid', '- 1000000002.b']);
  assert.deepEqual(idsIn(files, '%u', true).slice(1), ['4 from-field', '- -']);
  assert.equal(idsIn({ ...FILES, 'dovecot-uidlist': '3 V10\n4 Psaved :1000000001.a,S=9\n' }, '%u', true)[1], '4 saved');
});

test("file ids: Courier's lists: give UIDs and POP3 ids, also one without the other", () => {
  const courierpop3dsizelist = '/2 9 33\n1000000001.a,S=9:2,S 9 8:33\n1000000002.b 9 0:0\n';
  assert.deepEqual(idsIn({ ...FILES, courierpop3dsizelist }), ['- UID8-33', '- 1000000002.b']);
  const courierimapuiddb = '1 10 5\n4 1000000001.a,S=9\n';
  assert.deepEqual(idsIn({ ...FILES, courierimapuiddb }), ['INBOX 10 5', '4 -', '- -']);
});

test('file ids: an mbox file of Dovecot: X-UID counts within the range and in order', () => {
  const marked = [mail('a', 'X-IMAPbase: 10 0000000008', 'X-UID: 3   '), mail('b', 'X-UID: 7')];
  const inbox = mbox(...marked, mail('forged', 'X-UID: 5'), mail('forged', 'X-UID: 99'));
  assert.deepEqual(idsIn({ inbox }), ['INBOX 10 9', '3 000000030000000a', '7 000000070000000a', '- -', '- -']);
  const Empty = mbox(mail("DON'T DELETE THIS MESSAGE -- FOLDER INTERNAL DATA", 'X-IMAP: 11 0000000004'));
  assert.deepEqual(idsIn({ Empty, Plain: mbox(mail('a', 'X-UID: 3')) }), ['Empty 11 5']);
});

test('file ids: two folders become one: the one whose name stays keeps its UIDs, unless they share a UIDVALIDITY', () => {
  const folder = (name: string, validity: number) => ({
    [`${name}/cur/1000000001.a:2,`]: mail(name),
    [`${name}/dovecot-uidlist`]: `3 V${validity}\n4 :1000000001.a\n`,
  });
  assert.deepEqual(idsIn({ ...folder('.Gesendet', 1), ...folder('.Sent', 2) }), ['Sent 2 5', '4 -', '- -']);
  assert.deepEqual(idsIn({ ...folder('.Gesendet', 2), ...folder('.Sent', 2) }), ['- -', '- -']);
});
