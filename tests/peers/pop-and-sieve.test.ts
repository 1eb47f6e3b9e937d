/** POP3 and ManageSieve on a real cluster, with the programs that people use for them. The tests follow each other. */
import assert from 'node:assert/strict';
import { X509Certificate } from 'node:crypto';
import { once } from 'node:events';
import { readFileSync, writeFileSync } from 'node:fs';
import { connect, createServer } from 'node:net';
import { join } from 'node:path';
import { after, before, test } from 'node:test';
import { connect as connectSecurely } from 'node:tls';
import { HANG_LIMIT_MS } from '../../src/base/testing/hang-limit.ts';
import { RawClient } from '../../src/base/testing/raw-client.ts';
import { identityFolders, readIdentity, writeIdentity } from '../../src/platform/certificates/identity.ts';
import { SERVER_ADDRESS, SERVER_NAME } from '../../src/tools/demo/specification.ts';
import { Demo, HUB, NODES } from '../support/demo.ts';
import { ImapClient } from '../support/imap-client.ts';
import { LineSocket } from '../support/line-socket.ts';
import { runHoldfast, runProgram } from '../support/program.ts';
import { skipWithout } from '../support/skip-without.ts';
import { waitFor } from '../support/wait.ts';
import { authorityOf, inFolder } from './reading-clients.ts';

const SMALL = 'Subject: small\r\n\r\n.\r\n..two dots\r\nthe end\r\n';
const LARGE = `Subject: large\r\n\r\n${'.a line with a dot\r\n'.repeat(150_000)}`;

let demo: Demo;

before(async () => {
  demo = await Demo.start({ users: 4, frontEnds: 'all' });
});
after(() => demo?.stop());

const user = (number: number): string => `user${number}@example.test`;

async function curl(number: number, url: string, more: readonly string[] = [], input = ''): Promise<string> {
  const login = ['--user', `${user(number)}:demo`, '--cacert', authorityOf(demo), '--ssl-reqd'];
  const { code, stdout, stderr } = await runProgram('curl', ['-sS', ...login, ...more, url], { input });
  assert.equal(code, 0, stderr);
  return stdout.toString();
}

async function upload(number: number, ...messages: readonly string[]): Promise<void> {
  const { address, ports } = demo.description;
  const socket = await LineSocket.open(address, ports.imap, HANG_LIMIT_MS);
  const literals = messages.map((text) => ` {${text.length}+}\r\n${text}`).join('');
  socket.write(`a LOGIN ${user(number)} demo\r\nb APPEND INBOX${literals}\r\n`);
  const lines = [await socket.readLine(), await socket.readLine(), await socket.readLine()];
  assert.match(lines[2] ?? '', /^b OK/);
  socket.destroy();
}

/** Each command is answered with one line. */
async function popClient(number: number, address = demo.description.address) {
  const socket = await LineSocket.open(address, demo.description.ports.pop3, HANG_LIMIT_MS);
  const ask = (line: string): Promise<string> => {
    socket.write(`${line}\r\n`);
    return socket.readLine();
  };
  await socket.readLine();
  await ask(`USER ${user(number)}`);
  assert.match(await ask('PASS demo'), /^\+OK/);
  return { socket, ask };
}

/** Asks, and returns the first line of the answer. */
async function sieveClient(number: number): Promise<(line: string) => Promise<string>> {
  const socket = await LineSocket.open(demo.description.address, demo.description.ports.sieve, HANG_LIMIT_MS);
  for (let line = ''; !line.startsWith('OK');) line = await socket.readLine();
  const ask = (line: string): Promise<string> => {
    socket.write(`${line}\r\n`);
    return socket.readLine();
  };
  assert.match(await ask(`AUTHENTICATE "PLAIN" "${btoa(`\0${user(number)}\0demo`)}"`), /^OK/);
  return ask;
}

