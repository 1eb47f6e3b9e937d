import assert from 'node:assert/strict';
import { spawn } from 'node:child_process';
import { existsSync, mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { type AddressInfo, createServer } from 'node:net';
import { tmpdir } from 'node:os';
import { join, resolve } from 'node:path';
import { after, test } from 'node:test';
import * as fc from 'fast-check';
import { Problem } from '../../base/problem.ts';
import { HANG_LIMIT_MS } from '../../base/testing/hang-limit.ts';
import { ManualClock } from '../../base/testing/manual-clock.ts';
import { clusterFiles, hostFiles } from '../../platform/config/cluster-files.ts';
import { configurationsOf } from '../../service/formation/cluster-specification.ts';
import { findCorpus, readMessage, toWireFormat } from './corpus.ts';
import { removeDescription, updateProcessGroup, writeDescription, writeProcessGroup } from './demo-file.ts';
import { parseDemoOptions, parseHostOptions } from './options.ts';
import { checkPorts, firstFreeBase, portsOf } from './ports.ts';
import { exitReason, isServiceRunning, runningGroup, signalHost } from './processes.ts';
import { ProgressBar } from './progress-bar.ts';
import { waitUntilReady } from './readiness.ts';
import { forEachConcurrently, retryWithin } from './retries.ts';
import { demoSpecification, MAX_NODES } from './specification.ts';
import { summaryText } from './summary.ts';

const root = mkdtempSync(join(tmpdir(), 'holdfast-demo-'));
after(() => rmSync(root, { recursive: true }));

test('demo options: none: the defaults; all: as given', () => {
  const none = {
    folder: resolve('.holdfast-demo'),
    basePort: undefined,
    mode: undefined,
    witness: undefined,
    nodes: undefined,
    storageGroups: undefined,
    copies: undefined,
    topology: undefined,
    frontEnds: undefined,
    users: 10,
    accessProcesses: undefined,
    fresh: false,
    mail: false,
  };
  assert.deepEqual(parseDemoOptions([]), none);
  const words = [
    '--data',
    '/x',
    '--port',
    '3000',
    '--users=3',
    '--mode',
    'async',
    '--witness',
    'process',
    '--nodes=4',
    '--groups=8',
    '--copies=2',
    '--topology=lcr',
    '--doors=hub',
    '--access-processes=3',
    '--fresh',
    '--mail',
  ];
  const all = {
    folder: '/x',
    basePort: 3000,
    mode: 'async',
    witness: 'process',
    nodes: 4,
    storageGroups: 8,
    copies: 2,
    topology: 'lcr',
    frontEnds: 'hub',
    accessProcesses: 3,
    users: 3,
    fresh: true,
    mail: true,
  };
  assert.deepEqual(parseDemoOptions(words), all);
  assert.deepEqual(parseHostOptions('start', ['mbx01-node1', '--data', '/x']), { folder: '/x', host: 'mbx01-node1' });
});

test('demo options: wrong ones: one sentence that says what is right', () => {
  const wrong = (message: RegExp, ...words: string[]) =>
    assert.throws(() => parseDemoOptions(words), { code: 'ArgumentInvalid', message });
  wrong(/--port is a whole number from 0 to 62192, not "62193"/, '--port', '62193');
  wrong(/Option '--port' argument is ambiguous\. "holdfast demo --help"/, '--port', '-1');
  wrong(/--port is a whole number/, '--port=-1');
  wrong(/--users is a whole number from 0 to 10000/, '--users', 'many');
  wrong(/--mode is sync, sync-strict, async, not "fast"/, '--mode', 'fast');
  wrong(/--witness is share, process, disk, etcd, not "moon"/, '--witness', 'moon');
  wrong(/--nodes is a whole number from 1 to 16, not "17"/, '--nodes', '17');
  wrong(/--data names no folder/, '--data', '');
  wrong(/Unknown option '--speed'/, '--speed');
  wrong(/Cannot start the demo/, 'again');
  assert.throws(() => parseHostOptions('start', []), /write one name/);
  assert.throws(() => parseHostOptions('add', ['a', 'b']), /demo add-host mbx01-node1/);
});

test('demo ports: every one is BASE plus the well-known one; one in use is named, with what to do', async () => {
  const ports = portsOf(configurationsOf('/x', demoSpecification(2_000, { mode: 'sync' }), ''));
  const named = Object.fromEntries(ports.map((place) => [place.name, `${place.address}:${place.port}`]));
  assert.deepEqual(
    [named['SMTP'], named['IMAP'], named['API']],
    ['127.0.0.1:2025', '127.0.0.1:2143', '127.0.0.1:2080'],
  );
  assert.equal(named['mbx01-node2, cluster, Public'], '127.0.0.3:5343');
  assert.equal(named['mbx01-node2, cluster, Private'], '127.0.1.3:5343');
  assert.equal(ports.length, 14);

  const server = createServer();
  await new Promise<void>((done) => server.listen(0, '127.0.0.1', done));
  const { port } = server.address() as AddressInfo;
  const place = { name: 'SMTP', address: '127.0.0.1', port };
  await assert.rejects(checkPorts([place]), {
    code: 'PortInUse',
    message: new RegExp(`port ${port} is in use.*--port BASE`),
  });
  await new Promise((done) => server.close(done));
  await checkPorts([place]);
});

/** Below those that Linux gives to outgoing connections, and above those of demos. */
function quietPort(): number {
  return 29_000 + Math.floor(Math.random() * 3_000);
}

test('demo ports: one is in use: the next free block, and what was in the way; a forbidden one leads nowhere else', async () => {
  const base = quietPort();
  const server = createServer();
  await new Promise<void>((done) => server.listen(base + 9, '127.0.0.1', done));
  const at = (start: number) => [{ name: 'SMTP', address: '127.0.0.1', port: start + 9 }];
  const found = await firstFreeBase([base, base + 1, base + 2, base + 3], at);
  assert.ok(found.basePort > base);
  assert.equal(found.taken?.port, base + 9);
  await assert.rejects(firstFreeBase([base], at), { code: 'PortInUse' });
  const foreign = () => [{ name: 'SMTP', address: '192.0.2.1', port: base }];
  await assert.rejects(firstFreeBase([base, base + 4], foreign), { code: 'AddressMissing' });
  await new Promise((done) => server.close(done));
});

test('demo ports: another demo has chosen and does not listen yet: the next block', async () => {
  const base = quietPort();
  const bases = [base, base + 1, base + 2, base + 3];
  const none = () => [];
  const one = await firstFreeBase(bases, none);
  const other = await firstFreeBase(bases, none);
  assert.ok(other.basePort > one.basePort);
  assert.deepEqual(other.taken, { name: 'another demo', address: '127.0.0.1', port: base });
});

test('demo start: a slow machine is waited for, and told of; not for ever', async () => {
  const clock = new ManualClock();
  const reports: string[] = [];
  let isUp = false;
  const client = { run: async () => ({ rows: isUp ? [] : [{ Identity: 'mbx01', State: 'Online Pending' }] }) };
  const report = (line: string) => void reports.push(line);
  const begin = () => waitUntilReady({ client, ports: [], check: () => undefined, report, clock });
  const ready = begin();
  await clock.advance(5 * 60_000);
  assert.equal(reports[0], 'Still starting, after 15 s: mbx01 is Online Pending');
  isUp = true;
  await clock.advance(1_000);
  assert.deepEqual(await ready, []);
  isUp = false;
  const never = assert.rejects(begin(), { code: 'DemoNotReady', message: /mbx01 is Online Pending/ });
  await clock.advance(16 * 60_000);
  await never;
});

test('demo mail: the corpus: 6,046 messages, each in the form of the wire', () => {
  const { files } = findCorpus();
  assert.equal(files.length, 6_046);
  for (const path of files.filter((_, index) => index % 100 === 0)) {
    const text = readMessage(path).toString('latin1');
    assert.doesNotMatch(text, /^From /);
    assert.doesNotMatch(text, /\r(?!\n)|(?<!\r)\n/);
  }
});

test('demo mail: wire format: only the first "From " line goes, bytes beyond line ends stay', async () => {
  assert.equal(toWireFormat(Buffer.from('From a\nSubject: x\n\nFrom b\n')).toString(), 'Subject: x\r\n\r\nFrom b\r\n');
  assert.equal(toWireFormat(Buffer.from('From only')).toString(), 'From only');
  await fc.assert(
    fc.property(fc.uint8Array(), (bytes) => {
      const text = toWireFormat(Buffer.from([0x58, ...bytes])).toString('latin1');
      assert.doesNotMatch(text, /\r(?!\n)|(?<!\r)\n/);
      const without = (value: string) => value.replaceAll(/[\r\n]/g, '');
      assert.equal(without(text), without(`X${Buffer.from(bytes).toString('latin1')}`));
    }),
  );
});

test('demo processes: a group: seen while it runs, also without its first process; gone when it is killed', async () => {
  const dataFolder = join(root, 'host');
  mkdirSync(dataFolder);
  // The first process starts a member and ends; the member names the data folder in
  // its command line, as role processes do.
  const program = `require('node:child_process').spawn(process.execPath, ['-e', 'setInterval(() => 0, 1e6)', ${JSON.stringify(dataFolder)}], { stdio: 'ignore' }).unref()`;
  const first = spawn(process.execPath, ['-e', program, dataFolder], { detached: true, stdio: 'ignore' });
  const ended = new Promise((done) => first.once('exit', done));
  const group = first.pid ?? 0;
  writeProcessGroup(dataFolder, group);
  // For a moment a process that has just begun has no command line.
  const soon = { withinMs: HANG_LIMIT_MS, pauseMs: 10, isTemporary: () => true };
  await retryWithin(async () => assert.equal(runningGroup(dataFolder), group), soon);
  await ended;
  assert.equal(isServiceRunning(group, dataFolder), false);
  assert.equal(runningGroup(dataFolder), group);
  assert.equal(runningGroup(join(root, 'other')), undefined);
  signalHost(group, 'SIGKILL');
  await retryWithin(async () => assert.equal(runningGroup(dataFolder), undefined), soon);
  signalHost(group, 'SIGKILL');
});

test('demo processes: a number that belongs to another process: not taken for the host', () => {
  const dataFolder = join(root, 'stale');
  mkdirSync(dataFolder);
  writeProcessGroup(dataFolder, process.pid);
  assert.equal(runningGroup(dataFolder), undefined);
});

test('demo processes: why a host stopped: its last error, or its last line', () => {
  const dataFolder = join(root, 'log');
  mkdirSync(hostFiles.logFolder(dataFolder), { recursive: true });
  assert.equal(exitReason(dataFolder), 'its log is empty');
  const lines = ['{"level":50,"msg":"the host stops","reason":"Cannot listen"}', '{"level":30,"msg":"bye"}', '\u001b'];
  writeFileSync(hostFiles.log(dataFolder), lines.slice(0, 2).join('\n'));
  assert.equal(exitReason(dataFolder), 'the host stops: Cannot listen');
  writeFileSync(hostFiles.log(dataFolder), `${'x'.repeat(100_000)}\nSegmentation fault\n`);
  assert.equal(exitReason(dataFolder), 'Segmentation fault');
});

test('demo.json: hosts that were started again, also at once: their new process groups, the rest as it was', () => {
  const hosts = ['a', 'b'].map((name, index) => ({ name, processGroup: index + 1, data: join(root, name) }));
  const users = [{ address: 'user1@example.test', password: 'demo' }];
  for (const { data, processGroup } of hosts) {
    mkdirSync(data, { recursive: true });
    writeProcessGroup(data, processGroup + 5);
  }
  updateProcessGroup(root, 'b');
  // As after another command has replaced the file with what it had read before.
  writeDescription(root, { ports: { smtp: 2025 }, address: '127.0.0.1', users, hosts });
  updateProcessGroup(root, 'b');
  const description = JSON.parse(readFileSync(clusterFiles.demo(root), 'utf8'));
  assert.deepEqual(description, {
    ports: { smtp: 2025 },
    address: '127.0.0.1',
    users,
    hosts: hosts.map((host) => ({ ...host, processGroup: host.processGroup + 5 })),
  });
  removeDescription(root);
  updateProcessGroup(root, 'b');
  assert.equal(existsSync(clusterFiles.demo(root)), false);
});

test('demo cluster: front ends at every node, or at the hub alone', () => {
  const frontEndsOf = (hasNodeFrontEnds: boolean) =>
    configurationsOf('/x', demoSpecification(2_000, { mode: 'sync', hasNodeFrontEnds }), '').map(
      ({ clients }) => clients && `${clients.address}:${clients.imap}`,
    );
  assert.deepEqual(frontEndsOf(true), ['127.0.0.2:2143', '127.0.0.3:2143', '127.0.0.1:2143']);
  assert.deepEqual(frontEndsOf(false), [undefined, undefined, '127.0.0.1:2143']);
});

test('demo summary: what listens, how to log in, three commands that can be pasted', () => {
  const [, , hub] = configurationsOf('/x y', demoSpecification(2_000, { mode: 'sync' }), '');
  assert.ok(hub?.clients);
  const summary = {
    hasWebmail: true,
    hasDav: true,
    clients: { ...hub.clients, selfService: 2444 },
    otherFrontEnds: ['127.0.0.2', '127.0.0.3'],
    movingAddresses: ['127.0.0.10'],
    users: ['user1@example.test', 'user2@example.test'],
    folder: '/x y',
    hosts: [{ name: 'mbx01-node1', address: '127.0.0.2', processGroup: 77 }],
    activeHost: 'mbx01-node1',
    passiveCopy: 'mbx01-node2',
    isStandby: false,
    token: 'secret',
  };
  const text = summaryText(summary);
  assert.match(summaryText({ ...summary, movingAddresses: [] }), /Open a mailbox: https:..127.0.0.1:2444/);
  const withoutJmap = summaryText({ ...summary, hasWebmail: false, hasDav: false });
  assert.match(withoutJmap, /-JmapEnabled:true --data '\/x y'/);
  assert.doesNotMatch(withoutJmap, /Open a mailbox|Webmail, JMAP|CalDAV/);
  assert.match(text, /CalDAV, CardDAV +https:..127.0.0.1:2444.dav/);
  for (const part of [
    '127.0.0.1:2143',
    '127.0.0.2, 127.0.0.3',
    '127.0.0.10',
    'user1@example.test … user2@example.test',
    'password demo',
    'process group 77, active',
    'http://127.0.0.1:2080/#login/secret',
    'https://127.0.0.1:2444/?user=user1@example.test',
    'https://127.0.0.10:2444/?user=user1@example.test',
  ]) {
    assert.ok(text.includes(part), part);
  }
  assert.equal(text.match(/bin\/holdfast /g)?.length, 3);
  assert.match(text, /-TargetMachine mbx01-node2 .* --data '\/x y'/);
});

test('demo progress: on a terminal one line that is drawn again, elsewhere a line for every tenth', () => {
  const written: string[] = [];
  const stream = { isTTY: false, write: (text: string) => written.push(text) };
  const bar = new ProgressBar(stream, 'Sending mail', 1_000);
  for (let done = 0; done <= 1_000; done++) bar.update(done);
  assert.equal(written.length, 11);
  assert.match(written.at(-1) ?? '', /^Sending mail \[#{30}\] 100 % \(1000 of 1000\)\n$/);
  new ProgressBar({ ...stream, isTTY: true }, 'Sending mail', 2).update(1);
  assert.match(written.at(-1) ?? '', /^\rSending mail .* 50 % \(1 of 2\)$/);
});

test('demo retries: temporary failures are tried again, others and late ones are not', async () => {
  let attempts = 0;
  const failing = (error: Error, times: number) => async () => {
    attempts += 1;
    if (attempts <= times) throw error;
    return attempts;
  };
  const temporary = new Problem('Busy', 'Cannot yet', { temporary: true });
  assert.equal(await retryWithin(failing(temporary, 3), { withinMs: HANG_LIMIT_MS, pauseMs: 0 }), 4);
  await assert.rejects(retryWithin(failing(new Problem('No', 'Cannot'), 99), { withinMs: HANG_LIMIT_MS, pauseMs: 0 }), {
    code: 'No',
  });
  await assert.rejects(retryWithin(failing(temporary, 99), { withinMs: -1, pauseMs: 0 }), { code: 'Busy' });
});

test('demo retries: many at a time: all of them once, never more than the bound', async () => {
  let running = 0;
  let most = 0;
  const done: number[] = [];
  await forEachConcurrently([1, 2, 3, 4, 5, 6, 7], 3, async (item) => {
    most = Math.max(most, ++running);
    await Promise.resolve();
    running -= 1;
    done.push(item);
  });
  assert.deepEqual([most, done.toSorted((left, right) => left - right)], [3, [1, 2, 3, 4, 5, 6, 7]]);
});

test('demo nodes: the most that there may be: each has an address of its own, and none the floating one', () => {
  const { hosts, addresses = [] } = demoSpecification(0, {
    mode: 'sync',
    witness: 'process',
    nodes: MAX_NODES,
    hasNodeFrontEnds: true,
  });
  const all = [...hosts.map(({ address }) => address), ...addresses];
  assert.equal(new Set(all).size, all.length);
});
