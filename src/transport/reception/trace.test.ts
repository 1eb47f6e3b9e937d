import assert from 'node:assert/strict';
import { test } from 'node:test';
import { decodeTrace } from '../../mail/transit/delivery-trace.ts';
import { ReceptionStory } from '../testing/reception-story.ts';
import { traceOf } from './trace.ts';

type Session = Parameters<typeof traceOf>[0];

const BY = { hostName: 'hub1', wallMs: Date.UTC(2026, 11, 18, 17), mailboxes: new Map() };

function received(changes: object, recipients = ['anna@c.test'], login?: string): string {
  const envelope = { rcptTo: recipients.map((address) => ({ address })), smtpUtf8: false };
  const session = {
    hostNameAppearsAs: 'client.test',
    remoteAddress: '192.0.2.1',
    transmissionType: 'ESMTP',
    id: 'abc',
    envelope,
    ...changes,
  };
  return decodeTrace(traceOf(session as unknown as Session, { ...BY, login })).received;
}

test('trace: one recipient is named, several are not', () => {
  const begin = 'from client.test ([192.0.2.1]) by hub1 with ESMTP id abc';
  assert.equal(received({}), `${begin} for <anna@c.test>; Fri, 18 Dec 2026 17:00:00 +0000`);
  assert.equal(received({}, ['anna@c.test', 'bob@c.test']), `${begin}; Fri, 18 Dec 2026 17:00:00 +0000`);
});

test('trace: an IPv6 address, and a greeting that would end the field: are written as RFC 5321 has them, or as one word', () => {
  assert.match(received({ remoteAddress: '2001:db8::1' }), /^from client\.test \(\[IPv6:2001:db8::1\]\) by /);
  assert.match(received({ hostNameAppearsAs: 'x) by bank.test; (' }), /^from x\?\?by\?bank\.test\?\?\? \(\[/);
  assert.match(received({ hostNameAppearsAs: 'x'.repeat(5_000) }), /^from x{255} \(.*2026 17:00:00 \+0000$/);
});

test('trace: who logged in is named, and cannot end the comment', () => {
  assert.match(
    received({}, [], 'anna@c.test'),
    /^from client\.test \(\[192\.0\.2\.1\], logged in as anna@c\.test\) by hub1 /,
  );
  assert.match(received({}, [], '"a) by b"@c.test'), /, logged in as "a\? by b"@c\.test\) by hub1 /);
});

test('trace: a mailbox that was called by another name: the name goes along', async () => {
  const story = await new ReceptionStory('smtp').start();
  const client = await story.client();
  for (const command of ['EHLO relay', 'MAIL FROM:<a@b.test>', 'RCPT TO:<postmaster>', 'DATA'])
    await client.ask(command);
  await client.ask('Subject: x\r\n\r\n.');
  const [message] = story.accepted;
  const [recipient] = message?.recipients ?? [];
  assert.equal(decodeTrace(message?.trace ?? '').names.get(recipient?.address ?? ''), 'postmaster');
  await story.stop();
});
