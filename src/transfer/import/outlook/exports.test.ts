import assert from 'node:assert/strict';
import { test } from 'node:test';
import { crc32 } from '../../../base/checksum.ts';
import { withFormerDecoding } from '../../../mail/message/encoding/former-decoding.ts';
import { parseMessage } from '../../../mail/message/mime.ts';
import { keys } from '../../../mail/outlook/calendar/keys.ts';
import { mimeMessageOf } from '../../../mail/outlook/mime/message.ts';
import { named, propertySets, propertyTypes } from '../../../mail/outlook/properties.ts';
import { conversionWith, itemOf } from '../../../mail/outlook/testing/items.ts';
import { fileOf } from '../../../mail/outlook/testing/tnef.ts';
import { type PlainFolder, pstBytes } from '../../pst/testing/pst-writer.ts';
import { noise, note } from '../../pst/testing/sample-items.ts';
import { folder, item, start, times, withOne } from '../testing/outlook-world.ts';

const around = (name: string, ...folders: PlainFolder[]): PlainFolder => ({ name, folders });
const eightBit = (hex: string) => ({ type: propertyTypes.string8, values: [Buffer.from(hex, 'hex')] });
const event = (name: string) => item('Appointment', name, times);

const MAILBOX = [
  withOne('Inbox'),
  withOne('Sent-Items'),
  withOne('Projects'),
  withOne('PersonMetadata'),
  { name: 'Deleted-Items', items: [event('Deleted')] },
  folder('Calendar', 'Appointment', [event('Dentist')]),
];
const BESIDE = [
  around('Recoverable-Items', withOne('Purges'), { name: 'Deletions', items: [event('Purged')] }),
  withOne('Something-New'),
];

test('Outlook export: each layout of eDiscovery: the mailbox is at the top, and what is beside it is counted', async (t) => {
  const store = (name: string) => [around(name, ...MAILBOX), ...BESIDE];
  for (const [layout, file] of Object.entries({
    hyphens: [{ name: 'Deleted Items' }, ...store('Top-of-Information-Store')],
    wrapped: [around('anna@a.test (Primary)', ...store('Top of Information Store'))],
    'wrapped twice': [around('Export', around('anna@a.test', ...store('Haut-de-la-banque-d’informations')))],
    'unknown language': store('Barr-an-Stórais'),
    'beside the top': pstBytes([], { outside: store('Top-of-Information-Store') }),
  })) {
    const { bring, folders, objects } = await start(t);
    const { counts, unread } = await bring(file);
    assert.deepEqual(
      [counts, unread, folders(), await objects()],
      [[4, 0, 5], undefined, ['INBOX 1', 'Projects 1', 'Sent 1'], ['calendar: Dentist']],
      layout,
    );
  }
});

test('Outlook export: archives, other people, later parts, and a copy among own folders: no mail is lost or mixed', async (t) => {
  const mailbox = (name: string, ...folders: PlainFolder[]) =>
    around(name, around('Top of Information Store', ...folders), ...BESIDE.slice(0, 1));
  const [anna, archived] = [mailbox('a@a.test (Primary)', withOne('Inbox')), [withOne('2019'), MAILBOX[4]!]];
  for (const [file, expected] of [
    [[anna, mailbox('a@a.test (MainArchive)', ...archived)], 'Archive/2019 1, Archive/Deleted-Items 0, INBOX 1'],
    [[mailbox('a', withOne('Inbox')), mailbox('b', withOne('Inbox'))], 'a 0, a/Inbox 1, b 0, b/Inbox 1'],
    [[around('Top-of-Information-Store', around('Work', withOne('Inbox'))), ...BESIDE], 'Work 0, Work/Inbox 1'],
    [[...BESIDE.slice(0, 1), withOne('ApplicationDataRoot')], ''],
    [[withOne('External Contacts'), withOne('ExternalContacts')], 'External Contacts 1'],
    [
      [withOne('Inbox'), around('Top of Information Store', withOne('Old'))],
      'INBOX 1, Top of Information Store 0, Top of Information Store/Old 1',
    ],
    [[around('2019', withOne('Inbox')), withOne('Tax'), around('Recoverable Items')], '2019 0, 2019/Inbox 1, Tax 1'],
  ] as const) {
    const { bring, folders, objects } = await start(t);
    await bring(file);
    assert.deepEqual([folders().join(', '), await objects()], [expected, []]);
  }
});

test('Outlook export: an earlier import has kept the folders around the mailbox: nothing is added', async (t) => {
  for (const targetFolder of [null, 'Old']) {
    const { anna, bring } = await start(t);
    const given = { target: { ...anna.user, targetFolder } };
    await bring([around('Not recognised', ...MAILBOX.slice(0, 3), MAILBOX[5]!), { name: 'Other' }], given);
    assert.deepEqual((await bring([around('Top-of-Information-Store', ...MAILBOX)], given)).counts, [0, 4, 2]);
  }
});

