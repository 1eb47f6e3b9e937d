/**
 * Two nodes, each with Debian's rspamd and a Redis on its own loopback, formed by `setup` and `join`. The other hub
 * cannot reach them except through the cluster.
 */
import assert from 'node:assert/strict';
import { mkdirSync } from 'node:fs';
import { join } from 'node:path';
import { type TestContext, test } from 'node:test';
import { MIB } from '../../src/base/units.ts';
import { Daemon } from '../support/daemon.ts';
import { NetworkLab, skipWithoutLab } from '../support/network-lab.ts';
import { quickOptions, RSPAMD, TOP_LEVEL_DOMAINS } from '../support/packaged-rspamd.ts';
import { HOLDFAST, runProgram } from '../support/program.ts';
import { skipWithout } from '../support/skip-without.ts';
import { waitFor } from '../support/wait.ts';

const RUNS = /It runs until this command is stopped/;
const USERS = ['anna', 'bo'] as const;
const PASSWORD = 'a mailbox password';
/** The test pattern that every spam filter rejects. */
const GTUBE = 'XJS*C4JDBQADN1.NSBN3*2IDNEN*GTUBE-STANDARD-ANTI-UBE-TEST-EMAIL*C.34X';

function machineIn(t: TestContext, lab: NetworkLab, name: string, address: string) {
  lab.addMachine(name, [{ card: 'eth0', bridge: 'lan', addresses: [`${address}/24`] }]);
  const place = { address, within: ['ip', 'netns', 'exec', lab.space(name)] };
  const [host, rspamd, redis] = [new Daemon(t, place), new Daemon(t, place), new Daemon(t, place)];
  const output = async (words: readonly string[], input = ''): Promise<string> => {
    const { stdout, stderr } = await runProgram('env', [...place.within, ...words], { input });
    return stdout.toString() + stderr;
  };
  const passwords = host.write('passwords', `a console password\n${PASSWORD}\n`);
  const wordsOf = (line: string) => [
    'sh',
    '-c',
    `exec "$0" ${line} --data ${host.folder}/data <${passwords}`,
    HOLDFAST,
  ];
  const curl = (words: readonly string[], input = '') => output(['curl', '--insecure', '-sS', ...words], input);
  const imap = (user: string, path: string, words: readonly string[], input = '') =>
    curl(['--user', `${user}@example.org:${PASSWORD}`, `imaps://${address}/${path}`, ...words], input);
  mkdirSync(join(rspamd.folder, 'local.d'));
  rspamd.write('local.d/options.inc', quickOptions(rspamd.write('tld.dat', TOP_LEVEL_DOMAINS)));
  const startRspamd = async (): Promise<void> => {
    const folders = ['DBDIR', 'RUNDIR', 'LOGDIR', 'LOCAL_CONFDIR'].map((each) => `--var=${each}=${rspamd.folder}`);
    await rspamd.start([...RSPAMD, ...folders], /^/);
    for (const port of [11333, 11334])
      await waitFor('rspamd answers', async () => assert.match(await curl([`127.0.0.1:${port}/ping`]), /pong/) ?? true);
  };
  return {
    name,
    host,
    rspamd,
    redis,
    imap,
    startRspamd,
    connectRedis: () => rspamd.write('local.d/classifier-bayes.conf', 'servers = "127.0.0.1";\n'),
    startRedis: () => redis.start(['redis-server', '--bind', '127.0.0.1', '--save', ''], /Ready to accept/),
    start: (line: string, ready = RUNS) => host.start(wordsOf(line), ready),
    run: (line: string) => output(wordsOf(line)),
    /** The numbers of spam and of ham messages that its classifier has learned. */
    learned: async () =>
      (await output(['redis-cli', 'HMGET', 'RS', 'learns_spam', 'learns_ham'])).split('\n', 2).map(Number),
    /** Returns curl's complaint, if the hub does not accept the message. */
    receive: (text: string) =>
      curl(
        [`smtp://${address}`, '--mail-from', 'x@outside.test', '--mail-rcpt', 'anna@example.org', '-T', '-', '-v'],
        text,
      ),
    upload: (user: string, text: string) => imap(user, 'INBOX', ['-T', host.write('upload.eml', text)]),
  };
}

type Machine = ReturnType<typeof machineIn>;

function letter(subject: string, words = 40): string {
  const text = Array.from({ length: words }, (_, index) => `${subject}word${index}`).join('\r\n');
  return `Subject: ${subject}\r\nMessage-ID: <${subject}@outside.test>\r\n\r\n${text}\r\n`;
}

/** Waits until the checks about spam that fail are exactly these, as `server check error`. */
function untilFailing(asked: Machine, ...wanted: RegExp[]) {
  return waitFor(`these checks fail: ${wanted.join()}`, async () => {
    const rows = JSON.parse(await asked.run('Test-ReplicationHealth -Format Json')) as Record<string, string>[];
    const lines = rows.map((row) => `${row['Server']} ${row['Check']} ${row['Error']}`);
    const ofSpam = lines.filter((line) => /^\S+ Spam/.test(line));
    const failed = ofSpam.filter((line) => !line.endsWith(' null'));
    assert.ok(ofSpam.length === 4 && failed.length === wanted.length, ofSpam.join('\n'));
    for (const [index, pattern] of wanted.entries()) assert.match(failed[index] ?? '', pattern);
    return true;
  });
}

function untilLearned(machine: Machine, spam: number, ham: number) {
  return waitFor(
    `${machine.name} has learned`,
    async () => assert.deepEqual(await machine.learned(), [spam, ham]) ?? true,
  );
}

