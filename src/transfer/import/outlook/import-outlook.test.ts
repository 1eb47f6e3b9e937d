import assert from 'node:assert/strict';
import { test } from 'node:test';
import { temporaryProblem } from '../../../base/problem.ts';
import { messageMethods } from '../../../copy-api/mailboxes/message-methods.ts';
import { labelsOf, labelsSubject } from '../../../dav/front/labels.ts';
import { readPersonal } from '../../../dav/front/personal-properties.ts';
import { propertyTypes } from '../../../mail/outlook/properties.ts';
import type { Values } from '../../../mail/outlook/testing/items.ts';
import { entryId, type PstOptions, pstBytes, pstOf } from '../../pst/testing/pst-writer.ts';
import { CATEGORIES, FORMATS, noise, note } from '../../pst/testing/sample-items.ts';
import { folder, item, start, times, withOne } from '../testing/outlook-world.ts';

const BO = '/o=Firm/cn=Recipients/cn=bo';

test('Outlook import: special folders in an unknown language: they are found by their references', async (t) => {
  const { bring, folders } = await start(t);
  const [drafts, junk, sync, sent, trash] = [0x8042, 0x8062, 0x8082, 0x80a2, 0x80c2];
  const references = { 14039: entryId(drafts), 14040: [0, sync, 0, 0, junk].map(entryId) };
  const tree = [
    withOne('Bosca Isteach', { values: references, folders: [withOne('a/b'), { name: 'Empty' }] }),
    ...Object.entries({ Dréachtaí: drafts, Dramhphost: junk, Sioncronú: sync, Seolta: sent, Scriosta: trash }).map(
      ([name, id]) => withOne(name, { id }),
    ),
    withOne('Hidden', { values: { 4340: true } }),
    { name: 'Recoverable Items', folders: [withOne('Purges')] },
    { name: 'Féilire', values: { 13843: 'IPF.Appointment' } },
  ];
  const options = { store: { 13796: entryId(sent), 13795: entryId(trash) }, outside: [withOne('Freebusy Data')] };
  assert.deepEqual(await bring(pstBytes(tree, options)), {
    counts: [6, 0, 4],
    report: [
      "a.pst: Sioncronú: 1 of its items were skipped: they are Outlook's own data",
      "a.pst: Hidden: 1 of its items were skipped: they are Outlook's own data",
      'a.pst: Recoverable Items/Purges: 1 of its items were skipped: they were deleted for good there',
      "a.pst: Freebusy Data: 1 of its items were skipped: they are outside the mailbox's folders",
    ],
  });
  assert.deepEqual(folders(), ['Drafts 1', 'INBOX 1', 'INBOX/Empty 0', 'INBOX/a_b 1', 'Junk 1', 'Sent 1', 'Trash 1']);
});

test('Outlook import: an ANSI export inside further folders: names are decoded, and the wrappers dropped', async (t) => {
  const { bring, folders } = await start(t);
  const eightBit = (hex: string) => ({ type: propertyTypes.string8, values: [Buffer.from(hex, 'hex')] });
  const russian = { name: '', values: { 12289: eightBit('cef2f7e5f2') }, items: [note('a', { 16350: 20_866 })] };
  const mailbox = [withOne('Posteingang'), withOne('Gesendete Elemente'), russian];
  await bring(pstBytes([{ name: 'anna (Primary)', folders: [{ name: 'Top', folders: mailbox }] }], FORMATS.ansi));
  assert.deepEqual(folders(), ['INBOX 1', 'Sent 1', 'Отчет 1']);
});

