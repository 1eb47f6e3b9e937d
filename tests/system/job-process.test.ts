/**
 * The job process is killed during an import and during a move. To kill it at a known point, the test stops the passive
 * copy: the job's next change is then logged but not acknowledged, so the job cannot know whether it took effect.
 */
import assert from 'node:assert/strict';
import { mkdirSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'node:test';
import { present } from '../../src/base/assert.ts';
import { eventText } from '../../src/dav/testing/dav-world.ts';
import { hostFiles } from '../../src/platform/config/cluster-files.ts';
import { type Demo, NODES } from '../support/demo.ts';
import { appendNumbers, numbersIn, range, signIn } from '../support/numbered-mail.ts';
import { processOf } from '../support/role-processes.ts';
import { sharedDemo } from '../support/shared-demo.ts';
import { waitFor } from '../support/wait.ts';

const [ACTIVE, PASSIVE] = NODES;
const [FIRST, SECOND] = ['First Storage Group', 'Target Of Jobs'];
/** Bodies of this size make several batches. */
const BODY_BYTES = 100_000;
const NUMBERS = range(1, 25);

/** Kills the job process of `host` while the command waits for its first change to the first storage group. */
async function killDuring(demo: Demo, host: string, command: () => Promise<unknown>, message: RegExp): Promise<void> {
  const log = join(hostFiles.copy(demo.hostFolder(ACTIVE), FIRST), 'log', 'E00.log');
  const passive = present(processOf(demo.processGroup(PASSIVE), 'copy', FIRST), 'The passive copy runs');
  const before = readFileSync(log);
  process.kill(passive, 'SIGSTOP');
  try {
    const kill = async (): Promise<void> => {
      await waitFor('a change is logged', async () => (readFileSync(log).equals(before) ? undefined : true));
      process.kill(present(processOf(demo.processGroup(host), 'jobs'), 'The job has a process'), 'SIGKILL');
    };
    await Promise.all([assert.rejects(command(), { code: 'JobFailed', message }), kill()]);
  } finally {
    process.kill(passive, 'SIGCONT');
  }
}

test('job process: killed during an import: no failover, and a second run imports the rest once', async (t) => {
  const demo = await sharedDemo(t);
  const Identity = demo.description.users[0]?.address;
  const From = join(demo.folder, 'exported-by-a-job');
  const client = await signIn(demo);
  t.after(() => client.close());
  await appendNumbers(client, NUMBERS, BODY_BYTES);
  await demo.cmdlet('Export-Mailbox', { Identity, To: From });
  await client.ok('SELECT INBOX');
  await client.ok('UID STORE 1:* +FLAGS.SILENT (\\Deleted)');
  await client.ok('EXPUNGE');
  const failovers = await demo.cmdlet('Get-FailoverHistory');

  const run = () => demo.cmdlet('Import-Mailbox', { Identity, From, Server: ACTIVE });
  await killDuring(demo, ACTIVE, run, /the job process on mbx01-node1 has exited \(SIGKILL\)\. .* imports the rest/);
  const [row] = await run();
  assert.ok(Number(row?.['AlreadyThere']) > 0 && Number(row?.['Imported']) > 0, JSON.stringify(row));
  await waitFor('the job process is listed', async () =>
    (await demo.cmdlet('Get-ProcessStatus', { Server: ACTIVE })).find((each) => each['Process'] === 'jobs'),
  );
  assert.deepEqual(await numbersIn(client, 'INBOX', BODY_BYTES), NUMBERS);
  assert.deepEqual(await demo.cmdlet('Get-FailoverHistory'), failovers);
  assert.match(demo.hostLog(ACTIVE), /"role":"jobs","msg":"the job process has started"/);
});

test('job process: a calendar and a table of contacts are imported and exported: the export adds nothing', async (t) => {
  const demo = await sharedDemo(t);
  const Identity = 'files@example.test';
  await demo.cmdlet('New-Mailbox', { Identity, Password: 'a long enough password' });
  const [source, exported] = [join(demo.folder, 'old-contacts'), join(demo.folder, 'exported-contacts')];
  mkdirSync(source);
  writeFileSync(join(source, 'old.ics'), eventText('one'));
  writeFileSync(join(source, 'old.csv'), 'Name,E-mail\nZoë,zoe@other.test\nBo,bo@other.test\n');
  const counts = async (From: string) => {
    const [row] = await demo.cmdlet('Import-Mailbox', { Identity, From });
    return [row?.['Imported'], row?.['AlreadyThere'], row?.['Report']];
  };
  assert.deepEqual(await counts(source), [3, 0, []]);
  const [row] = await demo.cmdlet('Export-Mailbox', { Identity, To: exported });
  assert.deepEqual([row?.['Exported'], row?.['CalendarItems'], row?.['Contacts']], [0, 1, 2]);
  assert.deepEqual(await counts(exported), [0, 3, []]);
});

test('job process: killed when a mailbox has left its source: the mailbox arrives, without a failover', async (t) => {
  const demo = await sharedDemo(t);
  const anna = demo.description.users[0]?.address;
  await demo.cmdlet('New-StorageGroup', { Identity: SECOND, Machines: [PASSIVE, ACTIVE] });
  await waitFor('it is served', () => demo.cmdlet('Get-Mailbox', { StorageGroup: SECOND }));
  const before = await signIn(demo);
  t.after(() => before.close());
  await appendNumbers(before, NUMBERS, BODY_BYTES);
  const failovers = () => demo.cmdlet('Get-FailoverHistory').then((rows) => rows.length);
  const run = (TargetDatabase: string) => demo.cmdlet('Move-Mailbox', { Identity: [anna], TargetDatabase });
  await demo.waitUntilHealthy();
  const failoversBefore = await failovers();

  await killDuring(demo, PASSIVE, () => run(SECOND), /has exited \(SIGKILL\)\. No mail is lost/);
  await waitFor('it arrives', async () => (await demo.cmdlet('Get-Mailbox', { StorageGroup: SECOND }))[0]);
  assert.deepEqual(await run(SECOND), []);
  const after = await signIn(demo);
  t.after(() => after.close());
  assert.deepEqual(await numbersIn(after, 'INBOX', BODY_BYTES), NUMBERS);
  assert.equal(await failovers(), failoversBefore);
});
