/** Run by defaults.test.ts in namespaces of its own. No step changes a setting of the cluster. */
import assert from 'node:assert/strict';
import { after, test } from 'node:test';
import { setTimeout as pause } from 'node:timers/promises';
import { MEETING_DAY } from '../../support/dav/sample-objects.ts';
import { LineSocket } from '../../support/line-socket.ts';
import { waitFor } from '../../support/wait.ts';
import { AT, curl, Firm, PASSWORD, POSTMASTER, send, User } from './firm.ts';

const CUSTOMER = 'customer@far.test';
const NEW_PASSWORD = 'a new password';

const firm = await Firm.setUp({ after });
const lines = (...all: readonly string[]): string => all.map((line) => `${line}\r\n`).join('');
const leaves = (subject: string) =>
  waitFor(`"${subject}" leaves`, async () => firm.sentOut().find((each) => each === subject));

/** A message that was queued before this call, and is not held, has reached far.test when it returns. */
async function drainQueue(marker: string): Promise<void> {
  await new User(POSTMASTER).submit(CUSTOMER, marker);
  await leaves(marker);
  await waitFor('the queue is empty', async () => {
    const queued: { HoldReason: string | null }[] = JSON.parse(await firm.run('Get-Message', '-Format', 'Json'));
    return queued.every(({ HoldReason }) => HoldReason !== null) || undefined;
  });
}

test('ports 443 and 444 serve the webmail, and only 8443 serves the API', async () => {
  const login = JSON.stringify({ name: 'anna', password: 'a console password' });
  const post = (url: string, body: string) => curl(AT.office, [url, '--json', body]);
  for (const port of [443, 444]) {
    const given = JSON.stringify({ name: POSTMASTER, password: PASSWORD });
    assert.match(await post(`https://${AT.node1}:${port}/my/log-in`, given), /"session"/);
    await assert.rejects(post(`https://${AT.node1}:${port}/api/v1/session`, login), /error: 40\d/);
  }
  assert.match(await post(`https://${AT.node1}:8443/api/v1/session`, login), /"session"/);
});

test("forged mail goes to Junk, also through a masquerading router; a scanner's and a bank's own mail does not", async () => {
  const bo = await firm.newUser('bo');
  const { action } = await bo.session();
  await action('set-picture-sender', { sender: 'service@bank.test', isOn: true });
  assert.doesNotMatch(
    await firm.run('Get-SenderFilterEntry', '-List', 'Allowed', '-Mailbox', bo.address),
    /bank\.test/,
  );
  const fields = 'Authentication-Results: mail.example.test; dmarc=pass\r\n';
  const stories = [
    [AT.bank, 'service@bank.test', 'INBOX'],
    [AT.stranger, 'service@bank.test', 'Junk'],
    [AT.stranger, POSTMASTER, 'Junk'],
    [AT.router, 'service@bank.test', 'Junk'],
    [AT.router, POSTMASTER, 'Junk'],
    [AT.router, 'scanner@example.test', 'INBOX'],
  ] as const;
  for (const [client, from, folder] of stories) {
    const subject = `${from} at ${client}`;
    await send(client, { from, to: bo.address, subject, fields });
    assert.equal(await bo.folderOf(subject), folder, subject);
  }
  const lmtp = await LineSocket.open(AT.node1, 24, 60_000, AT.stranger);
  assert.match(await lmtp.readLine(), /^554 /);
  lmtp.destroy();
});

test('a short password is refused, a guesser is stopped, and a phone with an old password stops nobody', async () => {
  await assert.rejects(firm.run('New-Mailbox', 'short@example.test', '-Password', 'seven77'), /8 characters/);
  const cy = await firm.newUser('cy');
  const atOnce = (passwordOf: (number: number) => string, client: string) =>
    Promise.all(Array.from({ length: 40 }, (_, number) => new User(cy.address, passwordOf(number), client).canLogIn()));
  await Promise.all([atOnce((number) => `guess ${number}`, AT.guesser), atOnce(() => 'the old one', AT.office)]);
  assert.equal(await new User(cy.address, PASSWORD, AT.guesser).canLogIn(), false);
  assert.equal(await cy.canLogIn(), true);
});