test('Outlook import: flags, dates and categories: they are kept, and each category has a label', async (t) => {
  const { world, anna, bring, emails } = await start(t);
  const items = [
    note('late', { 3590: new Date('2026-05-01T08:00:00.900Z'), 3591: 8, 4225: 104, [CATEGORIES]: 'Key account' }),
    note('early', { 4225: 103, 4240: 2, [CATEGORIES]: ['Red Category', 'key ACCOUNT', '重要', 'Junk'] }),
  ];
  await bring([{ name: 'Inbox', items }]);
  const [stored] = await readPersonal(world.client, anna.user, [labelsSubject(anna.user.guid)]);
  const names = new Map(labelsOf(stored).map(({ keyword, name }) => [keyword, name]));
  const shown = (await emails()).map(({ subject, receivedAt, keywords }) =>
    [
      subject,
      receivedAt,
      ...Object.keys(keywords)
        .map((each) => names.get(each) ?? each)
        .sort(),
    ].join(', '),
  );
  assert.deepEqual(shown.sort(), [
    'early, 2026-03-01T10:00:00Z, $answered, $flagged, $seen, Junk, Red Category, key ACCOUNT, 重要',
    'late, 2026-05-01T08:00:00Z, $draft, $forwarded, key ACCOUNT',
  ]);
  const dates = anna.store.messages(anna.inbox.id, 1, 9, 9).map(({ internalDateMs }) => internalDateMs);
  assert.deepEqual(
    dates,
    dates.toSorted((one, other) => one - other),
  );
});

test('Outlook import: a later export in another variant, with moved mail: only new mail is added', async (t) => {
  const { anna, bring, folders } = await start(t);
  const [one, two, twin] = [note('one'), note('two'), note('twin')];
  assert.deepEqual((await bring([{ name: 'Inbox', items: [one, two, twin, twin] }])).counts, [4, 0, 0]);
  const later = [
    { name: 'Done', items: [note('one', { 4240: 2 }), two] },
    { name: 'Inbox', items: [two, twin, note('new'), twin] },
  ];
  assert.deepEqual((await bring(pstBytes(later, FORMATS.largePages))).counts, [2, 4, 0]);
  assert.deepEqual(folders(), ['Done 1', 'INBOX 5']);
  const below = { target: { ...anna.user, targetFolder: 'Old' } };
  assert.deepEqual(
    [(await bring(later, below)).counts, (await bring(later, below)).counts],
    [
      [6, 0, 0],
      [0, 6, 0],
    ],
  );
});

test('Outlook import: X.500 senders: the list and other items explain them, and no list causes duplicates', async (t) => {
  const { bring, emails } = await start(t);
  const from = (subject: string, name: string, values: Values = {}) => note(subject, { 101: name, ...values });
  const items = [
    from('learnt', '/O=FIRM/CN=CY'),
    from('stated', '/o=Firm/cn=cy', { 23810: 'cy@a.test' }),
    from('unknown', BO),
  ];
  const first = await bring([{ name: 'Inbox', items }]);
  assert.match(
    first.report.join('\n'),
    /^a\.pst: no mail address is known for 1 of .*\na\.pst: no mail address for \/o=firm\/cn=recipients\/cn=bo$/,
  );
  const later = [{ name: 'Inbox', items: [...items, from('listed', BO)] }];
  assert.deepEqual(await bring(later, { x500Addresses: [[BO.toUpperCase(), 'bo@a.test']] }), {
    counts: [1, 3, 0],
    report: [],
  });
  for (const x500Addresses of [[], [[BO, 'renamed@a.test']], []] as const)
    assert.deepEqual((await bring(later, { x500Addresses })).counts, [0, 4, 0]);
  const senders = (await emails()).map(({ subject, from: [{ email }] }) => `${subject} ${email}`);
  assert.deepEqual(senders.sort(), [
    'learnt cy@a.test',
    'listed bo@a.test',
    'stated cy@a.test',
    'unknown bo@unknown.invalid',
  ]);
});

test('Outlook import: a lost response or a lossy failover at any batch: each message is stored once', async (t) => {
  const tree = ['Inbox', 'B', 'C'].map((name) => ({ name, items: [note('same'), note(name), note('same')] }));
  for (const [failing, lostRecords] of [
    [1, 0],
    [2, 1],
    [3, 0],
    [3, 3],
  ] as const) {
    const { world, ask, bring, folders } = await start(t);
    let batches = 0;
    const failingOnce = async (method: string, body: Uint8Array, timeoutMs: number) => {
      const response = await ask(method, body, timeoutMs);
      if (method !== messageMethods.importMessages.name || ++batches !== failing) return response;
      world.failOver(lostRecords);
      throw temporaryProblem('ChannelClosed', 'The connection was lost.');
    };
    const { counts } = await bring(tree, {
      port: { ask: failingOnce, rest: () => new Promise((resolve) => setImmediate(resolve)) },
    });
    assert.deepEqual(
      [counts, folders()],
      [
        [9, 0, 0],
        ['B 3', 'C 3', 'INBOX 3'],
      ],
      `batch ${failing}`,
    );
  }
});