/** Repeated until the user's storage group is served. */
async function file(at: Machine, user: string, subject: string, from: string, to: string): Promise<void> {
  await waitFor(`${subject} is in ${to}`, async () => {
    const [uid] = (await at.imap(user, from, ['-X', `UID SEARCH SUBJECT ${subject}`])).match(/(?<=SEARCH )\d+/) ?? [];
    if (uid !== undefined) await at.imap(user, from, ['-X', `UID MOVE ${uid} ${to}`]);
    return /SEARCH \d/.test(await at.imap(user, to, ['-X', `SEARCH SUBJECT ${subject}`])) || undefined;
  });
}

async function formCluster(node1: Machine, node2: Machine, witness: Machine): Promise<void> {
  await node1.start('setup --domain example.org --admin anna --host node1 --address 192.0.2.11 --takeover-time 8s');
  assert.match(node1.host.output, /Warning: this machine has no rspamd, so mail is not filtered/);
  assert.match(await node1.run('Test-ReplicationHealth -Quiet'), /SpamProtection +\*FAILED\* +no filter scans/);
  const [forWitness, forNode] = node1.host.output.match(/join \w{20,}/g) ?? [];
  await witness.start(`${forWitness} --name witness1`);
  assert.doesNotMatch(witness.host.output, /rspamd/);
  await Promise.all([node2.startRedis(), node2.startRspamd()]);
  await node2.start(`${forNode} --name node2`);
  assert.match(node2.host.output, /filtered by this machine's rspamd\nWarning: it cannot learn .* has no Redis/);
  assert.equal(await node1.run('New-Mailbox bo@example.org -Password "a mailbox password" >/dev/null'), '');
  for (const user of USERS)
    for (const subject of ['one', 'two', 'three', 'four']) await node1.upload(user, letter(user + subject));
}

test('spam filters: one on each node', {
  skip: skipWithoutLab() || skipWithout(['rspamd', 'redis-server', 'curl']),
}, async (t) => {
  const lab = new NetworkLab(['lan']);
  t.after(() => lab.remove());
  const node1 = machineIn(t, lab, 'node1', '192.0.2.11');
  const node2 = machineIn(t, lab, 'node2', '192.0.2.12');
  await formCluster(node1, node2, machineIn(t, lab, 'witness1', '192.0.2.10'));

  await t.test("a hub without rspamd uses the other hub's, also for a large message", async () => {
    const relayed = /^node1 SpamFilter .*The filter of node2 scans/;
    await untilFailing(node1, relayed, /^node1 SpamTraining .*ECONNREFUSED/, /^node2 SpamTraining .*no Redis/);
    assert.match(await node1.receive(`Subject: test\r\n\r\n${GTUBE}\r\n`), /^< 550 5\.7\.1 /m);
    const attachment = `${'A'.repeat(76)}\r\n`.repeat(Math.ceil((3 * MIB) / 78));
    const part = (type: string, text: string) => `--b\r\nContent-Type: ${type}\r\n\r\n${text}\r\n`;
    const parts = `${part('application/octet-stream', attachment)}${part('text/plain', GTUBE)}--b--\r\n`;
    const large = `Subject: large\r\nContent-Type: multipart/mixed; boundary=b\r\n\r\n${parts}`;
    assert.match(await node1.receive(large), /^< 550 5\.7\.1 .*Gtube/m);
  });

  await t.test('lessons wait for a filter that cannot learn yet, and a short message is no fault', async () => {
    await node1.upload('anna', letter('short', 1));
    for (const subject of ['short', 'annaone', 'annatwo']) await file(node1, 'anna', subject, 'INBOX', 'Junk');
    for (const node of [node1, node2]) node.connectRedis();
    await Promise.all([node1.startRspamd(), node2.startRspamd()]);
    await untilLearned(node2, 2, 0);
    await untilFailing(node1, /^node1 SpamTraining .*redis server .*Connection refused/);
    await node1.startRedis();
    await untilLearned(node1, 2, 0);
    await untilFailing(node1);
  });

  await t.test(
    'users train while a node is off: both filters end with every lesson, but not a purged one',
    async () => {
      await node1.rspamd.stop();
      await file(node1, 'bo', 'boone', 'INBOX', 'Junk');
      await node1.host.stop();
      await file(node2, 'anna', 'annaone', 'Junk', 'INBOX');
      for (const subject of ['botwo', 'bothree', 'bofour']) await file(node2, 'bo', subject, 'INBOX', 'Junk');
      await untilLearned(node2, 5, 1);
      await file(node2, 'bo', 'botwo', 'Junk', 'INBOX');
      await file(node2, 'bo', 'bothree', 'Junk', 'Trash');
      await untilLearned(node2, 4, 2);
      assert.match(
        await node2.run('Search-Mailbox bo@example.org -Subject bofour -DeleteContent -Confirm:false'),
        /bo@/,
      );
      assert.deepEqual(await node1.learned(), [2, 0]);
      await node1.startRspamd();
      await node1.start('host', /^/);
      await file(node2, 'anna', 'annathree', 'INBOX', 'Junk');
      await untilLearned(node2, 5, 2);
      await untilFailing(node2);
      await untilLearned(node1, 4, 2);
    },
  );

  await t.test('setup is run again: it keeps the choice of an administrator who filters at a gateway', async () => {
    await node2.run('Set-TransportConfig -SpamFilter none -SpamFilterController none');
    assert.doesNotMatch(await node2.run('setup'), /rspamd/);
    assert.match(await node2.run('Get-TransportConfig -Format Json'), /"SpamFilter": ?null/);
    assert.doesNotMatch(await node2.run('Test-ReplicationHealth'), /Spam/);
  });
});
