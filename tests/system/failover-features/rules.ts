/** Rules on real processes: set by commands, across two storage groups, while the active node is killed. */
import assert from 'node:assert/strict';
import { dkimVerify } from 'mailauth/lib/dkim/verify.js';
import { MailSink } from '../../../src/transport/testing/mail-sink.ts';
import type { Demo } from '../../support/demo.ts';
import { range } from '../../support/numbered-mail.ts';
import { SmtpClient } from '../../support/smtp-client.ts';
import { waitFor } from '../../support/wait.ts';
import type { Feature } from './feature.ts';

const [ANNA, BO, EVA] = ['anna@example.test', 'user4@example.test', 'eva@example.test'];
const REQUIRE = 'require ["body", "copy", "envelope", "fileinto", "mailbox", "reject", "subaddress"];';
const ANNAS = `${REQUIRE} if body :contains "needle" { fileinto :create "Found"; } redirect :copy "eva+copy@example.test";`;
const EVAS = `${REQUIRE} if not envelope :detail "to" "copy" { reject "Only by way of Anna."; }`;
const SENDERS = 40;
/** Longer than a hub hands over at once. */
const LARGE = `Content-Type: multipart/mixed; boundary=b\r\n\r\n--b\r\nContent-Type: image/png\r\n\r\n${'picture\r\n'.repeat(300_000)}--b\r\n\r\nneedle\r\n--b--\r\n`;

async function createRules(demo: Demo): Promise<void> {
  await demo.cmdlet('Set-SieveScript', {
    Identity: 'all',
    Script: `${REQUIRE} fileinto :copy "Archive";`,
    Active: true,
  });
  await demo.cmdlet('New-Mailbox', { Identity: ANNA, Password: 'secret' });
  await demo.cmdlet('New-StorageGroup', { Identity: 'Second' });
  await demo.cmdlet('New-Mailbox', { Identity: EVA, Password: 'secret', StorageGroup: 'Second' });
  await assert.rejects(demo.cmdlet('Set-SieveScript', { Identity: 'a', Mailbox: BO, Script: '\nnonsense;' }), /line 2/);
  await demo.cmdlet('Set-SieveScript', { Identity: 'own', Mailbox: ANNA, Script: ANNAS, Active: true });
  await demo.cmdlet('Set-SieveScript', { Identity: 'own', Mailbox: EVA, Script: EVAS, Active: true });
  await demo.cmdlet('Set-MailboxAutoReplyConfiguration', {
    Identity: ANNA,
    AutoReplyState: 'Enabled',
    InternalMessage: 'Away.',
  });
}

export const rules: Feature = async ({ t, demo, dkimRecord }) => {
  const sink = new MailSink();
  const port = await sink.start();
  t.after(() => sink.stop());
  await demo.cmdlet('New-SendConnector', {
    Name: 'replies',
    AddressSpaces: ['senders.test'],
    SmartHosts: [`127.0.0.1:${port}`],
  });
  await createRules(demo);

  const client = new SmtpClient({ ...demo.description, port: demo.description.ports.lmtp, protocol: 'lmtp' });
  t.after(() => client.close());
  const send = async (number: number, rest: string, to = ANNA) => {
    const sender = `s${number}@senders.test`;
    return (await client.send({ sender, recipients: [to] }, Buffer.from(`From: ${sender}\r\nTo: ${to}\r\n${rest}`)))[0];
  };
  assert.equal(await send(0, LARGE), 'acknowledged');
  const countOf = async (Identity: string) => (await demo.cmdlet('Get-Mailbox', { Identity }))[0]?.['ItemCount'];
  await waitFor(
    "Eva has it, and by the organisation's script twice",
    async () => (await countOf(EVA)) === 2 || undefined,
  );
  await demo.cmdlet('Remove-SieveScript', { Identity: 'all' });
  assert.equal(await send(0, '\r\nhi\r\n', EVA), 'refused');
  assert.match(client.lastRefusal, /550 5\.7\.1 Only by way of Anna\./);
  const sendAll = async (numbers: readonly number[]) => {
    for (const number of numbers)
      await waitFor(
        'the message is taken',
        async () => (await send(number, '\r\nhi\r\n')) === 'acknowledged' || undefined,
      );
  };

  const afterFailover = async () => {
    await waitFor('nothing waits any more', async () => {
      const isDone = sink.accepted.length >= SENDERS && (await demo.cmdlet('Get-Message')).length === 0;
      return isDone || undefined;
    });
    // Anna also has the notice of her redirect.
    assert.deepEqual([await countOf(ANNA), await countOf(EVA)], [SENDERS + 2, SENDERS + 1]);
    const answered = Array.from({ length: SENDERS }, (_, number) => `s${number}@senders.test`);
    assert.deepEqual(sink.accepted.flatMap(({ recipients }) => recipients).sort(), answered.sort());
    const { results } = await dkimVerify(sink.accepted[0]?.text ?? '', {
      resolver: async () => [[dkimRecord]],
    });
    assert.equal(results[0]?.status.result, 'pass');
    const events = await demo.cmdlet('Get-MessageTrackingLog', {
      Sender: `s${SENDERS - 1}@senders.test`,
      EventId: 'RULE',
    });
    assert.deepEqual(
      events.map((row) => row['Detail']),
      ['an automatic reply was queued'],
    );
  };
  return {
    beforeKill: () => sendAll(range(1, SENDERS / 2)),
    duringFailover: () => sendAll(range(SENDERS / 2 + 1, SENDERS - 1)),
    afterFailover,
  };
};