/** Its exit code, and what it has delivered. It remembers UIDLs in `folder`. */
async function fetchmail(folder: string, number: number, options: string): Promise<[number | null, string]> {
  const [control, mail] = [join(folder, 'fetchmailrc'), join(folder, 'mail')];
  const server = `poll ${SERVER_NAME} via ${demo.description.address} protocol pop3 uidl`;
  const [port, tls] = options.includes('ssl ')
    ? [demo.description.ports.pop3s, '']
    : [demo.description.ports.pop3, 'sslproto tls1.2+'];
  const trust = `sslcertck sslcertfile ${authorityOf(demo)} sslcommonname ${SERVER_NAME}`;
  const account = `user "${user(number)}" password demo ${tls} ${options} ${trust} mda "cat >> ${mail}"`;
  writeFileSync(control, `set invisible\n${server} service ${port} ${account}\n`, { mode: 0o600 });
  writeFileSync(mail, '');
  const env = { FETCHMAILHOME: folder, HOME: folder };
  const { code, stderr } = await runProgram('fetchmail', ['-f', control, '--pidfile', join(folder, 'pid')], { env });
  assert.ok(code === 0 || code === 1, stderr);
  return [code, readFileSync(mail, 'utf8')];
}

const asDelivered = (text: string): string => text.replaceAll('\r\n', '\n');

test('ManageSieve: before the login, where webmail reads the capabilities: enotify is announced', async () => {
  const socket = await LineSocket.open(demo.description.address, demo.description.ports.sieve, HANG_LIMIT_MS);
  const lines = [await socket.readLine(), await socket.readLine(), await socket.readLine()];
  socket.destroy();
  assert.match(lines.join('\n'), / enotify .*\n"NOTIFY" "mailto"/s);
});

test('pop3: curl lists, reads and deletes, by STLS and inside TLS, at the moving address too', {
  skip: skipWithout(['curl']),
}, async () => {
  await upload(1, SMALL, LARGE);
  const { address, ports } = demo.description;
  assert.match(demo.output, new RegExp(`POP3S +${address}:${demo.basePort + 995}\n`));
  const [plain, secure] = [`pop3://${address}:${ports.pop3}`, `pop3s://${address}:${ports.pop3s}`];
  assert.equal(await curl(1, plain), `1 ${SMALL.length}\r\n2 ${LARGE.length}\r\n`);
  assert.equal(await curl(1, `${plain}/1`, ['--sasl-ir']), SMALL);
  assert.ok((await curl(1, `${secure}/2`)) === LARGE);
  assert.equal(await curl(1, secure, ['-X', 'TOP 2 1']), 'Subject: large\r\n\r\n.a line with a dot\r\n');
  await curl(1, `${secure}/2`, ['-X', 'DELE', '-I']);
  const moving = `pop3s://${SERVER_ADDRESS}:${ports.pop3s}`;
  assert.equal(await waitFor('the moving address serves', () => curl(1, moving)), `1 ${SMALL.length}\r\n`);
});

const RULES =
  'require "fileinto";\r\n# Grüße\r\nif header :contains "subject" "offer" {\r\n  fileinto "Junk";\r\n}\r\n';

/** With the password on its standard input. */
async function sieveConnect(...words: readonly string[]): Promise<{ code: number | null; said: string }> {
  const { address, ports } = demo.description;
  const server = ['--nosrv', '-s', address, '-p', `${ports.sieve}`, '--noclearchan'];
  const trust = ['--tlscafile', authorityOf(demo), '--tlshostname', SERVER_NAME];
  const login = ['-u', user(1), '-m', 'PLAIN', '--passwordfd', '0'];
  const { code, stdout, stderr } = await runProgram('sieve-connect', [...server, ...trust, ...login, ...words], {
    input: 'demo\n',
  });
  return { code, said: `${stdout.toString()}${stderr}` };
}