test("a reset suspends the thief's app password and forwarding, and his queued mail stays through the unlock", async () => {
  const di = await firm.newUser('di');
  const { action } = await di.session();
  await assert.rejects(action('add-app-password', { name: 'unconfirmed' }));
  const thief = new User(di.address, (await action('add-app-password', { name: 'his', password: PASSWORD })).password);
  await action('set-forwarding', { isOn: true, to: ['thief@far.test'], keepsCopy: false, password: PASSWORD });
  await send(AT.far, { from: CUSTOMER, to: di.address, subject: 'before the reset' });
  await leaves('before the reset');
  firm.far.refusals.set('payer@far.test', '451 4.7.1 try later');
  await thief.submit('payer@far.test', 'false invoice');
  await waitFor('it is deferred', async () => /try later/.exec(await firm.run('Get-Message', '-Format', 'Json'))?.[0]);

  await firm.run('Set-Mailbox', di.address, '-Password', NEW_PASSWORD);
  await waitFor('the thief is out', async () => !(await thief.canLogIn()) || undefined);
  await send(AT.far, { from: CUSTOMER, to: di.address, subject: 'after the reset' });
  assert.equal(await new User(di.address, NEW_PASSWORD).folderOf('after the reset'), 'INBOX');

  await firm.run('Set-Mailbox', di.address, '-AccountDisabled:true');
  await firm.run('Revoke-MailboxAccess', di.address, '-Confirm:false');
  await firm.run('Set-Mailbox', di.address, '-AccountDisabled:false');
  firm.far.refusals.clear();
  await firm.run('Retry-Queue', 'far.test');
  await drainQueue('after the unlock');
  assert.deepEqual(
    firm.sentOut().filter((each) => /after the reset|false invoice/.test(each)),
    [],
  );
});

test("a leaver's forwarding ends, and neither his private events nor the internal reply are shown", async () => {
  const [ed, deputy] = [await firm.newUser('ed'), await firm.newUser('deputy')];
  const path = `/dav/calendars/${ed.address}/default/doctor.ics`;
  await ed.https('PUT', path, calendarOf('', 'UID:doctor', 'SUMMARY:oncologist', 'CLASS:PRIVATE'), 'text/calendar');
  const { action } = await ed.session();
  await action('set-forwarding', { isOn: true, to: ['private@far.test'], keepsCopy: true, password: PASSWORD });
  await firm.run('Set-Mailbox', ed.address, '-Type', 'Shared');
  await firm.run('Add-MailboxPermission', ed.address, '-User', deputy.address);
  const reply = ['-AutoReplyState', 'Enabled', '-InternalMessage', 'He was fired'];
  await firm.run('Set-MailboxAutoReplyConfiguration', ed.address, ...reply);
  await send(AT.far, { from: CUSTOMER, to: ed.address, subject: 'for the leaver' });
  const answer = await waitFor('a reply leaves', async () =>
    firm.far.accepted.find(({ text }) => /^Auto-Submitted: auto-replied/im.test(text)),
  );
  assert.doesNotMatch(answer.text, /fired/);
  await drainQueue('after the leaver');
  assert.ok(!firm.far.accepted.some(({ recipients }) => recipients.includes('private@far.test')));
  assert.doesNotMatch(await waitFor('the deputy has access', () => deputy.https('GET', path)), /oncologist/);
});

