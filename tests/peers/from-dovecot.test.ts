/**
 * docs/guide/migration-from-dovecot.md as typed, against a real Dovecot with hashed passwords and rules. mbsync and
 * fetchmail sync with Dovecot, and then continue with the cluster as if nothing had happened.
 */
import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { globSync, mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { test } from 'node:test';
import { ImapFlow } from 'imapflow';
import { present } from '../../src/base/assert.ts';
import { MAIL_DOMAIN } from '../../src/tools/demo/specification.ts';
import type { Demo } from '../support/demo.ts';
import { codeLines } from '../support/documents.ts';
import { startDovecot } from '../support/dovecot.ts';
import { freePort } from '../support/free-ports.ts';
import { HOLDFAST, runProgram } from '../support/program.ts';
import { sharedDemo } from '../support/shared-demo.ts';
import { skipWithout } from '../support/skip-without.ts';
import { SmtpClient } from '../support/smtp-client.ts';
import { waitFor } from '../support/wait.ts';

const PAGE = 'docs/guide/migration-from-dovecot.md';
const SCHEMES = { anna: 'SHA512-CRYPT', bo: 'BLF-CRYPT', cy: 'ARGON2ID' };
const RULES = `require ["fileinto", "imapflags"];
if header :contains "subject" "garden" { addflag "\\\\Flagged"; fileinto "Lists/Garden"; }
`;
/** These would change the shared cluster's settings, and run with -WhatIf. */
const ONLY_CHECKED = /Set-InternetConfig|Set-PopSettings/;
/** tests/packages/going-live.test.ts runs these, with a name server and a certificate authority. */
const NEEDS_DNS = /Get-DnsRecord|Enable-AcmeCertificate|Test-Domain/;

type Name = keyof typeof SCHEMES;
/** The ports of Dovecot, or of the cluster. */
interface Server {
  readonly imap: number;
  readonly pop3: number;
  readonly lmtp: number;
}

const addressOf = (name: string) => `${name}@${MAIL_DOMAIN}`;
const passwordOf = (name: Name) => `old-password-of-${name}`;

async function startOldServer(root: string) {
  const homes = join(root, 'old/var/vmail');
  mkdirSync(join(root, 'old/etc/dovecot'), { recursive: true });
  const lines = Object.entries(SCHEMES).map(([name, scheme]) => {
    const words = ['-c', '/dev/null', 'pw', '-s', scheme, '-p', passwordOf(name as Name)];
    mkdirSync(join(homes, MAIL_DOMAIN, name), { recursive: true });
    return `${addressOf(name)}:${execFileSync('doveadm', words, { encoding: 'utf8' }).trim()}::::::\n`;
  });
  writeFileSync(join(root, 'old/etc/dovecot/users'), lines.join(''));
  execFileSync('chown', ['-R', 'mail:mail', homes]);
  const pop3 = await freePort();
  const accounts = `passdb {\n driver = passwd-file\n args = ${root}/old/etc/dovecot/users\n}
userdb {\n driver = static\n args = uid=mail gid=mail home=${homes}/%d/%n\n}`;
  const settings = `protocols = imap lmtp pop3
mail_location = maildir:~/Maildir
mail_fsync = never
namespace inbox {\n inbox = yes\n separator = /\n}
service pop3-login {\n inet_listener pop3 {\n port = ${pop3}\n }\n inet_listener pop3s {\n port = 0\n }\n}
protocol lmtp {\n mail_plugins = sieve\n}
plugin {\n sieve = file:~/sieve;active=~/.dovecot.sieve\n sieve_extensions = +imapflags\n}
`;
  const dovecot = present(await startDovecot(root, [], 'maildir', settings, accounts), 'Dovecot starts');
  dovecot.administer(['sieve', 'put', '-a', '-u', addressOf('anna'), 'rules'], Buffer.from(RULES));
  return { stop: () => dovecot.stop(), ports: { imap: dovecot.imapPort, lmtp: dovecot.lmtpPort, pop3 } };
}

async function deliver({ lmtp: port }: Server, to: string, ...subjects: string[]): Promise<void> {
  const client = new SmtpClient({ address: '127.0.0.1', port, protocol: 'lmtp' });
  for (const subject of subjects) {
    const message = Buffer.from(`From: me@outside.test\r\nSubject: ${subject}\r\n\r\nhello\r\n`);
    const envelope = { sender: 'me@outside.test', recipients: [addressOf(to)] };
    assert.deepEqual(await client.send(envelope, message), ['acknowledged']);
  }
  client.close();
}

async function withImap<T>({ imap: port }: Server, name: Name, work: (client: ImapFlow) => Promise<T>): Promise<T> {
  const auth = { user: addressOf(name), pass: passwordOf(name) };
  const client = new ImapFlow({ host: '127.0.0.1', port, secure: false, doSTARTTLS: false, auth, logger: false });
  await client.connect();
  try {
    return await work(client);
  } finally {
    await client.logout();
  }
}

const subjectsIn = (text: string) => [...text.matchAll(/^Subject: (.*)$/gm)].map(([, subject]) => subject);

/** Anna's mbsync. Returns each local message as `folder: subject`. It fails when a UIDVALIDITY has changed. */
async function mbsync(root: string, { imap }: Server): Promise<string[]> {
  const cwd = join(root, 'mbsync');
  mkdirSync(cwd, { recursive: true });
  const store = `IMAPStore far\nHost 127.0.0.1\nPort ${imap}\nSSLType None\nAuthMechs LOGIN`;
  const config = `${store}\nUser ${addressOf('anna')}\nPass ${passwordOf('anna')}\n
MaildirStore near\nPath ${cwd}/\nInbox ${cwd}/INBOX\nSubFolders Verbatim\n
Channel all\nFar :far:\nNear :near:\nPatterns *\nCreate Near\nExpunge Near\nSyncState *\n`;
  writeFileSync(join(root, 'mbsyncrc'), config);
  const { code, stderr } = await runProgram('mbsync', ['--config', join(root, 'mbsyncrc'), '--all']);
  assert.equal(code, 0, stderr);
  assert.doesNotMatch(stderr, /UIDVALIDITY/);
  return globSync('**/{cur,new}/*', { cwd })
    .map(
      (path) => `${path.replace(/\/(cur|new)\/.*/, '')}: ${subjectsIn(readFileSync(join(cwd, path), 'utf8')).join()}`,
    )
    .sort();
}

/** Bo's fetchmail, which leaves mail on the server. Returns the subjects that this run has downloaded. */
async function fetchmail(root: string, { pop3 }: Server) {
  const [control, mail] = [join(root, 'fetchmailrc'), join(root, 'fetched')];
  const account = `user "${addressOf('bo')}" password ${passwordOf('bo')} sslproto "" keep mda "cat >> ${mail}"`;
  writeFileSync(control, `poll mail via 127.0.0.1 protocol pop3 uidl service ${pop3} ${account}\n`, { mode: 0o600 });
  writeFileSync(mail, '');
  const env = { FETCHMAILHOME: root, HOME: root };
  const { code, stderr } = await runProgram('fetchmail', ['-f', control, '--pidfile', join(root, 'pid')], { env });
  assert.ok(code === 0 || code === 1, stderr);
  return subjectsIn(readFileSync(mail, 'utf8'));
}

/** Types a line of the page, with this machine's paths and domain. */
async function type(demo: Demo, root: string, line: string): Promise<void> {
  const local = line
    .replace('node1# ', '')
    .replace(/(-o|--chown) holdfast/, '$1 root')
    .replaceAll('/srv/old', join(root, 'copy'))
    .replaceAll('old:/', `${root}/old/`)
    .replaceAll('example.org', MAIL_DOMAIN)
    .replace(/^holdfast (.*)/, `'${HOLDFAST}' $1 --data '${demo.folder}'${ONLY_CHECKED.test(line) ? ' -WhatIf' : ''}`);
  const { code, stdout, stderr } = await runProgram('/bin/sh', ['-c', local]);
  assert.equal(code, 0, `${line}: ${stdout.toString()}${stderr}`);
  for (const warning of stderr.match(/^Warning.*/gm) ?? []) assert.match(warning, /script/i, line);
}

test('migration: mbsync and fetchmail continue with their old passwords, and download nothing again', {
  skip:
    skipWithout(['dovecot', 'sieve-test', 'mbsync', 'fetchmail', 'rsync']) ||
    (process.getuid?.() !== 0 && 'needs root'),
}, async (t) => {
  const demo = await sharedDemo(t);
  const root = mkdtempSync(join(tmpdir(), 'holdfast-from-dovecot-'));
  const { ports: old, stop } = await startOldServer(root);
  t.after(() => stop().then(() => rmSync(root, { recursive: true, force: true })));
  await withImap(old, 'anna', async (client) => {
    for (const folder of ['Lists/Garden', 'Bücher', 'Empty']) await client.mailboxCreate(folder);
    await client.mailboxUnsubscribe('Bücher');
  });
  await deliver(old, 'anna', 'gone early', 'one', 'garden one', 'moved later', 'deleted later');
  await deliver(old, 'bo', 'pop one', 'pop two');
  const inInbox = (work: (client: ImapFlow) => Promise<unknown>) =>
    withImap(old, 'anna', (client) => client.mailboxOpen('INBOX').then(() => work(client)));
  await inInbox((client) => client.messageDelete({ subject: 'gone early' }));
  await mbsync(root, old);
  assert.deepEqual(await fetchmail(root, old), ['pop one', 'pop two']);

  let synced: string[] = [];
  for (const { line } of codeLines(PAGE, readFileSync(PAGE, 'utf8'))) {
    if (line.startsWith('node1# ') && !NEEDS_DNS.test(line)) await type(demo, root, line);
    if (!line.startsWith('old# systemctl stop')) continue;
    // The users have worked on since the first import, and the last mail is in no client yet.
    await deliver(old, 'anna', 'two');
    await deliver(old, 'bo', 'pop three');
    await inInbox((client) => client.messageMove({ subject: 'moved later' }, 'Bücher'));
    await inInbox((client) => client.messageDelete({ subject: 'deleted later' }));
    synced = await mbsync(root, old);
    assert.deepEqual(await fetchmail(root, old), ['pop three']);
    await deliver(old, 'bo', 'pop four');
    await stop();
  }
  assert.deepEqual(synced, ['B&APw-cher: moved later', 'INBOX: one', 'INBOX: two', 'Lists/Garden: garden one']);

  const { ports } = demo.description;
  const cluster = { imap: ports.imap, lmtp: ports.lmtp, pop3: present(ports.pop3, 'POP3 is on') };
  assert.deepEqual(await mbsync(root, cluster), synced);
  assert.deepEqual(await fetchmail(root, cluster), ['pop four']);
  await deliver(cluster, 'info', 'garden two');
  await deliver(cluster, 'sales', 'three');
  assert.deepEqual(await mbsync(root, cluster), [...synced, 'INBOX: three', 'Lists/Garden: garden two'].sort());
  assert.deepEqual(await fetchmail(root, cluster), ['three']);

  const folders = await withImap(cluster, 'anna', (client) => client.list());
  const isSubscribed = (name: string) => folders.find(({ path }) => path === name)?.subscribed === true;
  assert.deepEqual(['Empty', 'Lists/Garden', 'Bücher'].map(isSubscribed), [true, true, false]);
  const unused = async () => (await demo.cmdlet('Get-Mailbox', { ImportedPassword: true })).length;
  assert.equal(await unused(), 1);
  await withImap(cluster, 'cy', (client) => client.noop());
  await waitFor('the last hash is replaced', async () => (await unused()) === 0 || undefined);
  await demo.cmdlet('Remove-DistributionGroup', { Identity: addressOf('sales') });
});
