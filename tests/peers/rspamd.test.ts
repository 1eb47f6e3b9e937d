/** rspamd and clamd as Debian has them: first beside a hub's filter alone, then beside a cluster. */
import assert from 'node:assert/strict';
import { Resolver } from 'node:dns/promises';
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { after, before, type TestContext, test } from 'node:test';
import { type Logger, silentLogger } from '../../src/base/logger.ts';
import { piecesOf } from '../../src/base/pieces.ts';
import { ManualClock } from '../../src/base/testing/manual-clock.ts';
import { webRequest } from '../../src/platform/http-client/web-request.ts';
import { clientNames } from '../../src/platform/network/dns/client-name.ts';
import { spamFilterLimits } from '../../src/transport/limits.ts';
import { RspamdFilter } from '../../src/transport/reception/rspamd-filter.ts';
import { RawSmtpClient } from '../../src/transport/testing/raw-smtp-client.ts';
import { sendMessage } from '../../src/transport/testing/reception-dialogue.ts';
import { mouseOn, openBrowser } from '../support/console-page.ts';
import { doJob, follow, withConsole } from '../support/console-walk.ts';
import { Demo, HUB } from '../support/demo.ts';
import { freePort } from '../support/free-ports.ts';
import { ImapClient } from '../support/imap-client.ts';
import { CONTROLLER_PASSWORD, Rspamd, SCANNED_BYTES, VIRUS } from '../support/rspamd.ts';
import { skipWithout } from '../support/skip-without.ts';
import { waitFor } from '../support/wait.ts';

const skip = skipWithout(['rspamd', 'clamd', 'redis-server', 'chromium']);
const CLEAN = 'No, score=0.0';
let rspamd: Rspamd;

before(async () => {
  if (skip === false) rspamd = await Rspamd.start();
});
after(() => rspamd?.stop());

const letter = (field = 'X-Points: 0', text = 'hello'): string => `Subject: offer\r\n${field}\r\n\r\n${text}`;

function attached(content: string): string {
  const fields =
    'Content-Type: application/zip\r\nContent-Disposition: attachment\r\nContent-Transfer-Encoding: base64';
  return letter(fields, Buffer.from(content).toString('base64').replace(/.{76}/g, '$&\r\n'));
}

const until = (what: string, isSo: () => Promise<boolean> | boolean) =>
  waitFor(what, async () => ((await isSo()) ? true : undefined));

function filterStory() {
  const settings = { spamFilter: rspamd.url, defersUnfiltered: false };
  const dns = new Resolver();
  dns.setServers([rspamd.dnsAddress]);
  const clock = new ManualClock();
  const events: string[] = [];
  const note = (_: object, event: string) => void events.push(event);
  const logger: Logger = { ...silentLogger, info: note, warn: note, child: () => logger };
  const others = { hubs: () => [], scanAt: () => assert.fail('there is no other hub') };
  const ports = { post: webRequest, others, clientNames: clientNames(dns), clock, logger };
  const filter = new RspamdFilter({ ...ports, settings: () => settings, hostName: () => 'hub.example.test' });
  /** What the sender hears, or what the recipient sees. */
  const judge = async (text: string, envelope = {}, recipients = ['anna@example.test']): Promise<string> => {
    const whole = Buffer.from(text);
    const from = { sender: 'bo@outside.test', clientAddress: '127.0.0.1', clientName: 'helo.test', ...envelope };
    const message = { bytes: whole.subarray(0, 9), rest: piecesOf(whole.subarray(9)), isExempt: false, ...from };
    const verdict = await filter.judge(message, recipients, { id: 'id7', tls: { version: 'TLSv1.3', name: 'AES' } });
    if (verdict.kind === 'stopped') return `${verdict.reply.code} ${verdict.reply.text}`;
    return verdict.kind === 'judged' ? verdict.status : 'unjudged';
  };
  return { filter, settings, clock, events, judge };
}

