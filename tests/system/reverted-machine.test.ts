/** docs/failures/reverted-machine.md on real processes. A snapshot is a copy of a stopped host's folder. */
import assert from 'node:assert/strict';
import { cpSync, readFileSync, rmSync, statSync } from 'node:fs';
import { after, before, test } from 'node:test';
import { Demo, otherNode, STORAGE_GROUP } from '../support/demo.ts';
import { appendNumbers, numbersIn, range, signIn } from '../support/numbered-mail.ts';
import { waitFor } from '../support/wait.ts';

const BODY_BYTES = 2_000;
const RUNBOOK = readFileSync(new URL('../../docs/failures/reverted-machine.md', import.meta.url), 'utf8');

let demo: Demo;

before(async () => {
  demo = await Demo.start({ users: 1 });
});
after(() => demo?.stop());

/** Returns the function that puts the folder back. No process may use it at either moment. */
function snapshot(folder: string): () => void {
  const kept = `${folder}.snapshot`;
  cpSync(folder, kept, { recursive: true, filter: (path) => statSync(path).isFile() || statSync(path).isDirectory() });
  return () => {
    rmSync(folder, { recursive: true });
    cpSync(kept, folder, { recursive: true });
    rmSync(kept, { recursive: true });
  };
}

async function withClient<T>(work: (client: Awaited<ReturnType<typeof signIn>>) => Promise<T>): Promise<T> {
  const client = await signIn(demo);
  try {
    return await work(client);
  } finally {
    client.close();
  }
}

const append = (first: number, last: number) =>
  withClient((client) => appendNumbers(client, range(first, last), BODY_BYTES));
const inbox = () => withClient((client) => numbersIn(client, 'INBOX', BODY_BYTES));

function asInRunbook(command: string) {
  assert.match(RUNBOOK, new RegExp(`^holdfast ${command}\\b`, 'm'));
  return demo.cmdlet(command, { Identity: STORAGE_GROUP });
}

function untilFailing(checks: readonly string[]): Promise<true> {
  return waitFor(`the failing checks of the history are: ${checks.join()}`, async () => {
    const rows = await demo.cmdlet('Test-ReplicationHealth').catch(() => []);
    const history = rows.filter((row) => String(row['Check']).startsWith('History'));
    const failing = history.filter((row) => row['Result'] !== 'Passed').map((row) => row['Check']);
    return history.length === 2 && failing.join() === checks.join() ? true : undefined;
  });
}

test('reverted machine: a node and the witness are reverted and start first: the runbook gets the mail back', async () => {
  const survivor = await demo.waitUntilHealthy();
  const reverted = otherNode(survivor);
  await append(1, 3);
  await demo.kill(survivor, reverted);
  const reverts = [snapshot(demo.hostFolder(reverted)), snapshot(demo.witnessFolder)];
  await Promise.all([demo.startHost(survivor), demo.startHost(reverted)]);
  await demo.waitUntilHealthy();
  await append(4, 6);
  await withClient(async (client) => {
    await client.ok('SELECT INBOX');
    await client.ok('STORE 1 +FLAGS.SILENT (\\Answered)');
  });
  // After a clean stop it can prove that even the last change was acknowledged.
  await demo.stopHost(survivor);
  await demo.kill(reverted);
  for (const revert of reverts) revert();

  await demo.startHost(reverted);
  await demo.waitForActive();
  await untilFailing(['HistoryVerified']);
  assert.deepEqual(await inbox(), range(1, 3));
  await append(7, 7);

  await demo.startHost(survivor);
  await untilFailing(['HistoryFork']);
  await waitFor('the mail is back', async () => {
    const [report] = await asInRunbook('Get-LossReport');
    return report?.['QuarantinedMessages'] === 3 && report['UnreturnedMessages'] === 0 ? true : undefined;
  });
  assert.deepEqual(await inbox(), range(1, 7));
  const changes = await asInRunbook('Get-QuarantinedChange');
  assert.deepEqual(
    changes.map((row) => [row['Server'], row['Type'], row['State']]),
    [...range(4, 6).map(() => [survivor, 'MessagesAppended', 'There']), [survivor, 'FlagsChanged', 'Lost']],
  );
  assert.deepEqual(await asInRunbook('Confirm-LossReport'), [{ Forks: 1 }]);
  await untilFailing([]);
  await demo.waitUntilHealthy();
  const [report] = await asInRunbook('Get-LossReport');
  assert.match(String(report?.['Report']), new RegExp(`history has forked.*${survivor} had acknowledged changes`));
});
