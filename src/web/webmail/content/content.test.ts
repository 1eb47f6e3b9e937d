import assert from 'node:assert/strict';
import { test } from 'node:test';
import { isUrgent } from '../client/importance.ts';
import { parseDeliveryStatus } from './delivery-report.ts';
import { protectionOf } from './protection.ts';
import { unsubscribeOptions } from './unsubscribe.ts';

test('protection: signed and encrypted mail: is told apart from signed documents', () => {
  const of = (type: string, name: string | null, parameters = '') =>
    protectionOf([{ type: `application/${type}`, name, 'header:Content-Type': parameters }], '');
  assert.equal(of('pkcs7-mime', 'smime.p7m', '; smime-type=enveloped-data'), 'smime');
  assert.equal(of('octet-stream', 'SMIME.p7m'), 'smime');
  assert.equal(of('x-pkcs7-mime', null, '; smime-type="signed-data"'), 'unreadable');
  assert.equal(of('pgp-encrypted', null), 'pgp');
  assert.equal(of('x-microsoft-rpmsg-message', 'message.rpmsg'), 'microsoft');
  assert.equal(of('pkcs7-signature', 'smime.p7s'), 'signed');
  assert.equal(of('pkcs7-mime', 'contract.pdf.p7m'), undefined);
  assert.equal(of('pgp-signature', 'release.tar.gz.sig'), undefined);
  assert.equal(protectionOf([], '\n-----BEGIN PGP MESSAGE-----\n'), 'pgp');
  assert.equal(protectionOf([], 'It starts with -----BEGIN PGP MESSAGE-----'), undefined);
});

test('bounce: several recipients and folded fields: each has its outcome', () => {
  const report = `Reporting-MTA: dns; a.test

Final-Recipient: rfc822; <jo@b.test>
Action: Failed
Status: 5.1.1 (unknown)
Diagnostic-Code: smtp; 550 No such
  user

Original-Recipient: rfc822;al@b.test
Final-Recipient: rfc822;al@c.test
Action: delayed
Status: 4.0.0
`;
  assert.deepEqual(parseDeliveryStatus(report.replaceAll('\n', '\r\n')), [
    { recipient: 'jo@b.test', action: 'failed', cause: 'unknownAddress', diagnostic: '550 No such user' },
    { recipient: 'al@b.test', action: 'delayed', cause: undefined, diagnostic: '4.0.0' },
  ]);
});

test('unsubscribe: folded, bare and unsafe addresses: only mail and foreign web pages are offered', () => {
  const offered = (field: string) => {
    const options = unsubscribeOptions(field, 'mail.own.test');
    return options && [options.mailto, options.page?.href];
  };
  assert.deepEqual(offered(' <mailto:x@a.test?subject=bye>, <http://a.test/>,\r\n <https://a.test/u\r\n ?id=1>'), [
    'mailto:x@a.test?subject=bye',
    'https://a.test/u?id=1',
  ]);
  assert.deepEqual(offered(' https://a.test/u'), [undefined, 'https://a.test/u']);
  for (const url of [
    'javascript:1',
    '/my/log-out',
    'https://MAIL.own.test:444/',
    'https://bank.test@a.test',
    'mailto:',
  ])
    assert.equal(offered(`<${url}>`), undefined, url);
});

test('importance: the fields of Outlook, Thunderbird and RFC 2156: mark only high priority', () => {
  const has = ([name, value]: readonly string[]) => isUrgent({ [`header:${name}:asText`]: value });
  assert.ok(
    [
      ['Importance', 'High'],
      ['X-Priority', '2 (High)'],
      ['Priority', 'urgent'],
    ].every(has),
  );
  assert.ok(
    ![
      ['Importance', 'low'],
      ['X-Priority', '3'],
      ['X-Priority', '10'],
      ['Priority', 'non-urgent'],
    ].some(has),
  );
});