test('rspamd: is told who brings a message: only a client without a confirmed name has points for it', {
  skip,
}, async () => {
  const { judge } = filterStory();
  const { pointers, addresses, ipv6Addresses } = rspamd.dns;
  pointers.set('1.2.0.192.in-addr.arpa', ['gone.outside.test', 'mx.outside.test']);
  pointers.set('2.2.0.192.in-addr.arpa', ['mx.outside.test']);
  pointers.set(`a.2.${'0.'.repeat(22)}8.b.d.0.1.0.0.2.ip6.arpa`, ['mx.outside.test']);
  addresses.set('mx.outside.test', '192.0.2.1');
  ipv6Addresses.set('mx.outside.test', '2001:db8::2a');
  for (const clientAddress of ['192.0.2.1', '::ffff:192.0.2.1', '2001:db8::2a'])
    assert.equal(await judge(letter(), { clientAddress }), CLEAN, clientAddress);
  for (const clientAddress of ['192.0.2.2', '192.0.2.3', '2001:db8::2b'])
    assert.equal(await judge(letter(), { clientAddress }), 'No, score=2.5', clientAddress);
  const unnamed = await judge(letter('X-Points: 4'), { clientAddress: '192.0.2.3' });
  assert.equal(unnamed, 'Yes, score=6.5 required=6.0 tests=AS_ASKED:4.0,HFILTER_HOSTNAME_UNKNOWN:2.5');
  rspamd.dns.isSilent = true;
  assert.equal(await judge(letter(), { clientAddress: '192.0.2.4' }), CLEAN, 'our DNS is silent');
  rspamd.dns.isSilent = false;

  await judge(letter(), { clientAddress: '192.0.2.1', sender: '' }, ['a@example.test', '"b,c"@example.test']);
  const told = 'TOLD{mx.outside.test helo.test <> TLSv1.3 hub.example.test a@example.test b,c@example.test;}';
  await until('its log has the envelope', () => rspamd.log().includes(told));
  assert.match(rspamd.log(), / as id7 from 192\.0\.2\.1: /);
  const crowd = Array.from({ length: 1_000 }, (_, index) => `${'ö'.repeat(50)}${index}@example.test`);
  assert.equal(await judge(letter(), { sender: 'dörte@outside.test', clientName: 'a\r\nUser: b' }, crowd), CLEAN);
});

test('rspamd: each of its actions: followed and counted; what nobody gets is logged', { skip }, async () => {
  const { judge, filter, events } = filterStory();
  for (const [field, outcome] of [
    ['X-Points: 0', /^No, score=0\.0$/],
    ['X-Points: 5', /^No, score=5\.0$/],
    ['X-Points: 7', /^Yes, score=7\.0 required=6\.0 tests=AS_ASKED:7\.0$/],
    ['X-Points: 9', /^Yes, score=9\.0 /],
    ['X-Points: 16', /^550 5\.7\.1 The message was classified as spam$/],
    ['X-Action: soft reject', /^451 4\.7\.1 /],
    ['X-Action: quarantine', /^Yes, score=0\.0 forced=true$/],
    ['X-Action: discard', /^250 /],
    ['X-Action: phishing', /^No, /],
  ] as const)
    assert.match(await judge(letter(field)), outcome, field);
  const counts = { clean: 3, junk: 2, quarantined: 1, discarded: 1, refused: 1, deferred: 1, unjudged: 0 };
  assert.deepEqual(filter.report()?.messages, counts);
  const words = events.map((event) => event.split(' ').at(-1));
  assert.deepEqual(words, ['refused', 'deferred', 'quarantined', 'discarded', 'ignored']);
});

test('rspamd: too large for clamd: passes or waits, and is a fault for some minutes', { skip }, async () => {
  const { judge, filter, settings, clock } = filterStory();
  const large = attached('a'.repeat(SCANNED_BYTES) + VIRUS.text);
  assert.equal(await judge(large), CLEAN);
  settings.defersUnfiltered = true;
  assert.match(await judge(large), /^451 4\.7\.0 .*viruses/);
  assert.equal(await judge(attached('small')), CLEAN);
  await filter.probe();
  assert.match(filter.report()?.scanFault ?? '', /^for a message in the last 5 minutes: Limits Exceeded/);
  assert.deepEqual(filter.report()?.failures, { filter: 0, 'virus-scan': 2 });
  await clock.advance(spamFilterLimits.missedMs);
  assert.equal(filter.report()?.scanFault, null);
});

