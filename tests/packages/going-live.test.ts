/**
 * docs/guide/setup.md, line by line: three empty machines below systemd get Debian's package, and end as the mail
 * server of a domain that the outside world trusts. A line is typed on the machine of its prompt, and must print what
 * the page shows. Only dpkg stands for apt, and Pebble for Let's Encrypt.
 */
import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { copyFileSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { type TestContext, test } from 'node:test';
import { projectRoot } from '../../scripts/source-tree.ts';
import { codeLines } from '../support/documents.ts';
import { pointersIn } from '../support/name-server.ts';
import { NetworkLab, skipWithoutLab } from '../support/network-lab.ts';
import { quickOptions, RSPAMD, TOP_LEVEL_DOMAINS } from '../support/packaged-rspamd.ts';
import { skipWithout } from '../support/skip-without.ts';
import { waitFor } from '../support/wait.ts';
import { OUTSIDE, OutsideWorld, STRANGER } from './outside-world.ts';
import { folderWithPackage, SystemdMachine, skipWithoutSystemd } from './systemd-machine.ts';

const PAGE = 'docs/guide/setup.md';
const [CONSOLE_PASSWORD, MAILBOX_PASSWORD] = ['a console password', 'a mailbox password'];
const ANNA = ['--user', `anna@example.org:${MAILBOX_PASSWORD}`];
const FENCE = 'echo $HOLDFAST_FENCE_HOST >/shared/disk/fenced';
const ADDRESSES = {
  node1: ['192.0.2.11', '10.10.10.1'],
  node2: ['192.0.2.12', '10.10.10.2'],
  witness1: ['192.0.2.10'],
  outside: [OUTSIDE],
};

type Machines = Record<'node1' | 'node2' | 'witness1', SystemdMachine>;

test('going live: the page leads from three empty machines to a domain that Postfix trusts, also without node1', {
  skip:
    skipWithoutSystemd ||
    skipWithoutLab() ||
    skipWithout(['nsd', 'pebble', 'postfix', 'rspamd', 'redis-server', 'curl']),
}, async (t) => {
  const { lab, world, machines } = await emptyMachines(t);
  await playPage(machines, world);
  await askWebNames(world);
  assert.equal(await exchangeMail(world, 'First'), 'node1');
  await machines.node1.type('install -d -o holdfast disk && chmod 755 .');
  await machines.node1.type(
    `holdfast New-StorageGroup Shared -SharedStoragePath /shared/disk/mail -FenceCommand '${FENCE}'`,
  );

  for (const card of ['eth0', 'eth1']) lab.pull('node1', card);
  await machines.node1.pullPlug();
  assert.equal(await exchangeMail(world, 'Second'), 'node2');
  const first = `SEARCH FROM ${STRANGER} SUBJECT First`;
  assert.match(await world.curl([...ANNA, 'imaps://mail.example.org/INBOX', '-X', first]), /SEARCH \d/);
  await waitFor('the hardened unit has run the fence command', () => machines.node2.type('grep node1 disk/fenced'));
  await askWebNames(world);
  assert.match(await machines.node2.type('holdfast Enable-AcmeCertificate -Renew'), /mail\.example\.org/);
  assert.match(await machines.node2.type('holdfast Search-AdminAuditLog'), /New-DkimKey/);
  const tracked = await machines.node2.type('holdfast Get-MessageTrackingLog -MessageSubject Second');
  assert.match(tracked, /node1[\s\S]*RECEIVE[\s\S]*DELIVER[\s\S]*SEND|RECEIVE[\s\S]*DELIVER[\s\S]*SEND[\s\S]*node1/);
});

async function emptyMachines(t: TestContext) {
  const shared = await folderWithPackage(t);
  packFilter(join(shared, 'filter.tar'));
  const lab = new NetworkLab(['public', 'private']);
  for (const [name, addresses] of Object.entries(ADDRESSES)) {
    const cableOf = (address: string, index: number) => {
      return { card: `eth${index}`, bridge: index === 0 ? 'public' : 'private', addresses: [`${address}/24`] };
    };
    lab.addMachine(name, addresses.map(cableOf));
  }
  const world = new OutsideWorld(t, lab.space('outside'));
  t.after(() => lab.remove());
  await world.start();
  copyFileSync(world.root, join(shared, 'root.crt'));
  copyFileSync(world.pebble.ownCertificate, join(shared, 'pebble.crt'));
  const boot = async (name: string): Promise<SystemdMachine> => {
    const machine = await SystemdMachine.start(t, name, shared, lab.space(name));
    await machine.type(`ip route add default via ${OUTSIDE} && echo nameserver ${OUTSIDE} >/etc/resolv.conf`);
    await machine.type('cp *.crt /usr/local/share/ca-certificates && update-ca-certificates');
    return machine;
  };
  const [node1, node2, witness1] = await Promise.all([boot('node1'), boot('node2'), boot('witness1')]);
  return { lab, world, machines: { node1, node2, witness1 } };
}

function stepsOfPage() {
  const steps: { machine: keyof Machines; line: string; shown: string[] }[] = [];
  for (const { line: text } of codeLines(PAGE, readFileSync(join(projectRoot, PAGE), 'utf8'))) {
    const [, machine, line] = /^(node1|node2|witness1)# (.*)$/.exec(text) ?? [];
    if (line !== undefined) steps.push({ machine: machine as keyof Machines, line, shown: [] });
    // Without a terminal nothing is asked.
    else if (!text.startsWith('Password')) steps.at(-1)?.shown.push(text);
  }
  return steps;
}

/** `…` stands for anything, and abbreviates the word that it is in. */
function patternOf(shown: string): RegExp {
  const parts = shown.split(/\w*…\w*/).map((part) => RegExp.escape(part));
  return new RegExp(`^${parts.join('.*')}$`, 'm');
}

async function playPage(machines: Machines, world: OutsideWorld): Promise<void> {
  /** By how the page abbreviates them. */
  const joinLines = new Map<string, string>();
  for (const { machine, line, shown } of stepsOfPage()) {
    const typed = (joinLines.get(line) ?? line)
      .replace(/^apt install .*/, 'dpkg --force-depends --install holdfast.deb')
      .replace(/Enable-AcmeCertificate.*/, `$& -Directory ${world.pebble.directory}`);
    if (/^apt install .* rspamd redis-server$/.test(line)) await startFilter(machines[machine]);
    const printed = await machines[machine].type(typed, `${CONSOLE_PASSWORD}\n${MAILBOX_PASSWORD}\n`);
    for (const each of shown) assert.match(printed, patternOf(each), line);
    if (line.endsWith('-Quiet')) assert.equal(printed, '', line);
    if (line.endsWith('-ZoneFile')) await world.publish('example.org', printed, pointersIn(printed));
    const real = printed.match(/holdfast join \w+/g) ?? [];
    for (const each of shown.filter((text) => text.includes('holdfast join')))
      joinLines.set(each.trim(), real.shift() ?? '');
  }
  assert.equal(joinLines.size, 2);
}

/** The machines do not see the unpacked third-party programs, so they get these two with their libraries. */
function packFilter(archive: string): void {
  const programs = ['/usr/bin/rspamd', '/usr/bin/redis-server', '/usr/bin/redis-cli'];
  const libraries = execFileSync('ldd', programs, { encoding: 'utf8' }).match(/(?<==> )\S+/g) ?? [];
  const paths = new Set([...programs, ...libraries, '/usr/share/rspamd', '/etc/rspamd']);
  const relative = [...paths].map((path) => path.slice(1));
  execFileSync('tar', ['--create', '--dereference', '--exclude=www', '--file', archive, '-C', '/', ...relative]);
}

/** As after their installation: both run, and rspamd knows nothing of Redis. Only the test's bare mail must pass. */
async function startFilter(machine: SystemdMachine): Promise<void> {
  const write = (name: string, text: string) => machine.type(`cat >/etc/rspamd/local.d/${name}`, text);
  await machine.type('tar --extract --skip-old-files --keep-directory-symlink --file filter.tar -C /');
  await machine.type('mkdir -p /etc/rspamd/local.d /var/lib/rspamd /var/log/rspamd /run/rspamd');
  await write('tld.dat', TOP_LEVEL_DOMAINS);
  await write('options.inc', quickOptions('/etc/rspamd/local.d/tld.dat'));
  await write('actions.conf', 'reject = 100; add_header = 90; greylist = 80;');
  await machine.type('cat >/etc/systemd/system/rspamd.service', `[Service]\nExecStart=${RSPAMD.join(' ')}\n`);
  await machine.type('systemctl daemon-reload && systemd-run redis-server --bind 127.0.0.1 && systemctl start rspamd');
  await waitFor('both answer', () => machine.type('redis-cli ping && curl --fail 127.0.0.1:11334/ping'));
}

async function askWebNames(world: OutsideWorld): Promise<void> {
  const policy = await world.curl(['https://mta-sts.example.org/.well-known/mta-sts.txt']);
  assert.match(policy, /^version: STSv1\r\nmode: \w+\r\nmx: mail\.example\.org\r\nmax_age: \d+\r\n$/);
  const settings = await world.curl(['https://autoconfig.example.org/mail/config-v1.1.xml']);
  assert.match(settings, /<hostname>mail\.example\.org<\/hostname>\s*<port>993</);
  const page = (port: string) => world.curl(['-H', 'Accept: text/html', `https://mail.example.org${port}/`]);
  for (const port of ['', ':444']) assert.doesNotMatch(await page(port), /id="console"|^\{/);
  assert.match(await page(':8443'), /id="console" data-users-url="https:\/\/mail\.example\.org"/);
}

/** A stranger writes to Anna, and she replies. Returns the host from which the reply came. */
async function exchangeMail(world: OutsideWorld, subject: string): Promise<string | undefined> {
  const send = (url: string, from: string, to: string, title: string, login: readonly string[] = []) =>
    world.curl(
      [...login, '--mail-from', from, '--mail-rcpt', to, '--upload-file', '-', url],
      `From: ${from}\r\nTo: ${to}\r\nSubject: ${title}\r\n\r\nhello\r\n`,
    );
  await send(`smtp://${OUTSIDE}`, STRANGER, 'anna@example.org', subject);
  await waitFor('Anna has it', async () => {
    const found = await world.curl([...ANNA, 'imaps://mail.example.org/INBOX', '-X', `SEARCH SUBJECT ${subject}`]);
    return /\d/.test(found) || assert.fail(world.postfixLog);
  });
  assert.match(world.postfixLog, /Verified TLS connection established to mail\.example\.org\[192\.0\.2\.20\]:25/);
  await send('smtps://mail.example.org', 'anna@example.org', STRANGER, `Re: ${subject}`, ANNA);
  const reply = await world.delivered(`Re: ${subject}`);
  assert.deepEqual(await world.verdictsOn(reply), ['DKIM_TRACE', 'DMARC_POLICY_ALLOW', 'R_DKIM_ALLOW', 'R_SPF_ALLOW']);
  return /^Received: from (\w+)\.example\.org .*\n\tby mx\.other\.test \(Postfix\) with ESMTPS /m.exec(reply)?.[1];
}
