/**
 * The disk of everything runs full under load. What cannot be written is not acknowledged, what was acknowledged stays,
 * no host ends, and when there is room again it goes on by itself.
 */
import assert from 'node:assert/strict';
import { mkdtempSync, rmSync, statfsSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { type TestContext, test } from 'node:test';
import { hasProgram } from '../../scripts/peers.ts';
import { present } from '../../src/base/assert.ts';
import { SeededRandom } from '../../src/base/random.ts';
import { Demo, HUB, NODES } from '../support/demo.ts';
import { fullCheck } from '../support/full-check.ts';
import { type Outcome, sha256Of } from '../support/history.ts';
import { faultsOf } from '../support/history-check.ts';
import { Load } from '../support/load.ts';
import { makeMessage } from '../support/make-message.ts';
import { runProgram } from '../support/program.ts';
import { SmtpClient } from '../support/smtp-client.ts';
import { waitFor } from '../support/wait.ts';

const SEED = 1;
const DISK_SIZE = '256m';
/** What is left when the load meets the end of the disk. */
const ROOM_BYTES = 3 * 1024 * 1024;
const LARGE_BYTES = 1024 * 1024;
/** More than the files of the hub's queue and the rest of the disk have room for. */
const LARGE_MESSAGES = 20;

function withoutMount(): string | false {
  if (process.getuid?.() !== 0 || process.platform !== 'linux') return 'only root on Linux can mount a small disk';
  return hasProgram('mount') ? false : 'mount is not installed';
}

const title = 'full disk: under load: nothing acknowledged is lost, and it goes on when there is room';
test(title, { skip: withoutMount() }, async (t) => {
  const disk = mkdtempSync(join(tmpdir(), 'holdfast-disk-'));
  assert.equal((await runProgram('mount', ['-t', 'tmpfs', '-o', `size=${DISK_SIZE}`, 'tmpfs', disk])).code, 0);
  try {
    const demo = await Demo.start({ users: 4 }, join(disk, 'data'));
    try {
      await fillAndFree(t, demo, disk);
    } finally {
      await demo.stop();
    }
  } finally {
    await runProgram('umount', ['--lazy', disk]);
    rmSync(disk, { recursive: true });
  }
});

async function fillAndFree(t: TestContext, demo: Demo, disk: string): Promise<void> {
  await demo.waitUntilHealthy();
  const load = new Load(demo, SEED);
  t.after(() => load.end());
  load.start();
  const filler = join(disk, 'filler');
  const { bavail, bsize } = statfsSync(disk);
  writeFileSync(filler, Buffer.alloc(bavail * bsize - ROOM_BYTES));
  const refused = (): number => load.history.messages.filter((message) => message.outcome !== 'acknowledged').length;
  const isTold = async (): Promise<true | undefined> =>
    /disk is (nearly )?full/.test(await spaceFault(demo)) ? true : undefined;
  await waitFor('the full disk is told', isTold);
  await fillQueue(demo, load);
  rmSync(filler);
  assert.deepEqual(
    [...NODES, HUB].filter((host) => !demo.isRunning(host)),
    [],
  );
  await demo.waitUntilHealthy();
  const healedMs = performance.now();
  await load.session.waitUntilServed(healedMs);
  await load.end();
  const verdict = await fullCheck(load.imap, load.users, load.history);
  assert.deepEqual(faultsOf(verdict).slice(0, 20), []);
  assert.deepEqual(load.violations, []);
  console.log(`# ${verdict.acknowledged} acknowledged messages, ${refused()} refused or unknown`);
}

/** While the copies take nothing the hub's queue does, until it has no room either: then somebody must be refused. */
async function fillQueue(demo: Demo, { users, history }: Load): Promise<void> {
  const { address, ports } = demo.description;
  const client = new SmtpClient({ address, port: ports.smtp, protocol: 'smtp' });
  const random = new SeededRandom(SEED);
  const mailbox = present(users[0], 'The demo has users').address;
  let outcome: Outcome = 'acknowledged';
  for (let number = 0; outcome === 'acknowledged'; number++) {
    assert.ok(number < LARGE_MESSAGES, 'a full disk takes everything');
    const id = `large.${number}`;
    const message = makeMessage(id, mailbox, random, LARGE_BYTES);
    [outcome = 'unknown'] = await client.send({ sender: 'large@example.org', recipients: [mailbox] }, message);
    history.messages.push({ id, mailbox, folder: 'INBOX', via: 'smtp', sha256: sha256Of(message), outcome });
  }
  client.close();
}

/** What Test-ReplicationHealth says; where votes cannot be written either, only that is known. */
async function spaceFault(demo: Demo): Promise<string> {
  const rows = await demo.cmdlet('Test-ReplicationHealth');
  return rows
    .filter((row) => row['Check'] === 'SGCopyDiskSpace' || row['Check'] === 'QuorumGroup')
    .map((row) => String(row['Error']))
    .join('; ');
}
