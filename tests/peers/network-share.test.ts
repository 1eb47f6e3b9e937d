/**
 * The share's vote on a real network file system: hosts that see one directory over
 * SFTP, one of them paused or killed half-way.
 */
import assert from 'node:assert/strict';
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { mkdirSync, mkdtempSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { text } from 'node:stream/consumers';
import { after, before, test } from 'node:test';
import { isProblem } from '../../src/base/problem.ts';
import { HANG_LIMIT_MS } from '../../src/base/testing/hang-limit.ts';
import { acceptorPortSuite } from '../../src/cluster/testing/acceptor.port-suite.ts';
import { NO_BALLOT } from '../../src/cluster/votes/acceptor.ts';
import { lockFolder } from '../../src/platform/disk/folder-lock.ts';
import { ShareAcceptor } from '../../src/platform/disk/votes/share-acceptor.ts';
import { skipWithout } from '../support/skip-without.ts';
import { cannotMount, SshfsMounts } from './sshfs-mounts.ts';

const skip = skipWithout(['sshfs']) || cannotMount();
const identity = { clusterId: 'cluster-1', incarnation: 1 };

let mounts: SshfsMounts;
let here: string;
let there: string;
let count = 0;

before(async () => {
  if (skip !== false) return;
  mounts = await SshfsMounts.open();
  here = await mounts.mount('here');
  there = await mounts.mount('there');
});
after(() => mounts?.close());

/** A directory of its own, as the server has it. */
function freshShare(): string {
  const name = `share-${++count}`;
  mkdirSync(join(mounts.real, name));
  return name;
}

function shareAt(mount: string, name: string, atStep?: (step: 'write' | 'link') => Promise<void>): ShareAcceptor {
  return new ShareAcceptor({ name: 'share', identity, folder: join(mount, name) }, atStep);
}

if (skip === false) {
  acceptorPortSuite('share over sshfs', async () => {
    const name = freshShare();
    const real = join(mounts.real, name);
    return {
      // Opened again is opened elsewhere.
      open: (opened) =>
        new ShareAcceptor({ name: 'share', identity: opened, folder: join(count++ % 2 === 0 ? here : there, name) }),
      wipe: async () => {
        for (const file of readdirSync(real)) rmSync(join(real, file));
      },
      damage: async () => {
        const path = join(real, readdirSync(real).sort().at(-1) ?? '');
        const bytes = readFileSync(path);
        const middle = bytes.length >> 1;
        bytes[middle] = (bytes[middle] ?? 0) ^ 1;
        writeFileSync(path, bytes);
      },
    };
  });
}

for (const step of ['write', 'link'] as const) {
  test(`network share: a writer is paused before its ${step} while another host goes on: what it makes does not count`, {
    skip,
  }, async () => {
    const name = freshShare();
    const [reached, resume] = [Promise.withResolvers<void>(), Promise.withResolvers<void>()];
    let pauses = 0;
    const slow = shareAt(there, name, async (at) => {
      if (at !== step || pauses++ > 0) return;
      reached.resolve();
      await resume.promise;
    });
    const vote = shareAt(here, name);
    await vote.initialise(NO_BALLOT, undefined);
    const late = slow.accept({ counter: 2, proposer: 'B#1' }, 'late');
    late.catch(() => undefined);
    await reached.promise;
    for (let counter = 3; counter <= 20; counter++) await vote.prepare({ counter, proposer: 'A#1' });
    resume.resolve();
    await assert.rejects(late);
    const state = await vote.peek();
    assert.deepEqual([state.promised.counter, state.accepted], [20, undefined]);
    assert.equal((await vote.prepare({ counter: 21, proposer: 'A#1' })).kind, 'promised');
  });

  test(`network share: a writer dies before its ${step}: the other host goes on, and nothing half-made is believed`, {
    skip,
  }, async () => {
    const name = freshShare();
    const vote = shareAt(here, name);
    await vote.initialise(NO_BALLOT, undefined);
    const reached = Promise.withResolvers<void>();
    const dying = shareAt(there, name, async (at) => {
      if (at !== step) return;
      reached.resolve();
      await new Promise<never>(() => undefined);
    });
    dying.accept({ counter: 2, proposer: 'B#1' }, 'half').catch(() => undefined);
    await reached.promise;
    for (let counter = 3; counter <= 14; counter++) {
      assert.equal((await vote.prepare({ counter, proposer: 'A#1' })).kind, 'promised');
    }
    assert.equal((await shareAt(there, name).peek()).promised.counter, 14);
    assert.equal((await vote.peek()).accepted, undefined);
    assert.deepEqual(
      readdirSync(join(mounts.real, name)).filter((file) => file.startsWith('tmp-')),
      [],
      'what it left is swept',
    );
  });
}

test('network share: two hosts at once: every ballot is promised once', { skip }, async () => {
  const name = freshShare();
  await shareAt(here, name).initialise(NO_BALLOT, undefined);
  const votes = [here, there].map((mount) => shareAt(mount, name));
  let promises = 0;
  // Both ask for each ballot together, so the faster host cannot run ahead and avoid the race.
  for (let counter = 1; counter <= 60; counter++) {
    const promised = await Promise.all(votes.map((vote) => isPromised(vote, counter)));
    assert.notDeepEqual(promised, [true, true], `ballot ${counter} was promised twice`);
    if (promised.includes(true)) promises++;
  }
  assert.ok(promises > 0);
  for (const [index, vote] of votes.entries()) assert.ok(await isPromised(vote, 61 + index), 'each host can win');
});

async function isPromised(vote: ShareAcceptor, counter: number): Promise<boolean> {
  try {
    return (await vote.prepare({ counter, proposer: 'X#1' })).kind === 'promised';
  } catch (error) {
    if (!isProblem(error, 'AcceptorRace')) throw error;
    return false;
  }
}

test('network share: its server hangs: the host that asks it ends at once, and lets go of its data folder', {
  skip,
}, async (t) => {
  const path = join(await mounts.mount('hanging'), freshShare());
  const folder = mkdtempSync(join(tmpdir(), 'holdfast-hanging-'));
  t.after(() => rmSync(folder, { recursive: true }));
  t.after(mounts.hangs());
  const program = `
    const { lockFolder } = await import(${source('platform/disk/folder-lock.ts')});
    const { ShareVotes } = await import(${source('service/register/share-votes.ts')});
    const { endProcess } = await import(${source('platform/process/end-process.ts')});
    const { machineClock: clock } = await import(${source('platform/process/machine.ts')});
    const { silentLogger: logger } = await import(${source('base/logger.ts')});
    lockFolder(${JSON.stringify(folder)});
    const question = { name: 'share', clusterId: 'c', path: ${JSON.stringify(path)}, request: { kind: 'peek', identity: { clusterId: 'c', incarnation: 1 } } };
    const answered = (what) => (console.error('the share answered:', what), endProcess(1));
    new ShareVotes({ clock, logger }).ask(question).then(answered, answered);
    setTimeout(() => endProcess(3), 3_000);`;
  const child = spawn(process.execPath, ['--input-type=module', '-e', program], {
    stdio: ['ignore', 'ignore', 'pipe'],
  });
  const said = text(child.stderr);
  const [code] = (await once(child, 'exit', { signal: AbortSignal.timeout(HANG_LIMIT_MS) })) as [number | null];
  if (code !== 3) assert.fail(`ended with ${code}: ${await said}`);
  lockFolder(folder).release();
});

test('network share: mounted without hard links: refused before it votes', { skip }, async () => {
  const name = freshShare();
  const vote = shareAt(await mounts.mount('without-links', ['disable_hardlink']), name);
  await assert.rejects(vote.initialise(NO_BALLOT, undefined), { code: 'ShareNotExclusive' });
  await assert.rejects(vote.invite('invitation-1'), { code: 'ShareNotExclusive' });
  assert.deepEqual(readdirSync(join(mounts.real, name)), []);
});

/** The files are served by this process, and whoever waits for them without letting it go on would wait for ever. */
async function printedBy(program: string): Promise<unknown> {
  const child = spawn(process.execPath, ['--input-type=module', '-e', program], {
    stdio: ['ignore', 'pipe', 'inherit'],
  });
  return JSON.parse(await text(child.stdout));
}

function source(name: string): string {
  return JSON.stringify(new URL(`../../src/${name}`, import.meta.url).href);
}

test("network share: a second copy there: refused, for it is another machine's disk; storage for all hosts may be there", {
  skip,
}, async (t) => {
  const root = mkdtempSync(join(tmpdir(), 'holdfast-remote-'));
  t.after(() => rmSync(root, { recursive: true }));
  const name = freshShare();
  const said = await printedBy(`
    const { prepareCopyLocation } = await import(${source('processes/copy/copy-location.ts')});
    const { configurationsOf } = await import(${source('service/formation/cluster-specification.ts')});
    const { demoSpecification } = await import(${source('tools/demo/specification.ts')});
    const [config] = configurationsOf(${JSON.stringify(root)}, demoSpecification(13_000, { mode: 'sync' }), '');
    const order = { storageGroup: 'First', copy: 'mbx01-node1:local', folder: ${JSON.stringify(join(here, name))} };
    const place = (more) => prepareCopyLocation(config, ${JSON.stringify(root)}, { ...order, ...more });
    const refused = await place({}).then(() => 'made', (error) => error.message);
    const shared = await place({ sharedToken: 'one' });
    console.log(JSON.stringify([refused, shared.folder]));`);
  const [refused, shared] = said as [string, string];
  assert.match(refused, /another machine's disk \(fuse\.sshfs 127\.0\.0\.1:.*Give a folder on a disk of this host/);
  assert.equal(shared, join(here, name));
});

test('network share: locks of one mount are not seen by the other: it is said to forget them', { skip }, async () => {
  const name = freshShare();
  const held = await printedBy(`
    const { StorageLocks } = await import(${source('processes/copy/storage-lock.ts')});
    const { machineClock } = await import(${source('platform/process/machine.ts')});
    const [one, other] = [new StorageLocks(machineClock), new StorageLocks(machineClock)];
    const [here, there] = ${JSON.stringify([join(here, name), join(there, name)])};
    const answers = [
      one.run({ folder: here, step: 'hold' }),
      other.run({ folder: here, step: 'try' }),
      other.run({ folder: there, step: 'try' }),
      one.run({ folder: here, step: 'release' }),
    ];
    console.log(JSON.stringify(answers.map(({ isHeld }) => isHeld)));`);
  assert.deepEqual(held, [true, true, false, true]);
  assert.deepEqual(readdirSync(join(mounts.real, name)), []);
});
