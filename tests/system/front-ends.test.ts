/**
 * The cluster changes while a mail program and a sender are connected. They keep their connections, the front ends keep
 * their processes, and what is new serves at once.
 */
import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { after, test } from 'node:test';
import { HANG_LIMIT_MS } from '../../src/base/testing/hang-limit.ts';
import { runningGroup } from '../../src/tools/demo/processes.ts';
import { Demo, HUB, NODES, otherNode, STORAGE_GROUP } from '../support/demo.ts';
import { ImapClient } from '../support/imap-client.ts';
import { LineSocket } from '../support/line-socket.ts';
import { waitFor } from '../support/wait.ts';

const PASSWORD = 'secret1';

// With the default time, four hosts on a busy machine can lose their leases for longer than a front end keeps a client.
const demo = await Demo.start({ users: 1, frontEnds: 'all', takeover: 'long' });
after(() => demo.stop());
await demo.waitUntilHealthy();
const { address, ports, users } = demo.description;
const [user = assert.fail()] = users;

/** Of hub and access on the host where our two clients are. */
function frontEndProcesses(): readonly string[] {
  const lines = execFileSync('ps', ['-A', '-ww', '-o', 'pid=,args='], { encoding: 'utf8' }).split('\n');
  const isFrontEnd = (line: string): boolean =>
    ['hub', 'access'].some((role) => line.endsWith(` ${role} --data ${demo.hostFolder(HUB)}`));
  return lines.filter(isFrontEnd).map((line) => line.trim().split(' ')[0] ?? '');
}

async function say(line?: string): Promise<string> {
  if (line !== undefined) sender.write(`${line}\r\n`);
  return (await sender.readLine()).slice(0, 3);
}

/** The code of the first refusal, or of the last reply. */
async function send(recipient: string): Promise<string> {
  await say('RSET');
  await say('MAIL FROM:<me@outside.test>');
  const code = await say(`RCPT TO:<${recipient}>`);
  if (code !== '250') return code;
  await say('DATA');
  return await say('Subject: hello\r\n\r\nhello\r\n.');
}

/** As a sender does, who comes again after a 451. */
function sendUntilAnswered(recipient: string): Promise<string> {
  return waitFor(`mail for ${recipient} is put off no more`, async () => {
    const code = await send(recipient);
    return code === '451' ? undefined : code;
  });
}

async function messagesOf(name: string): Promise<number> {
  const client = await ImapClient.open(address, ports.imap);
  try {
    await client.login(name, PASSWORD);
    const { untagged } = await client.ok('STATUS INBOX (MESSAGES)');
    return Number(/MESSAGES (\d+)/.exec(JSON.stringify(untagged))?.[1]);
  } finally {
    client.close();
  }
}

async function newMailbox(name: string, storageGroup: string): Promise<void> {
  await demo.cmdlet('New-Mailbox', { Identity: name, Password: PASSWORD, StorageGroup: storageGroup });
}

/** Neither client ever connects again. */
async function nobodyHasNoticed(): Promise<void> {
  assert.equal(await send(user.address), '250');
  await reader.ok('NOOP');
  assert.deepEqual(frontEndProcesses(), frontEnds);
}

const frontEnds = frontEndProcesses();
assert.ok(frontEnds.length >= 2);
const sender = await LineSocket.open(address, ports.smtp, HANG_LIMIT_MS);
const reader = await ImapClient.open(address, ports.imap);
after(() => {
  sender.destroy();
  reader.close();
});
assert.deepEqual([await say(), await say('HELO outside.test')], ['220', '250']);
await reader.login(user.address, user.password);
await reader.ok('SELECT INBOX');

test('open front ends: a storage group, a domain and settings come: they serve at once', async () => {
  await demo.cmdlet('Add-AcceptedDomain', { DomainName: 'example.org' });
  await demo.cmdlet('Set-ClusterNetwork', { Identity: 'Public', ToleratedHeartbeats: 12 });
  await demo.cmdlet('New-StorageGroup', { Identity: 'Second' });
  await newMailbox('eva@example.org', 'Second');
  assert.deepEqual([await send('eva@example.org'), await sendUntilAnswered('nobody@example.org')], ['250', '550']);
  assert.equal(await messagesOf('eva@example.org'), 1);
  await nobodyHasNoticed();
});

test('open front ends: a storage group goes: mail follows its mailbox', async () => {
  await demo.cmdlet('Move-Mailbox', { Identity: ['eva@example.org'], TargetDatabase: 'First Storage Group' });
  await demo.cmdlet('Remove-StorageGroup', { Identity: 'Second' });
  assert.deepEqual([await send('eva@example.org'), await sendUntilAnswered('nobody@example.org')], ['250', '550']);
  assert.equal(await messagesOf('eva@example.org'), 2);
  await nobodyHasNoticed();
});

test('open front ends: their host has not heard of a storage group and a domain: their mail is put off, then taken', async () => {
  const service = runningGroup(demo.hostFolder(HUB)) ?? assert.fail();
  process.kill(service, 'SIGSTOP');
  try {
    await demo.cmdlet('New-StorageGroup', { Identity: 'Third' });
    await newMailbox('ida@example.test', 'Third');
    await demo.cmdlet('Add-AcceptedDomain', { DomainName: 'example.net' });
    await newMailbox('uwe@example.net', 'Third');
    assert.deepEqual([await send('ida@example.test'), await send('uwe@example.net')], ['451', '451']);
  } finally {
    process.kill(service, 'SIGCONT');
  }
  assert.equal(await sendUntilAnswered('ida@example.test'), '250');
  assert.deepEqual(
    [await sendUntilAnswered('uwe@example.net'), await sendUntilAnswered('a@other.test')],
    ['250', '550'],
  );
  assert.equal(await messagesOf('ida@example.test'), 1);
  await nobodyHasNoticed();
});

test('open front ends: the node that serves dies when a storage group has just been made', async () => {
  await demo.waitUntilHealthy();
  const [first] = await demo.cmdlet('Get-StorageGroup', { Identity: STORAGE_GROUP });
  const active = String(first?.['ActiveCopy']);
  await demo.cmdlet('New-StorageGroup', { Identity: 'Fourth', Machines: [otherNode(active), active] });
  await demo.kill(active);
  await nobodyHasNoticed();
  await newMailbox('ole@example.test', 'Fourth');
  assert.equal(await send('ole@example.test'), '250');
  assert.equal(await messagesOf('ole@example.test'), 1);
});

test('open front ends: a node comes, and a storage group with it: its mail is taken', async () => {
  const third = 'mbx01-node3';
  for (const node of NODES.filter((each) => !demo.isRunning(each))) await demo.startHost(node);
  await demo.waitUntilHealthy();
  await demo.cmdlet('Add-ClusterNode', await demo.addHost(third));
  await demo.cmdlet('New-StorageGroup', { Identity: 'Fifth', Machines: [third, NODES[0]] });
  await newMailbox('pia@example.test', 'Fifth');
  assert.equal(await sendUntilAnswered('pia@example.test'), '250');
  assert.equal(await messagesOf('pia@example.test'), 1);
  await nobodyHasNoticed();
});
