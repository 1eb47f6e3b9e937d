import assert from 'node:assert/strict';
import { join } from 'node:path';
import { test } from 'node:test';
import PostalMime from 'postal-mime';
import { FLAG_FLAGGED, FLAG_SEEN } from '../../mail/flags.ts';
import { readFound } from './found-mail.ts';
import { folderWith, found, mail, reasons, subjects } from './testing/old-files.ts';

const UUID = '0A1B2C3D-0000-4000-8000-123456789ABC';

function emlx(message: string, flags = 1): string {
  const keys = `<key>date-received</key>\n<integer>1000000</integer>\n<key>flags</key>\n<integer>${flags}</integer>`;
  return `${String(Buffer.byteLength(message)).padEnd(10)}\n${message}<?xml version="1.0"?>\n<plist><dict>${keys}</dict></plist>\n`;
}

test('apple mail: its own directories, old and new: folders as people see them, flags and dates', () => {
  const folder = folderWith({
    [`V10/${UUID}/INBOX.mbox/${UUID}/Data/3/1/Messages/13001.emlx`]: emlx(mail('ö'), 2 ** 33 + 0x10),
    [`V10/${UUID}/INBOX.mbox/Info.plist`]: '<?xml',
    [`V10/${UUID}/Work.mbox/2019.mbox/${UUID}/Data/Messages/2.emlx`]: emlx(mail('two')),
    'V10/MailData/Envelope Index': 'SQLite',
    'V2/Mailboxes/Sent Messages.mbox/Messages/3.emlx': emlx(mail('three')),
    'V2/Mailboxes/Sent Messages.mbox/Messages/4.emlx': emlx(mail('cut')).slice(0, 30),
  });
  assert.deepEqual(subjects(folder), ['INBOX: ö', 'Work/2019: two', 'Sent: three']);
  const [first, second] = found(folder).messages;
  assert.deepEqual([first?.flags, second?.flags, first?.internalDateMs], [FLAG_FLAGGED, FLAG_SEEN, 1e9]);
  assert.equal(first && readFound(first).toString(), mail('ö').replaceAll('\n', '\r\n'));
  assert.match(reasons(folder).join('\n'), /^.*4\.emlx: an Apple Mail file .* truncated.*$/);
  assert.deepEqual(subjects(join(folder, 'V10', UUID, 'INBOX.mbox')), ['INBOX: ö']);
});

test('apple mail: attachments that lie beside their message: are in it again, and one that is missing is named', async () => {
  const file = Buffer.from(Array.from({ length: 600 }, (_, index) => index % 256));
  const part = (encoding: string, end: string): string =>
    `--b\nContent-Type: application/pdf\nContent-Transfer-Encoding: ${encoding}\nX-Apple-Content-Length: 9\n${end}`;
  const parts = [
    part('base64', '\n\n'),
    part('base64', '\n'),
    part('quoted-printable', '\n\n'),
    part('base64', '\n\n'),
  ];
  const text = `Subject: x\nContent-Type: multipart/mixed; boundary=b\n\n--b\n\nhello\n${parts.join('')}${part('base64', '\n\n')}--b--\n`;
  const folder = folderWith({
    'A.mbox/Messages/7.partial.emlx': emlx(text),
    'A.mbox/Attachments/7/2/a.eml': file,
    'A.mbox/Attachments/7/3/b.pdf': file,
    'A.mbox/Attachments/7/4/c.pdf': file,
    'A.mbox/Messages/7.5.emlxpart': file.toString('base64'),
  });
  const { messages, notTaken } = found(folder);
  assert.deepEqual([messages.length, notTaken], [1, 0]);
  const { attachments } = await PostalMime.parse(readFound(messages[0] ?? assert.fail()));
  const contents = attachments.map(({ content }) => Buffer.from(content as ArrayBuffer).subarray(0, file.length));
  assert.deepEqual(contents, [file, file, file, file, Buffer.alloc(0)]);
  assert.match(reasons(folder).join('\n'), /^.*7\.partial\.emlx: it was imported without the attachment in part 6:.*$/);
});
