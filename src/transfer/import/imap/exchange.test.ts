import assert from 'node:assert/strict';
import { join } from 'node:path';
import { type TestContext, test } from 'node:test';
import { isProblem } from '../../../base/problem.ts';
import { MINUTE_MS } from '../../../base/units.ts';
import { RIGHTS_PROTECTED } from '../../../mail/message/rights-protection.ts';
import { parseUidlFormat } from '../../../mail/uidl-format.ts';
import { ReadBefore } from '../content-cache.ts';
import { importLimits } from '../limits.ts';
import { ExchangeOnline, placeholder, SECRET } from '../testing/exchange-online.ts';
import { folderWith } from '../testing/old-files.ts';
import { Downloads } from './downloads.ts';
import { ImapMail } from './imap-mail.ts';

const mails = (count: number) => Array.from({ length: count }, (_, index) => `Subject: ${index}\r\n\r\nx\r\n`);
const throttled = (pauseMs: number) => `Request is throttled. Suggested Backoff Time: ${pauseMs} milliseconds`;

async function read(context: TestContext, server: ExchangeOnline, user = 'anna@old.test', clientSecret = SECRET) {
  const { port, tokenEndpoint } = await server.listen(context);
  const application = { tokenEndpoint, clientId: 'app', clientSecret, scope: null };
  const folder = folderWith({});
  const mail = new ImapMail(
    { host: '127.0.0.1', port, isTls: false, user, application, acceptsAnyCertificate: false },
    { downloads: new Downloads(folder), readBefore: new ReadBefore(join(folder, 'known')), clock: server.clock },
  );
  const progress: string[] = [];
  await mail.open((line) => progress.push(line)).finally(() => mail.close());
  const { inSource, notTaken, leftOut, unread } = mail.tally;
  assert.equal(mail.messages.length + notTaken, inSource);
  return {
    mail,
    count: mail.messages.length,
    leftOut,
    unread,
    folders: mail.folders.map((each) => each.folderName),
    progress,
  };
}

test('Exchange Online: an import of hours: each token is replaced before its session is closed', async (context) => {
  const server = new ExchangeOnline({ INBOX: mails(450) });
  server.messageMs = 0.3 * MINUTE_MS;
  server.tokenLifeMs = 90 * MINUTE_MS;
  const { count, leftOut } = await read(context, server);
  assert.deepEqual([count, leftOut, server.tokens.size, server.expiredSessions], [450, [], 3, 0]);
});

test('Exchange Online: sessions expire within a fetch: it continues with a new token, and repeats nothing', async (context) => {
  const server = new ExchangeOnline({ INBOX: mails(100) });
  server.messageMs = MINUTE_MS;
  server.tokenLifeMs = 2 * MINUTE_MS;
  const { count, leftOut } = await read(context, server);
  assert.deepEqual([count, leftOut, server.sentUids.length, server.pausesMs], [100, [], 100, []]);
  assert.ok(server.expiredSessions > importLimits.interruptionsInARow);
});

test('Exchange Online: throttling of any command, in each form: one pause as asked, and nothing is skipped', async (context) => {
  const asked = throttled(50 * MINUTE_MS);
  for (const verb of ['AUTHENTICATE', 'NAMESPACE', 'LIST', 'LSUB', 'EXAMINE', 'FETCH', 'MESSAGE'])
    for (const response of [`NO ${asked}`, `BAD ${asked}\r\n* BYE Connection closed. 14`, `BYE ${asked}`]) {
      const server = new ExchangeOnline({ INBOX: mails(3), Work: mails(1) });
      let left = verb === 'MESSAGE' ? 2 : 1;
      server.interrupt = (each) => (each === verb && --left === 0 ? response : undefined);
      const { count, leftOut, progress } = await read(context, server);
      const outcome = [count, leftOut, server.sentUids, server.pausesMs];
      assert.deepEqual(outcome, [4, [], [1, 2, 3, 1], [50 * MINUTE_MS]], `${verb} ${response}`);
      assert.ok(progress.includes('The old server is throttling: waiting 3000 s'));
    }
});

test('Exchange Online: the mailbox is disconnected for a while: the import waits, and logs in again', async (context) => {
  const server = new ExchangeOnline({ INBOX: mails(2) });
  const isOff = () => server.sentUids.length === 1 && server.nowMs < 2 * MINUTE_MS;
  server.interrupt = (verb) =>
    isOff() && ['MESSAGE', 'NAMESPACE'].includes(verb) ? 'BAD User is authenticated but not connected.' : undefined;
  assert.equal((await read(context, server)).count, 2);
  assert.deepEqual(server.pausesMs, [MINUTE_MS, MINUTE_MS]);
});

test('Exchange Online: throttling that does not end: the import stops within its bounds', async (context) => {
  for (const [pauseMs, pauses] of [
    [1, importLimits.interruptionsInARow],
    [50 * MINUTE_MS, 2],
    [10 ** 15, 0],
  ] as const) {
    const server = new ExchangeOnline({ INBOX: mails(1) });
    server.interrupt = (verb) => (verb === 'MESSAGE' ? `BAD ${throttled(pauseMs)}` : undefined);
    await assert.rejects(read(context, server), { code: 'SourceThrottled', message: /Backoff Time.*again later/ });
    assert.equal(server.pausesMs.length, pauses);
  }
});

