import assert from 'node:assert/strict';
import { test } from 'node:test';
import { assertLinear } from '../testing/linear.ts';
import { decodedHeader, decodedText } from './decoded-text.ts';
import { foldForSearch } from './search-fold.ts';

/** Fields in front, an empty line, and the text; letters above U+00FF in UTF-8, all others as single bytes. */
function mail(fields: string, ...lines: readonly string[]): Buffer {
  const text = `${fields}\r\n\r\n${lines.join('\r\n')}\r\n`;
  return Buffer.from(text, /[^\0-\xff]/.test(text) ? 'utf8' : 'latin1');
}

function isFound(bytes: Buffer, wanted: string): boolean {
  return foldForSearch(decodedText(bytes)).includes(foldForSearch(wanted));
}

const HTML = 'Content-Type: text/html; charset=utf-8';
const PLAIN = 'Content-Type: text/plain; charset=utf-8';
const QP = 'Content-Transfer-Encoding: quoted-printable';

test('decoded text: HTML: what a person reads is found, markup is not', () => {
  const page = mail(
    HTML,
    '<html><head><style>.hidden { color: red }</style><title>Our offer</title></head><body>',
    '<p>Die M&uuml;llabfuhr kommt am&nbsp;Montag</p><td>left</td><td>right</td>one<br>two',
    '&#20170;&#x65E5;&#12398; 3 &lt; 5 &AMP; 7&euro; Wort<b>teil</b> <b>T</b>ermin Silben&shy;tren<wbr>nung &copy2026',
    '<a title="A tip" href="https://example.test/?a=1&amp;b=2">here</a><!-- a remark --><script>if (a<b) run()</script>',
    '<img src=cid:1 alt="Our logo">the end of it',
  );
  const seen = [
    'Müllabfuhr',
    'am Montag',
    '今日の',
    '3 < 5 & 7€',
    'Wortteil',
    'Terminplan'.slice(0, 6),
    'Silbentrennung',
  ];
  const alsoSeen = ['©2026', 'example.test/?a=1&b=2', 'our logo', 'a tip', 'our offer', 'left right', 'one two'];
  for (const wanted of [...seen, ...alsoSeen, 'the end of it']) assert.ok(isFound(page, wanted), wanted);
  for (const wanted of ['uuml', 'hidden', 'a remark', 'run()', '<b>', 'cid:1', 'leftright', 'onetwo']) {
    assert.ok(!isFound(page, wanted), wanted);
  }
});

test('decoded text: a phrase: found wherever the sender, his program or the mail system has broken the line', () => {
  const cases: readonly (readonly [Buffer, string])[] = [
    [mail(PLAIN, 'the annual', 'report'), 'annual report'],
    [mail(PLAIN, 'the  annual\t', '', 'report'), 'annual report'],
    [mail(PLAIN, 'the annual report'), 'annual\r\nreport'],
    [mail(`${PLAIN}\r\n${QP}`, 'the signed purcha=', 'se=20', 'order'), 'purchase order'],
    [mail(`${PLAIN}; format=flowed`, 'the annual ', 'report'), 'annual report'],
    [mail(`${PLAIN}; format=flowed; delsp=yes`, 'Donaudampf ', 'schiff'), 'Donaudampfschiff'],
    [mail(PLAIN, '> the annual', '> report is here'), 'annual report is'],
    [mail(PLAIN, '>> the annual', '> > report is here'), 'annual report is'],
    [mail(PLAIN, '東京', '都庁'), '東京都庁'],
    [mail(HTML, '<p>the annual', '  report</p>'), 'annual report'],
  ];
  for (const [bytes, wanted] of cases) assert.ok(isFound(bytes, wanted), `${bytes.toString()}: ${wanted}`);
  assert.ok(!isFound(mail(PLAIN, 'he said', '> no'), 'said no'));
});

test('decoded text: charsets: the one that the part names, or what the bytes look like', () => {
  const hello = '\xf0\xd2\xc9\xd7\xc5\xd4';
  assert.ok(isFound(mail('Content-Type: text/plain; charset=koi8-r', hello), 'привет'));
  assert.ok(isFound(mail('Content-Type: text/plain; charset=iso-2022-kr', '\x1b$)C', '\x0e0!\x0f'), '가'));
  assert.ok(isFound(mail('Content-Type: text/html; charset="latin1"', 'k\xe4se'), 'käse'));
  assert.ok(isFound(mail('Subject: none', 'k\xe4se'), 'käse'));
  assert.ok(isFound(mail('Content-Type: text/html', `<html><meta charset="koi8-r"><p>${hello}`), 'привет'));
  const type = '<meta http-equiv=Content-Type content="text/html; charset=koi8-r">';
  assert.ok(isFound(mail('Content-Type: text/html', type, hello), 'привет'));
});