test("a stranger's invitation with a known UID does not take over the meeting", async () => {
  const fay = await firm.newUser('fay');
  const folder = `/dav/calendars/${fay.address}/default/`;
  const meeting = (method: string, organiser: string, title: string, sequence: number, answer = 'NEEDS-ACTION') =>
    calendarOf(
      method,
      'UID:tender',
      `SEQUENCE:${sequence}`,
      `SUMMARY:${title}`,
      `ORGANIZER:mailto:${organiser}`,
      `ATTENDEE;PARTSTAT=${answer}:mailto:${fay.address}`,
    );
  const invite = async (from: string, subject: string, sequence: number) => {
    const fields = 'Content-Type: text/calendar; method=REQUEST\r\n';
    await send(AT.far, { from, to: fay.address, subject, fields, body: meeting('REQUEST', from, subject, sequence) });
    await fay.folderOf(subject);
  };
  await invite(CUSTOMER, 'Tender', 0);
  const path = await waitFor(
    'it is in the calendar',
    async () => /href>([^<]+\.ics)</.exec(await fay.list(folder))?.[1],
  );
  await invite('rival@far.test', 'Lunch', 1);
  // Her mail program stores the stranger's version when she accepts it. Whether that is refused does not matter here.
  await fay.https('PUT', path, meeting('', 'rival@far.test', 'Lunch', 1, 'ACCEPTED'), 'text/calendar').catch(() => '');
  await invite(CUSTOMER, 'Postponed', 2);
  await waitFor('the update is applied', async () => /SUMMARY:Postponed/.exec(await fay.https('GET', path))?.[0]);
});

test('an expunged scheduled message is canceled, and an old export overwrites no newer contact', async () => {
  const gil = await firm.newUser('gil');
  const [sent, identities] = await gil.jmap(['Mailbox/query', { filter: { role: 'sent' } }], ['Identity/get', {}]);
  const email = { mailboxIds: { [sent.ids[0]]: true }, from: [{ email: gil.address }], subject: 'resignation' };
  const envelope = { mailFrom: { email: gil.address, parameters: { HOLDFOR: '90' } }, rcptTo: [{ email: CUSTOMER }] };
  const submission = { emailId: '#email', identityId: identities.list[0].id, envelope };
  await gil.jmap(['Email/set', { create: { email } }], ['EmailSubmission/set', { create: { submission } }]);
  const status = async () => (await gil.jmap(['EmailSubmission/get', {}]))[0].list[0].undoStatus;
  assert.equal(await status(), 'pending');
  await gil.imap('Sent', 'STORE 1 +FLAGS (\\Deleted)');
  await gil.imap('Sent', 'EXPUNGE');
  await waitFor('it is due', async () => (await pause(2_000, (await status()) !== 'pending')) || undefined);
  await drainQueue('after the resignation');
  assert.ok(!firm.sentOut().includes('resignation'));

  const path = `/dav/addressbooks/${gil.address}/default/mara.vcf`;
  const card = (phone: string, year: number) =>
    lines('BEGIN:VCARD', 'VERSION:3.0', 'UID:mara', 'FN:Mara', `TEL:${phone}`, `REV:${year}0101T000000Z`, 'END:VCARD');
  const { exportContacts, importContacts } = await gil.session();
  await gil.https('PUT', path, card('1111', 2020), 'text/vcard');
  const file = await exportContacts();
  await gil.https('PUT', path, card('9999', 2021), 'text/vcard');
  await importContacts(file);
  assert.match(await gil.https('GET', path), /TEL:9999/);
});

test('a node dies: the postmaster gets mail about it', async () => {
  const search = () => new User(POSTMASTER).imap('INBOX', 'SEARCH TEXT node2 NOT SUBJECT Test-Failover');
  const before = await search();
  await firm.node2.stop();
  const hasMore = async () => {
    await pause(2_000);
    return (await search()).length > before.length || undefined;
  };
  await waitFor('an alert arrives', hasMore, 300_000);
});

function calendarOf(method: string, ...properties: readonly string[]): string {
  const head = ['BEGIN:VCALENDAR', 'VERSION:2.0', 'PRODID:test', ...(method === '' ? [] : [`METHOD:${method}`])];
  const times = ['DTSTAMP:20270101T080000Z', `DTSTART:${MEETING_DAY}T090000Z`, 'DURATION:PT1H'];
  return lines(...head, 'BEGIN:VEVENT', ...times, ...properties, 'END:VEVENT', 'END:VCALENDAR');
}