test('Outlook import: damaged items, attachments and folders: the rest is stored, and each is named', async (t) => {
  const { bring, folders } = await start(t);
  const plain: PstOptions = { encoding: 0 };
  const file = {
    values: { 14087: 'a.bin' },
    content: Buffer.concat([noise(9_000), Buffer.from('IN-A-FILE', 'utf16le')]),
  };
  const tree = [
    {
      name: 'Inbox',
      items: [note('Offer', { 4096: 'IN-AN-ITEM' }), note('Plan', {}, { attachments: [file] }), note('whole')],
    },
    withOne('IN-A-NAME', { id: 0x8042, items: [note('saved')] }),
  ];
  const bytes = pstBytes(tree, plain);
  for (const mark of ['IN-AN-ITEM', 'IN-A-FILE', 'IN-A-NAME']) bytes[bytes.indexOf(mark, 0, 'utf16le')] = 0;
  const { counts, report, unread } = await bring(bytes);
  assert.equal(unread, 'a.pst');
  assert.deepEqual(
    [counts, folders()],
    [
      [3, 0, 1],
      ['INBOX 2', 'Recovered folder 1026 1'],
    ],
  );
  assert.deepEqual(
    report.map((line) => line.replace(/: the block at byte \d+ has a wrong checksum$/, '')),
    [
      'a.pst: a folder cannot be read, so its items are in "Recovered folder 1026"',
      'a.pst: Inbox, "Offer" of 2026-03-01: it cannot be read',
      'a.pst: Inbox, "Plan" of 2026-03-01: its attachment 1 is left out',
    ],
  );
  assert.deepEqual(await bring(Buffer.from('!BDN')), {
    counts: [0, 0, 1],
    report: ['a.pst: it does not begin like an Outlook data file'],
    unread: 'a.pst',
  });
});

test('Outlook import: a lost page of the index: its items are named from the table of their folder', async (t) => {
  const { bring } = await start(t);
  const bytes = pstBytes([
    { name: 'Inbox', id: 0x8042, items: Array.from({ length: 40 }, (_, index) => note(`note ${index}`)) },
  ]);
  const lastLeaf = pstOf(bytes).database.header.nodeIndex.offset - 512;
  const {
    counts: [imported = 0, , leftOut = 0],
    report,
  } = await bring(bytes.fill(0, lastLeaf, lastLeaf + 512));
  assert.deepEqual([imported + leftOut, report.length], [40, leftOut + 1]);
  assert.match(report[0] ?? '', /^a\.pst: the file is damaged: the index page at byte \d+ has a wrong checksum\./);
  assert.equal(
    report.at(-1),
    'a.pst: Inbox, "note 39" of 2026-03-01: it cannot be read: the index of the file lacks it',
  );
});

test('Outlook import: events, tasks and contacts: each goes into the collection of its folder, once', async (t) => {
  const { bring, folders, objects } = await start(t);
  const tree = [
    folder(
      'Kalender',
      'Appointment',
      [item('Appointment', 'Dentist', times), item('Appointment', 'Timeless')],
      [folder('Club', 'Appointment', [item('Appointment', 'Match', times)])],
    ),
    folder('Aufgaben', 'Task', [item('Task', 'Taxes')]),
    folder(
      'Kontakte',
      'Contact',
      [item('Contact.Custom', 'Zoë')],
      [folder('Suppliers', 'Contact', [item('Contact', 'Bo')])],
    ),
    folder('Notizen', 'StickyNote', [item('StickyNote', 'Idea')]),
    { name: 'Deleted Items', items: [item('Contact', 'Gone')] },
  ];
  const { counts, report } = await bring(tree);
  assert.deepEqual([counts, folders()], [[6, 0, 2], ['Notizen 1']]);
  assert.match(
    report.join('\n'),
    /^a\.pst: Deleted Items, "Gone": it was deleted there\na\.pst: Kalender, "Timeless": it has no start time$/,
  );
  assert.deepEqual(await objects(), [
    'Club: Match',
    'Suppliers: Bo',
    'addressBook: Zoë',
    'calendar: Dentist',
    'calendar: Taxes',
  ]);
  assert.deepEqual((await bring(tree)).counts, [0, 6, 2]);
});