const [INTERNET_CODE_PAGE, LOCALE] = [0x3fde, 0x3ff1];
/** The last number is the checksum of the message that 0.5.0 builds. */
const TEXTS = [
  ['똠방', '8c63b9e6', { [INTERNET_CODE_PAGE]: 949 }, 0xd4d37c02],
  ['中文', 'd6d0cec4', { [INTERNET_CODE_PAGE]: 51_936 }, 0xefaec552],
  ['سلام', 'd3e1c7e3', { [INTERNET_CODE_PAGE]: 708 }, 0xcb2328e],
  ['Привет', 'cff0e8e2e5f2', { [INTERNET_CODE_PAGE]: 65_001, [LOCALE]: 0x419 }, 0x1a410404],
  ['中文', 'a4a4a4e5', { [INTERNET_CODE_PAGE]: 65_001, [LOCALE]: 0x404 }, 0x27f9432a],
  ['学校', 'd1a7d0a3', { [INTERNET_CODE_PAGE]: 65_001, [LOCALE]: 0x804 }, 0x28eae69e],
  ['Grüße', '4772c3bcc39f65', { [INTERNET_CODE_PAGE]: 65_001, [LOCALE]: 0x407 }, 0xe3df6662],
] as const;

test('Outlook import: 8-bit text: is decoded by its code page or locale, and what 0.5.0 has stored is recognised', async (t) => {
  for (const [subject, hex, values, formerCrc] of TEXTS) {
    const message = note('x', { 55: eightBit(hex), ...values });
    const fresh = await start(t);
    await fresh.bring([{ name: 'Inbox', items: [message] }]);
    assert.equal((await fresh.emails())[0].subject, subject);
    const bytes = withFormerDecoding(() => mimeMessageOf(itemOf(message), conversionWith()));
    assert.equal(crc32(bytes), formerCrc, subject);
    const { anna, bring } = await start(t);
    const internalDateMs = Date.parse('2026-03-01T10:00:00Z');
    await anna.store.append(anna.inbox.id, [
      { bytes, structure: parseMessage(bytes), flags: 0, keywords: [], internalDateMs },
    ]);
    assert.deepEqual((await bring([{ name: 'Inbox', items: [message, note('same second')] }])).counts, [1, 1, 0]);
  }
});

test('Outlook import: names that 0.5.0 has garbled: contacts and tasks keep the UIDs that it derived', async (t) => {
  const { bring, objects } = await start(t);
  const name = { 55: eightBit('8c63b9e6'), 12289: eightBit('8c63b9e6'), [INTERNET_CODE_PAGE]: 949 };
  await bring([folder('Contacts', 'Contact', [item('Contact', 'a', name), item('Task', 'b', name)])]);
  assert.deepEqual(await objects(/^(?:UID|SUMMARY|FN):(.*)/gm), [
    'addressBook: 0ff6e7c6-dc76-83f7-8c68-1e49c5e66604 똠방',
    'calendar: 1febab50-3680-833b-879f-3c8cd45f7e07 똠방',
  ]);
});

test('Outlook import: copies that were edited: each is kept once, and only exact ones are dropped', async (t) => {
  const { bring, objects } = await start(t);
  const contact = (phone: string) => item('Contact', 'Bo', { 14876: phone });
  const copy = (place: string, sequence = 0) =>
    item('Appointment', 'Yoga', {
      ...times,
      [keys.globalId]: noise(56),
      [keys.location]: place,
      [keys.sequence]: sequence,
    });
  const tree = [
    folder('Calendar', 'Appointment', [copy('Hall'), copy('Park'), copy('Park'), copy('Beach', 1)]),
    folder(
      'Tasks',
      'Task',
      ['milk', 'tea'].map((text) => item('Task', 'Buy', { 4096: text })),
    ),
    folder('Contacts', 'Contact', ['1', '2', '1'].map(contact), [folder('Club', 'Contact', [contact('3')])]),
    around('Old', folder('Club', 'Contact', [contact('4')])),
  ];
  const { counts, report } = await bring(tree);
  assert.deepEqual([counts, report.at(-1)], [[9, 0, 2], 'a.pst: Contacts, "Bo": it is a duplicate of another item']);
  assert.equal(
    (await objects(/^(?:TEL.*|LOCATION|DESCRIPTION):(.*)/gm)).join().replaceAll(': ', ':'),
    'Club:3,Club:4,addressBook:1,addressBook:2,calendar:Beach,calendar:Hall,calendar:Park,calendar:milk,calendar:tea',
  );
  assert.deepEqual((await bring(tree)).counts, [0, 9, 2]);
});

test('Outlook import: protected mail, and names with question marks: are imported, and named in every report', async (t) => {
  const { bring } = await start(t);
  const locked = note('header', { 125: 'Content-Class: rpmsg.message\r\n' });
  const items = [
    locked,
    note('property', { [named(propertySets.internetHeaders, 'content-class')]: 'rpmsg.message' }),
    note('file', {}, { attachments: [fileOf('message_v4.rpmsg', 'x')] }),
    note('forwarded', {}, { attachments: [{ item: locked }] }),
    note('about message.rpmsg', { 66: 'J?rg' }),
    item('Contact', 'M?ller'),
  ];
  for (const expected of [
    [6, 0, 0],
    [0, 6, 0],
  ]) {
    const { counts, report } = await bring([{ name: 'Inbox', items }]);
    assert.deepEqual(
      [counts, report.map((line) => `${/"(.*)"/.exec(line)?.[1]} ${/protected|question/.exec(line)?.[0]}`)],
      [
        expected,
        [
          'J?rg question',
          ...['header', 'property', 'file', 'forwarded'].map((each) => `${each} protected`),
          'M?ller question',
        ],
      ],
    );
  }
});