test('Exchange Online: the token endpoint is busy: it is asked again after Retry-After, but not forever', async (context) => {
  const server = new ExchangeOnline({ INBOX: mails(1) });
  server.tokenFailures.push(503, 429);
  assert.equal((await read(context, server)).count, 1);
  assert.deepEqual(server.pausesMs, [1_000, 40_000]);
  server.tokenFailures.push(...Array.from({ length: importLimits.tokenRetries + 1 }, () => 503));
  await assert.rejects(read(context, server), { code: 'SourceUnreachable', message: /HTTP 503/ });
});

test('Exchange Online: a wrong secret, user or permission: refused at once, with advice and without secrets', async (context) => {
  const server = new ExchangeOnline({ INBOX: mails(1) });
  for (const [user, secret, code, advice] of [
    ['anna@old.test', 'wrong~value', 'ApplicationRefused', /AADSTS7000215.*value, not its ID/],
    ['unknown@old.test', SECRET, 'SourceRefused', /IMAP\.AccessAsApp/],
    ['closed@old.test', SECRET, 'SourceRefused', /not connected.*cannot open closed@old\.test.*FullAccess/],
  ] as const) {
    const error = await read(context, server, user, secret).catch((each: unknown) => each);
    assert.ok(isProblem(error, code), String(error));
    assert.match(error.message, advice);
    assert.doesNotMatch(error.message, /~|token-\d/);
  }
  assert.deepEqual(server.pausesMs, []);
});

test('Exchange Online: calendars, contacts and tasks: one line of the report each, and no mail folder', async (context) => {
  const translated = 'From: Microsoft Exchange Server 2010\r\nSubject: Abruf fehlgeschlagen\r\n\r\nx\r\n';
  const server = new ExchangeOnline({
    INBOX: [placeholder(1), `Received: by old.test\r\n${placeholder(2)}`],
    Kalender: [placeholder(1), translated],
    'Kalender/Geburtstage': [],
    Tasks: [],
    Notes: mails(1),
    Empty: [],
  });
  const { count, leftOut, folders } = await read(context, server);
  assert.deepEqual([count, folders.sort()], [2, ['Empty', 'INBOX', 'Notes']]);
  assert.deepEqual(
    leftOut.map((each) => `${each.place}: ${each.count}`),
    ['INBOX, UID 1: 1', 'Kalender: 2'],
  );
});

test('Exchange Online: a short outage at any command, in each form: it is waited out, and nothing is skipped', async (context) => {
  const said = 'Server Unavailable. 15';
  for (const verb of ['AUTHENTICATE', 'NAMESPACE', 'LIST', 'EXAMINE', 'FETCH', 'MESSAGE'])
    for (const response of [`NO ${said}`, `BAD ${said}`, `BYE ${said}`, `${said}\r\n* BYE Connection closed. 14`]) {
      const server = new ExchangeOnline({ INBOX: mails(3), Work: mails(1) });
      server.interrupt = (each) => (each === verb && server.nowMs < 3_000 ? response : undefined);
      const { count, leftOut } = await read(context, server);
      assert.deepEqual([count, leftOut, server.pausesMs], [4, [], [1_000, 2_000]], `${verb} ${response}`);
    }
});

test('Exchange Online: a folder or its messages stay unavailable: the rest is read, and the import fails', async (context) => {
  for (const verb of ['EXAMINE', 'MESSAGE']) {
    const server = new ExchangeOnline({ INBOX: mails(40), Work: mails(1) });
    server.interrupt = (each) =>
      each === verb && server.examined === 'INBOX' ? 'NO Server Unavailable. 15' : undefined;
    const { count, unread } = await read(context, server);
    assert.deepEqual([count, unread, server.pausesMs.length], [1, 'INBOX', importLimits.outageRetries], verb);
  }
  const down = new ExchangeOnline({ INBOX: mails(1) });
  down.interrupt = (verb) => (verb === 'AUTHENTICATE' ? 'NO Server Unavailable. 15' : undefined);
  await assert.rejects(read(context, down), { code: 'SourceThrottled', message: /Unavailable.*again later/ });
});

test('Exchange Online: rights-protected mail and the online archive: the report names both', async (context) => {
  const server = new ExchangeOnline({
    INBOX: [...mails(1), 'Subject: Pay\r\nContent-Class: rpmsg.message\r\n\r\nx\r\n'],
  });
  const { mail, count, leftOut } = await read(context, server);
  assert.deepEqual([count, leftOut], [2, [{ place: 'INBOX, UID 2', why: `${RIGHTS_PROTECTED}: "Pay"`, count: 0 }]]);
  assert.match(mail.asSource(parseUidlFormat('%u')).tally.leftOut.at(-1)?.why ?? '', /Get-Mailbox -Archive/);
});