test('managesieve: sieve-connect checks, uploads, activates, downloads and deletes a script, after STARTTLS', {
  skip: skipWithout(['sieve-connect']),
}, async () => {
  await inFolder(async (folder) => {
    const [good, bad, back] = [join(folder, 'good'), join(folder, 'bad'), join(folder, 'back')];
    writeFileSync(good, RULES);
    writeFileSync(bad, 'keep;\r\nnonsense;\r\n');
    const succeeds = async (...words: string[]): Promise<string> => {
      const { code, said } = await sieveConnect(...words);
      assert.equal(code, 0, said);
      return said;
    };
    const named = ['--remotesieve', 'my rules'];
    await succeeds('--checkscript', '--localsieve', good);
    assert.match((await sieveConnect('--upload', '--localsieve', bad, ...named)).said, /line 2/i);
    await succeeds('--upload', '--localsieve', good, ...named);
    await succeeds('--activate', ...named);
    assert.match(await succeeds('--list'), /^"my rules" ACTIVE\s*$/);
    await succeeds('--download', '--localsieve', back, ...named);
    assert.equal(asDelivered(readFileSync(back, 'utf8')).trim(), asDelivered(RULES).trim());
    assert.match((await sieveConnect('--delete', ...named)).said, /ACTIVE/);
    await succeeds('--deactivate');
    await succeeds('--delete', ...named);
    assert.equal((await succeeds('--list')).trim(), '');
  });
});

const NET_SIEVE = `
require 'Net/Sieve.php';
[, $address, $port, $authority, $name, $user, $script] = $argv;
$sieve = new Net_Sieve();
$shown = fn($result) => is_a($result, 'PEAR_Error') ? $result->getMessage() : $result;
echo json_encode(array_map($shown, [
  $sieve->connect($address, $port, ['ssl' => ['cafile' => $authority, 'peer_name' => $name]], true),
  $sieve->login($user, 'demo'),
  $sieve->hasExtension('vacation'),
  $sieve->haveSpace('ü "1"', 100),
  $sieve->installScript('ü "1"', $script, true),
  $sieve->listScripts(),
  $sieve->getActive(),
  $sieve->getScript('ü "1"'),
  $sieve->setActive(''),
  $sieve->removeScript('ü "1"'),
  $sieve->installScript('bad', "keep;\\r\\nnonsense;"),
  $sieve->disconnect(),
]));`;