test('decoded text: attachments, reports and mails in a mail: their names and texts are found', () => {
  const lines = [
    '--b',
    'Content-Type: application/pdf; name="=?utf-8?q?Haush=C3=A4lter.pdf?="',
    "Content-Disposition: attachment; filename*=utf-8''Haushalts%C3%BCbersicht.pdf",
    'Content-Description: the yearly one',
    '',
    'JVBERi0=',
    '--b',
    'Content-Type: message/delivery-status',
    '',
    'Final-Recipient: rfc822; quintus@example.test',
    '--b',
    'Content-Type: text/rfc822-headers',
    '',
    'Subject: =?utf-8?q?zur=C3=BCck?=',
    '--b',
    'Content-Type: message/rfc822',
    '',
    'Subject: =?utf-8?q?gr=C3=BCn?=',
    '',
    'inner text',
    '--b',
    'Content-Type: image/png; name=My holiday (last year).png',
    '',
    'invisible',
    '--b--',
  ];
  const report = mail('Content-Type: multipart/mixed; boundary=b', ...lines);
  const names = ['Haushälter.pdf', 'haushaltsübersicht', 'yearly one', 'holiday (last year).png'];
  for (const wanted of [...names, 'quintus@example.test', 'subject: grün', 'inner text', 'zurück']) {
    assert.ok(isFound(report, wanted), wanted);
  }
  for (const wanted of ['JVBERi0', 'invisible', 'grün inner']) assert.ok(!isFound(report, wanted), wanted);
});

test('decoded text: a mail in a mail that is encoded, or in UTF-8 throughout: opened as well', () => {
  const inner = mail(
    'Subject: the inner one\r\nContent-Transfer-Encoding: base64',
    Buffer.from('a secret').toString('base64'),
  );
  const wrapped = (type: string, encoding: string, body: Buffer) =>
    mail(`Content-Type: message/${type}\r\nContent-Transfer-Encoding: ${encoding}`, body.toString('latin1'));
  const base64 = wrapped('rfc822', 'base64', Buffer.from(inner.toString('base64')));
  for (const bytes of [wrapped('rfc822', '7bit', inner), wrapped('global', '8bit', inner), base64]) {
    assert.ok(isFound(bytes, 'subject: the inner one') && isFound(bytes, 'a secret'), bytes.toString());
  }
  let nested = inner;
  for (let level = 0; level < 10; level++) nested = wrapped('rfc822', 'base64', Buffer.from(nested.toString('base64')));
  assert.ok(!isFound(nested, 'a secret'));
});

test('decoded header: raw 8-bit bytes: in the charset of the text, wherever the message names it', () => {
  const subject = 'Subject: \xf0\xd2\xc9\xd7\xc5\xd4';
  const firstValue = (bytes: Buffer) =>
    decodedHeader(bytes.subarray(0, bytes.indexOf('\r\n\r\n') + 4), () => bytes)[0]?.value;
  assert.equal(firstValue(mail(`${subject}\r\nContent-Type: text/plain; charset=koi8-r`)), 'Привет');
  const parts = ['--b', 'Content-Type: text/plain; charset=koi8-r', '', 'x'];
  assert.equal(firstValue(mail(`${subject}\r\nContent-Type: multipart/mixed; boundary=b`, ...parts)), 'Привет');
  assert.equal(firstValue(mail('Subject: k\xe4se')), 'käse');
  const utf8 = Buffer.from('Subject: käse\r\nContent-Type: text/plain; charset=koi8-r\r\n\r\n');
  assert.equal(firstValue(utf8), 'käse');
});

test('decoded text: hostile markup and quotes: time in proportion to length', () => {
  for (const unit of ['<a>', '</a>', '&', '&amp', '<', '<!--', '<b x=', '<a href="', '&#1;', '<script>', '</', '<p>']) {
    assertLinear(unit, (size) => {
      const bytes = mail(HTML, unit.repeat(size / 4));
      return () => decodedText(bytes);
    });
  }
  for (const unit of ['\n>', '> ', ' \n', '\n> > ', ' ', '東 ', '~{', '\u00b4 ']) {
    assertLinear(unit, (size) => {
      const bytes = mail(`${PLAIN}; format=flowed; delsp=yes`, unit.repeat(size / 4));
      return () => foldForSearch(decodedText(bytes));
    });
  }
});

test('decoded text: far more text than is wanted, in few or many bytes a character: as much as is wanted, and right', () => {
  const line = 'ü'.repeat(25);
  const quoted = `Content-Transfer-Encoding: quoted-printable\r\n\r\n${`${'=C3=BC'.repeat(12)}=\r\n`.repeat(5_000)}`;
  for (const message of [`\r\n${`${line}\r\n`.repeat(5_000)}`, quoted, `\r\nü\r\n${'x'.repeat(90_000)}`])
    for (const limit of [2_000, 2_001]) {
      const text = decodedText(Buffer.from(message), limit);
      assert.ok(text.length > 0.9 * limit && decodedText(Buffer.from(message)).startsWith(text));
    }
});