test('rspamd: it hangs, or clamd does: a fault, and mail waits if that is wanted', { skip }, async () => {
  const { judge, filter, settings } = filterStory();
  settings.defersUnfiltered = true;
  for (const [program, part, fault] of [
    ['clamd', 'scanFault', /the scanner does not answer/],
    ['rspamd', 'fault', /no response within 10 s/],
  ] as const) {
    rspamd.signal(program, 'SIGSTOP');
    try {
      const [heard] = await Promise.all([judge(attached(program)), filter.probe()]);
      assert.match(heard, /^451 4\.7\.0 /, program);
      assert.match(filter.report()?.[part] ?? '', fault);
    } finally {
      rspamd.signal(program, 'SIGCONT');
    }
    await until('the fault is over', () => filter.probe().then(() => filter.report()?.[part] === null));
  }
});

function areTracked(demo: Demo, events: readonly RegExp[]) {
  return until('the tracking log has verdicts and folders', async () => {
    const rows = await demo.cmdlet('Get-MessageTrackingLog');
    const text = rows.map((row) => [row['EventId'], row['Folder'], row['Verdict'], row['Detail']].join(' ')).join('\n');
    for (const event of events) assert.match(text, event);
    return true;
  });
}

async function followAdvice(t: TestContext, demo: Demo): Promise<void> {
  await demo.cmdlet('Set-InternetConfig', { Fqdn: 'mail.example.test', DnsServers: [rspamd.dnsAddress] });
  const nowhere = `http://127.0.0.1:${await freePort()}`;
  const browser = await openBrowser();
  t.after(() => browser.close());
  await withConsole(t, { demo, browser }, async (page) => {
    const trouble = (title: string) =>
      page.getByRole('listitem').filter({ has: page.getByRole('heading', { name: title }) });
    const unfiltered = trouble('Mail is not filtered for spam');
    await unfiltered.getByText('Details').click();
    await unfiltered.getByText(/If a gateway filters the mail, give -SpamFilter none/).waitFor();
    await unfiltered.getByRole('link', { name: 'Set-TransportConfig' }).waitFor();
    await follow(page, mouseOn(), 'Spam');
    await doJob(page, mouseOn(), {
      button: 'Edit spam filter',
      typed: { 'rspamd URL': 'none', 'Controller URL': nowhere },
      line: `Set-TransportConfig -SpamFilter none -SpamFilterController ${nowhere}`,
      done: 'Settings saved.',
    });
    await follow(page, mouseOn(), 'Overview');
    await trouble('The spam filter does not learn').getByRole('link', { name: 'Set-TransportConfig' }).waitFor();
    await unfiltered.waitFor({ state: 'detached' });
  });
}

