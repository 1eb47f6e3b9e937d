/** What became of a message, on real hosts. */
import assert from 'node:assert/strict';
import { type TestContext, test } from 'node:test';
import { MailSink } from '../../src/transport/testing/mail-sink.ts';
import { type Demo, HUB, type Row } from '../support/demo.ts';
import { sharedDemo } from '../support/shared-demo.ts';
import { SmtpClient } from '../support/smtp-client.ts';
import { submitMail } from '../support/submit-mail.ts';
import { waitFor } from '../support/wait.ts';

const [USER, FORWARDER, HOME, STRANGER] = ['user1@example.test', 'user2@example.test', 'a@home.test', 'b@far.test'];
const SUBJECT = '=1+1 <b>Grüße</b> "x"';

async function demoWithSink(t: TestContext) {
  const demo = await sharedDemo(t);
  const sink = new MailSink();
  const SmartHosts = [`127.0.0.1:${await sink.start()}`];
  t.after(() => sink.stop());
  await demo.cmdlet('New-SendConnector', { Name: 'out', AddressSpaces: ['*'], SmartHosts });
  return { demo, sink };
}

/** When they are these, each as its kind and its recipients. */
function eventsAre(demo: Demo, query: Row, expected: readonly string[]): Promise<readonly Row[]> {
  return waitFor('the events are there', async () => {
    const rows = await demo.cmdlet('Get-MessageTrackingLog', query);
    assert.deepEqual(
      rows.map((row) => `${String(row['EventId'])} ${String(row['Recipients'])}`).sort(),
      expected.toSorted(),
    );
    return rows;
  });
}

test('tracking: a message to a mailbox and a forwarding: its whole way over the hosts, found by its subject', async (t) => {
  const { demo } = await demoWithSink(t);
  await demo.cmdlet('Set-Mailbox', { Identity: FORWARDER, ForwardingAddress: HOME });
  const { address, ports } = demo.description;
  const client = new SmtpClient({ address, port: ports.smtp, protocol: 'smtp' });
  t.after(() => client.close());
  const subject = `=?utf-8?b?${Buffer.from(SUBJECT).toString('base64')}?=`;
  const message = Buffer.from(`From: ${STRANGER}\r\nMessage-ID: <1@far.test>\r\nSubject: ${subject}\r\n\r\nhello\r\n`);
  await client.send({ sender: STRANGER, recipients: [USER, FORWARDER] }, message);
  const way = [`RECEIVE ${USER},${FORWARDER}`, `DELIVER ${USER}`, `REDIRECT ${HOME}`, `SEND ${HOME}`];
  const rows = await eventsAre(demo, { MessageSubject: 'GRÜßE</b>' }, way);
  const of = (kind: string) => rows.find((row) => row['EventId'] === kind);
  assert.partialDeepStrictEqual(rows[0], { EventId: 'RECEIVE', Server: HUB, ClientIp: '127.0.0.1' });
  assert.partialDeepStrictEqual(of('DELIVER'), {
    Server: await demo.activeNode(),
    Folder: 'INBOX',
    MessageSubject: SUBJECT,
  });
  assert.match(String(of('SEND')?.['Detail']), /250/);
  await eventsAre(demo, { MessageId: '1@far.test' }, way);
  await eventsAre(demo, { MessageSubject: 'grüße', Recipients: [HOME], EventId: 'SEND' }, [`SEND ${HOME}`]);

  await client.send({ sender: STRANGER, recipients: ['nobody@example.test'] }, message);
  const [refused] = await eventsAre(demo, { Sender: '@far.test', EventId: 'REJECT' }, ['REJECT nobody@example.test']);
  assert.match(String(refused?.['Detail']), /^550 5\.1\.1/);
});

test('tracking: the other server refuses: its answer, the bounce, and the login of the sender', async (t) => {
  const { demo, sink } = await demoWithSink(t);
  sink.refusals.set(STRANGER, '550 5.1.1 nobody here');
  await submitMail(demo, [STRANGER], 'in vain');
  const rows = await eventsAre(
    demo,
    { Recipients: [STRANGER] },
    ['RECEIVE', 'QUEUE', 'FAIL', 'DSN'].map((kind) => `${kind} ${STRANGER}`),
  );
  assert.equal(rows[0]?.['Login'], USER);
  assert.match(String(rows.find((row) => row['EventId'] === 'FAIL')?.['Detail']), /550 5\.1\.1 nobody here/);
  await waitFor('the login is noted', async () => {
    const [statistics] = await demo.cmdlet('Get-MailboxStatistics', { Identity: USER });
    return statistics?.['LastLogonTime'] ?? undefined;
  });
});