test("managesieve: Net_Sieve, which is Roundcube's, does the same at the moving address", {
  skip: skipWithout(['php8.2']),
}, async () => {
  const place = [SERVER_ADDRESS, `${demo.description.ports.sieve}`, authorityOf(demo), SERVER_NAME];
  const { stdout, stderr } = await runProgram('php8.2', [
    '-d',
    'display_errors=stderr',
    '-r',
    NET_SIEVE,
    '--',
    ...place,
    user(1),
    RULES,
  ]);
  assert.match(stdout.toString(), /^\[/, stderr);
  const results = JSON.parse(stdout.toString()) as unknown[];
  assert.match(String(results.splice(-2, 1)[0]), /line 2/i);
  assert.deepEqual(results, [true, true, true, true, true, ['ü "1"'], 'ü "1"', `${RULES}\r\n`, true, true, true]);
});

test('pop3: fetchmail keeps mail on the server and gets nothing twice, through a move and a takeover; then deletes it', {
  skip: skipWithout(['fetchmail']),
}, async () => {
  await upload(2, SMALL, LARGE);
  await upload(3, SMALL, SMALL);
  await inFolder(async (folder) => {
    const [, first] = await fetchmail(folder, 2, 'keep');
    assert.ok(first === asDelivered(SMALL + LARGE), first.slice(0, 300));
    await demo.cmdlet('New-StorageGroup', { Identity: 'Second' });
    await demo.cmdlet('Move-Mailbox', { Identity: [user(2)], TargetDatabase: 'Second' });
    assert.deepEqual(await fetchmail(folder, 2, 'keep'), [1, '']);

    const active = await demo.waitUntilHealthy(3);
    const { ask } = await popClient(3);
    const id = await ask('UIDL 2');
    await ask('DELE 1');
    const sieve = await sieveClient(3);
    assert.match(await sieve('PUTSCRIPT "before" "keep;"'), /^OK/);
    await demo.kill(active);
    assert.match(await sieve('RENAMESCRIPT "before" "after"'), /^OK/);
    assert.equal(await sieve('LISTSCRIPTS'), '"after"');
    assert.deepEqual([await ask('UIDL 2'), await ask('STAT')], [id, `+OK 1 ${SMALL.length}`]);
    assert.equal(await ask('QUIT'), '+OK Goodbye');
    assert.equal((await demo.cmdlet('Get-RecoverableItems', { Identity: user(3) })).length, 1);

    await waitFor('the second storage group is served', () => upload(2, SMALL).then(() => true));
    assert.deepEqual(await fetchmail(folder, 2, 'keep'), [0, asDelivered(SMALL)]);
    const [, all] = await fetchmail(folder, 2, 'ssl fetchall nokeep');
    assert.ok(all === asDelivered(SMALL + LARGE + SMALL));
    assert.equal(await (await popClient(2)).ask('STAT'), '+OK 0 0');
  });
});

test('pop3 and managesieve: behind a load balancer the PROXY header is read', async () => {
  const { address, ports } = demo.description;
  const localAddress = '127.0.0.77';
  await demo.cmdlet('Set-InternetConfig', { ProxyAddresses: [localAddress] });
  for (const [port, goodbye] of [
    [ports.pop3, 'QUIT'],
    [ports.sieve, 'LOGOUT'],
  ] as const) {
    const client = new RawClient(connect({ host: address, port, localAddress }));
    await client.send(`PROXY TCP4 192.0.2.7 ${address} 40000 ${port}\r\n${goodbye}\r\n`);
    assert.match(await client.untilEnd(), /OK "?Goodbye/);
  }
});

test('pop3: the certificate is renewed: clients are shown the new one', async () => {
  const { address, ports } = demo.description;
  const renewed = readIdentity(join(demo.hostFolder(NODES[0]), identityFolders.clients));
  const isShown = async (): Promise<boolean> => {
    const socket = connectSecurely({ host: address, port: ports.pop3s, ca: renewed.ca, servername: SERVER_NAME });
    await once(socket, 'secureConnect');
    const { fingerprint256 } = socket.getPeerCertificate();
    socket.destroy();
    return fingerprint256 === new X509Certificate(renewed.certificate).fingerprint256;
  };
  assert.equal(await isShown(), false);
  writeIdentity(join(demo.hostFolder(HUB), identityFolders.clients), renewed);
  await waitFor('the new certificate is shown', async () => (await isShown()) || undefined);
});

test('managesieve: turned off: its port closes, and POP3 stays', async () => {
  await demo.cmdlet('Set-ManageSieveSettings', { Enabled: false });
  await assert.rejects(sieveClient(1));
  (await popClient(1)).socket.destroy();
});

test('pop3: the password is changed: the session ends, with nothing deleted', async () => {
  await upload(4, SMALL);
  const { ask, socket } = await popClient(4);
  await ask('DELE 1');
  await demo.cmdlet('Set-Mailbox', { Identity: user(4), Password: 'a new password' });
  assert.match(await socket.readLine(), /^-ERR \[SYS\/TEMP\] The account has changed/);
  assert.equal((await demo.cmdlet('Get-Mailbox', { Identity: user(4) }))[0]?.['ItemCount'], 2, 'with the notice');
});

test('pop3: turned off, and on while another program has its port: IMAP stays, status says so, and it opens later', async () => {
  const { address, ports } = demo.description;
  const imap = await ImapClient.open(address, ports.imap);
  await imap.login(user(1), 'demo');
  const hubFaults = async () => {
    const rows = await demo.cmdlet('Test-ReplicationHealth');
    return String(rows.find((row) => row['Server'] === HUB && row['Check'] === 'ClientAccess')?.['Error']);
  };
  await demo.cmdlet('Set-PopSettings', { Enabled: false });
  const other = createServer((socket) => socket.destroy()).listen(ports.pop3, address);
  await once(other, 'listening');
  const { stdout, stderr } = await runHoldfast(['Set-PopSettings', '-Enabled:true', '--data', demo.folder]);
  const fault = new RegExp(`POP3 at ${address}:${ports.pop3}: another program has the port`);
  assert.match(`${stdout.toString()}${stderr}`, fault);
  assert.match(await hubFaults(), fault);
  await once(other.close(), 'close');
  (await waitFor('the port is open', () => popClient(1))).socket.destroy();
  await waitFor('status is good', async () => (fault.test(await hubFaults()) ? undefined : true));
  await imap.ok('NOOP');
  imap.close();
});
