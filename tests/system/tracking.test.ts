/** What became of a message and who changed what, on real hosts, also after one of them has died. */
import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { after, before, test } from 'node:test';
import { MailSink } from '../../src/transport/testing/mail-sink.ts';
import { Demo, HUB, NODES, type Row } from '../support/demo.ts';
import { runHoldfast } from '../support/program.ts';
import { SmtpClient } from '../support/smtp-client.ts';
import { submitMail } from '../support/submit-mail.ts';
import { waitFor } from '../support/wait.ts';

const [USER, FORWARDER, HOME, STRANGER] = ['user1@example.test', 'user2@example.test', 'a@home.test', 'b@far.test'];
const SUBJECT = '=1+1 <b>Grüße</b> "x"';

let demo: Demo;
const sink = new MailSink();
before(async () => {
  demo = await Demo.start({ users: 2 });
  await demo.waitUntilHealthy();
  const SmartHosts = [`127.0.0.1:${await sink.start()}`];
  await demo.cmdlet('New-SendConnector', { Name: 'out', AddressSpaces: ['*'], SmartHosts });
});
after(() => Promise.all([demo.stop(), sink.stop()]));

/** When they are these, each as its kind and its recipients. */
function eventsAre(query: Row, expected: readonly string[]): Promise<readonly Row[]> {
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
  await demo.cmdlet('Set-Mailbox', { Identity: FORWARDER, ForwardingAddress: HOME });
  const { address, ports } = demo.description;
  const client = new SmtpClient({ address, port: ports.smtp, protocol: 'smtp' });
  t.after(() => client.close());
  const subject = `=?utf-8?b?${Buffer.from(SUBJECT).toString('base64')}?=`;
  const message = Buffer.from(`From: ${STRANGER}\r\nMessage-ID: <1@far.test>\r\nSubject: ${subject}\r\n\r\nhello\r\n`);
  await client.send({ sender: STRANGER, recipients: [USER, FORWARDER] }, message);
  const way = [`RECEIVE ${USER},${FORWARDER}`, `DELIVER ${USER}`, `REDIRECT ${HOME}`, `SEND ${HOME}`];
  const rows = await eventsAre({ MessageSubject: 'GRÜßE</b>' }, way);
  const of = (kind: string) => rows.find((row) => row['EventId'] === kind);
  assert.partialDeepStrictEqual(rows[0], { EventId: 'RECEIVE', Server: HUB, ClientIp: '127.0.0.1' });
  assert.partialDeepStrictEqual(of('DELIVER'), {
    Server: await demo.activeNode(),
    Folder: 'INBOX',
    MessageSubject: SUBJECT,
  });
  assert.match(String(of('SEND')?.['Detail']), /250/);
  await eventsAre({ MessageId: '1@far.test' }, way);

  await client.send({ sender: STRANGER, recipients: ['nobody@example.test'] }, message);
  const [refused] = await eventsAre({ Sender: '@far.test', EventId: 'REJECT' }, ['REJECT nobody@example.test']);
  assert.match(String(refused?.['Detail']), /^550 5\.1\.1/);
});

test('tracking: the other server refuses: its answer, the bounce, and the login of the sender', async () => {
  sink.refusals.set(STRANGER, '550 5.1.1 nobody here');
  await submitMail(demo, [STRANGER], 'in vain');
  const rows = await eventsAre(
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

test('audit: changes by shell and HTTP outlive a host, which is named while it is away and catches up later', async () => {
  const token = readFileSync(join(demo.folder, 'admin', 'token'), 'utf8').trim();
  const overHttp = await fetch(`http://127.0.0.1:${demo.description.ports.api}/api/v1/commands/Set-Mailbox`, {
    method: 'POST',
    headers: { authorization: `Bearer ${token}`, 'content-type': 'application/json' },
    body: JSON.stringify({ Identity: USER, Password: 'a secret of hers' }),
  });
  assert.equal(overHttp.status, 200);
  await demo.kill(NODES[0]);
  await demo.waitForActive();
  await waitFor('the other node takes changes', () =>
    demo.cmdlet('Set-Mailbox', { Identity: USER, DisplayName: 'Meanwhile' }),
  );
  const search = { Cmdlets: ['set-mailbox'], ObjectIds: [USER] };
  const rows = await demo.cmdlet('Search-AdminAuditLog', search);
  assert.partialDeepStrictEqual(rows[0], { Source: 'Shell', ObjectModified: USER, Result: 'Succeeded' });
  assert.partialDeepStrictEqual(rows.at(-1), {
    Source: 'HTTP',
    Caller: '(token)',
    ClientIp: '127.0.0.1',
    Copies: [NODES[1]],
  });
  assert.doesNotMatch(JSON.stringify(rows), /secret/);
  const { stdout, stderr } = await runHoldfast(['Get-MessageTrackingLog', '--data', demo.folder]);
  assert.match(stdout + stderr, new RegExp(`Not shown: .*${NODES[0]}`));

  await demo.startHost(NODES[0]);
  await waitFor('it has the entry', async () => {
    const [newest] = await demo.cmdlet('Search-AdminAuditLog', search);
    return String(newest?.['Copies']).includes(NODES[0]) || undefined;
  });
});