test('rspamd: beside a cluster', { skip }, async (t) => {
  const demo = await Demo.start({ users: 1, takeover: 'long' });
  t.after(() => demo.stop());
  const { address, ports, users } = demo.description;
  const apiToken = readFileSync(join(demo.folder, 'admin', 'token'), 'utf8').trim();
  const [user] = users;
  assert.ok(user !== undefined);
  const imap = await ImapClient.open(address, ports.imap);
  t.after(() => imap.close());
  await imap.login(user.address, user.password);
  const send = async (text: string): Promise<string> => {
    const client = await RawSmtpClient.connect(ports.smtp);
    await client.reply();
    await client.ask('EHLO mx.outside.test');
    return sendMessage(client, text, [user.address.replace('@', '+tag@')]).finally(() => client.close());
  };
  const countIn = async (folder: string) =>
    Number(/MESSAGES (\d+)/.exec((await imap.ok(`STATUS ${folder} (MESSAGES)`)).untagged[0]?.text ?? '')?.[1]);
  const checkSays = (name: string, result: string | undefined) =>
    until(`${name}: ${result}`, async () => {
      const rows = await demo.cmdlet('Test-ReplicationHealth');
      return rows.find((row) => row['Check'] === name)?.['Result'] === result;
    });
  /** Of all hosts together. */
  const metric = async (name: string, label: string) => {
    const headers = { authorization: `Bearer ${apiToken}` };
    const page = await (await fetch(`http://${address}:${ports.api}/metrics`, { headers })).text();
    const samples = [...page.matchAll(new RegExp(`^holdfast_${name}\\{.*"${label}"\\} (\\d+)$`, 'gm'))];
    return samples.length === 0 ? Number.NaN : samples.reduce((sum, [, value]) => sum + Number(value), 0);
  };
  const metricIs = (name: string, label: string, value: number) =>
    until(`${name} ${label} is ${value}`, async () => (await metric(name, label)) === value);
  const set = (parameters: Record<string, string>) => demo.cmdlet('Set-TransportConfig', parameters);
  await t.test('the console says that nothing filters, then that nothing learns, and leads to the settings', (own) =>
    followAdvice(own, demo),
  );
  await set({ SpamFilter: rspamd.url, SpamFilterController: rspamd.controllerUrl, SpamFilterPassword: 'wrong' });
  await checkSays('SpamFilter', 'Passed');

  await t.test('a virus is refused by its name; what is discarded or quarantined is not in the inbox', async () => {
    assert.match(await send(attached(VIRUS.text)), new RegExp(`^550 5.7.1 The message has a virus: ${VIRUS.name}`));
    for (const field of ['X-Action: discard', 'X-Action: quarantine', 'X-Points: 9'])
      assert.match(await send(letter(field)), /^250 /);
    assert.deepEqual([await countIn('INBOX'), await countIn('Junk')], [0, 2]);
    await imap.ok('SELECT Junk');
    assert.match((await imap.ok('FETCH 2 ENVELOPE')).untagged[0]?.text ?? '', /"\*\*\* SPAM \*\*\* offer"/);
    await metricIs('viruses_total', 'hub', 1);
    await metricIs('spam_filter_messages_total', 'discarded', 1);
    await until('the log tells', () => /Test\.Virus[\s\S]*is discarded/.test(demo.hostLog(HUB)));
    await until('it knows the recipient as it was written', () => rspamd.log().includes('+tag@'));
    await areTracked(demo, [
      /^REJECT .*virus/m,
      /^REJECT .*discarded/m,
      /^RECEIVE .*spam: Yes, score=9/m,
      /^DELIVER Junk/m,
      /^RULE .*in Junk, because the spam filter has given it [\d.]+ points.*AS_ASKED/m,
    ]);
  });

  await t.test(
    'Junk teaches it; a wrong password fails a check and delays the lesson; a short message is declined',
    async () => {
      const words = Array.from({ length: 30 }, (_, index) => `word${'abc'.repeat(index % 5)}${index}`).join(' ');
      await send(letter('Message-ID: <1@outside.test>', words));
      await imap.ok('SELECT INBOX');
      const teach = async (command: string, result: string, lessons: number) => {
        await imap.ok(command);
        await metricIs('spam_lessons_total', result, lessons);
      };
      await imap.ok('MOVE 1 Junk');
      await until('the lesson fails', async () => (await metric('spam_lessons_total', 'failed')) > 0);
      await checkSays('SpamTraining', '*FAILED*');
      await until('the log tells', () => demo.hostLog(HUB).includes('rejects the password'));
      assert.deepEqual(rspamd.learned(), { spam: 0, ham: 0 });
      await set({ SpamFilterPassword: CONTROLLER_PASSWORD });
      await metricIs('spam_lessons_total', 'taught', 1);
      assert.deepEqual(rspamd.learned(), { spam: 1, ham: 0 });
      await imap.ok('SELECT Junk');
      await teach('COPY * INBOX', 'taught', 2);
      assert.equal(rspamd.learned().ham, 1, 'it has learned better');
      await teach('COPY 1 INBOX', 'declined', 1);
      await checkSays('SpamTraining', 'Passed');
    },
  );

  await t.test('clamd or rspamd is down: a check and a metric say so; mail passes, or waits', async () => {
    for (const [program, check, part] of [
      ['clamd', 'VirusScan', 'virus-scan'],
      ['rspamd', 'SpamFilter', 'filter'],
    ] as const) {
      await rspamd.end(program);
      await checkSays(check, '*FAILED*');
      await metricIs('spam_filter_failed', part, 1);
      assert.match(await send(attached(program)), /^250 /);
      await set({ SpamFilterFailureAction: 'Defer' });
      assert.match(await send(attached(program)), /^451 4\.7\.0 /, 'a setting holds when its command returns');
      await set({ SpamFilterFailureAction: 'Pass' });
      assert.match(await send(attached(program)), /^250 /);
      await rspamd.begin(program);
      await metricIs('spam_filter_failed', part, 0);
    }
    await checkSays('SpamFilter', 'Passed');
    await checkSays('VirusScan', undefined);
  });
});
