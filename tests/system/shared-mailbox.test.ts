/** A shared mailbox and an app password on real processes, with two storage groups, a switchover and a move. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { HANG_LIMIT_MS } from '../../src/base/testing/hang-limit.ts';
import { type Demo, otherNode, STORAGE_GROUP } from '../support/demo.ts';
import { ImapClient } from '../support/imap-client.ts';
import { LineSocket } from '../support/line-socket.ts';
import { sharedDemo } from '../support/shared-demo.ts';
import { SmtpClient } from '../support/smtp-client.ts';
import { waitFor } from '../support/wait.ts';

const [ANNA, BO, INFO] = ['user1@example.test', 'user2@example.test', 'info@example.test'];
const BOTH = `${ANNA}/${INFO}`;

async function logIn(demo: Demo, user: string, password: string, authorizationId = ''): Promise<ImapClient> {
  const client = await ImapClient.open(demo.description.address, demo.description.ports.imap);
  await client.ok(`AUTHENTICATE PLAIN ${btoa(`${authorizationId}\0${user}\0${password}`)}`).catch((error: unknown) => {
    client.close();
    throw error;
  });
  return client;
}

/** Whether a message from info to info is taken. `login`: as PLAIN has it. */
async function sendsAsInfo(demo: Demo, login: string): Promise<boolean> {
  const { address, ports } = demo.description;
  const client = new SmtpClient({ address, port: ports.submission, protocol: 'smtp', login: btoa(login) });
  const [outcome] = await client.send({ sender: INFO, recipients: [INFO] }, Buffer.from(`From: ${INFO}\r\n\r\nhi\r\n`));
  client.close();
  return outcome === 'acknowledged';
}

/** The answer to STAT. */
async function statByPop(demo: Demo, user: string, password: string): Promise<string> {
  const { address, ports } = demo.description;
  const socket = await LineSocket.open(address, ports.pop3 ?? assert.fail(), HANG_LIMIT_MS);
  let answer = await socket.readLine();
  for (const command of [`USER ${user}`, `PASS ${password}`, 'STAT']) {
    socket.write(`${command}\r\n`);
    answer = await socket.readLine();
  }
  socket.destroy();
  return answer;
}

async function said(client: ImapClient, command: string): Promise<string> {
  return (await client.ok(command)).untagged.map(({ text }) => text).join('\n');
}

function ended(client: ImapClient): Promise<unknown> {
  return waitFor('the session ends', () =>
    client.command('NOOP').then(
      () => undefined,
      () => true,
    ),
  );
}

test('shared mailbox: in another storage group, then in hers: she opens it until her right or her device is gone', async (t) => {
  const demo = await sharedDemo(t);
  const active = await demo.waitUntilHealthy();
  const open = async (user: string, password: string, authorizationId?: string): Promise<ImapClient> => {
    const client = await logIn(demo, user, password, authorizationId);
    t.after(() => client.close());
    return client;
  };
  await demo.cmdlet('New-StorageGroup', { Identity: 'Team' });
  await demo.cmdlet('New-Mailbox', { Identity: INFO, Shared: true, StorageGroup: 'Team' });
  await demo.cmdlet('Add-MailboxPermission', { Identity: INFO, User: ANNA });
  assert.equal(await sendsAsInfo(demo, `\0${BOTH}\0demo`), false);
  await demo.cmdlet('Add-MailboxPermission', { Identity: INFO, User: ANNA, SendAs: true });
  const phone = String((await demo.cmdlet('New-AppPassword', { Identity: ANNA, Name: 'Phone' }))[0]?.['Password']);
  assert.ok(await sendsAsInfo(demo, `${INFO}\0${ANNA}\0${phone}`));
  await assert.rejects(open(`${BO}/${INFO}`, 'demo'), /AUTHENTICATIONFAILED/);
  const [atDesk, onPhone] = [await open(BOTH, 'demo'), await open(ANNA, phone, INFO)];
  assert.match(await said(atDesk, 'SELECT INBOX'), /\* 1 EXISTS/);
  assert.match(await statByPop(demo, BOTH, phone), /^\+OK 1 /);
  const last = async (Identity: string) => (await demo.cmdlet('Get-MailboxStatistics', { Identity }))[0] ?? {};
  assert.partialDeepStrictEqual(await last(INFO), {
    LastLogonTime: null,
    LastDelegate: ANNA,
    LastLoggedOnUserAccount: ANNA,
  });
  assert.equal((await last(ANNA))['LastLogonAppPassword'], 'Phone');
  const sessions = async (Identity: string) =>
    (await demo.cmdlet('Get-MailboxAccess', { Identity })).filter((row) => row['Type'] === 'Session');
  assert.match(
    JSON.stringify(await sessions(INFO)),
    /IMAP from [^}]*user1@example.test in info@example.test, app password Phone/,
  );

  await demo.cmdlet('Add-MailboxPermission', { Identity: INFO, User: BO, AccessRights: 'ReadPermission' });
  const reader = await open(`${BO}/${INFO}`, 'demo');
  assert.match(await said(reader, 'MYRIGHTS INBOX'), / lr$/);

  const TargetMachine = otherNode(active);
  await demo.cmdlet('Move-ClusteredMailboxServer', { Identity: 'mbx01', TargetMachine, MoveComment: 'test' });
  await onPhone.ok('NOOP');
  await demo.cmdlet('Remove-AppPassword', { Identity: ANNA, Name: 'Phone' });
  await ended(onPhone);
  await assert.rejects(open(ANNA, phone), /AUTHENTICATIONFAILED/);
  assert.match(await said(atDesk, 'MYRIGHTS INBOX'), / lrswipkxtecd$/, 'she is a delegate at the new copy too');
  assert.equal((await reader.command('CREATE Orders')).status, 'NO');

  await demo.cmdlet('Move-Mailbox', { Identity: [INFO], TargetDatabase: STORAGE_GROUP });
  const [own, again] = [await open(ANNA, 'demo'), await open(BOTH, 'demo')];
  await again.ok('CREATE Orders');
  assert.match(await said(own, 'LIST "" *'), /Other Users\/info@example.test\/Orders/);
  assert.match(await said(own, `SELECT "Other Users/${INFO}/INBOX"`), /\* 1 EXISTS/);
  await own.ok('UNSELECT');
  await demo.cmdlet('Remove-MailboxPermission', { Identity: INFO, User: ANNA, SendAs: true });
  await ended(again);
  assert.doesNotMatch(await said(own, 'LIST "" *'), /Other Users/);
  assert.equal(await sendsAsInfo(demo, `\0${ANNA}\0demo`), false);
  assert.match(JSON.stringify(await demo.cmdlet('Revoke-MailboxAccess', { Identity: ANNA })), /IMAP from/);
  await ended(own);
});
