/**
 * A mailbox goes to another storage group while mail comes and a mail program is connected, on real processes: the
 * program comes again and goes on with what it has, and every message is there once.
 */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { NODES } from '../support/demo.ts';
import { appendNumbers, numbersIn, range, signIn } from '../support/numbered-mail.ts';
import { sharedDemo } from '../support/shared-demo.ts';
import { SmtpClient } from '../support/smtp-client.ts';
import { waitFor } from '../support/wait.ts';

const BODY_BYTES = 10_000;
const SECOND = 'Target Group';

test('moving a mailbox: while mail comes: programs reconnect, UIDs stay, nothing is lost or doubled, and its group goes', async (t) => {
  const demo = await sharedDemo(t);
  await demo.cmdlet('New-StorageGroup', { Identity: SECOND, Machines: [NODES[1], NODES[0]] });
  await waitFor('it is served', () => demo.cmdlet('Get-Mailbox', { StorageGroup: SECOND }));
  const { address: host, ports, users } = demo.description;
  const recipients = users.map(({ address }) => address);
  const [anna = ''] = recipients;
  const before = await signIn(demo);
  await appendNumbers(before, range(1, 40), BODY_BYTES);
  const validityOf = async (client: typeof before): Promise<string | undefined> =>
    (await client.ok('STATUS INBOX (UIDVALIDITY)')).untagged.map(({ text }) => text).join();
  const validity = await validityOf(before);

  const client = new SmtpClient({ address: host, port: ports.smtp, protocol: 'smtp' });
  let sent = 0;
  let isMoving = true;
  const sending = (async () => {
    for (; isMoving; sent++) {
      const message = Buffer.from(`Subject: ${sent}\r\n\r\n${sent}\r\n`);
      const outcomes = await client.send({ sender: 'x@outside.test', recipients }, message);
      assert.deepEqual(new Set(outcomes), new Set(['acknowledged']));
    }
  })();
  for (const TargetDatabase of [SECOND, 'First Storage Group', SECOND])
    await demo.cmdlet('Move-Mailbox', { Identity: [anna], TargetDatabase });
  isMoving = false;
  await sending;
  client.close();

  await assert.rejects(before.ok('NOOP'));
  const after = await signIn(demo);
  assert.equal(await validityOf(after), validity);
  await waitFor('everything is delivered', async () => {
    const counts = (await demo.cmdlet('Get-Mailbox')).map((row) => row['ItemCount']);
    return JSON.stringify(counts) === JSON.stringify([...users.slice(1).map(() => sent), sent + 40]) ? true : undefined;
  });
  await after.ok('SELECT INBOX');
  await after.ok('UID STORE 41:* +FLAGS (\\Deleted)');
  await after.ok('EXPUNGE');
  assert.deepEqual(await numbersIn(after, 'INBOX', BODY_BYTES), range(1, 40));
  after.close();
  await demo.cmdlet('Move-Mailbox', { SourceDatabase: SECOND, TargetDatabase: 'First Storage Group' });
  await demo.cmdlet('Remove-StorageGroup', { Identity: SECOND });
});
