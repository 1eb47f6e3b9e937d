/** docs/failures/site-lost.md, played line by line against a real S3 server. Only places and addresses are replaced. */
import assert from 'node:assert/strict';
import { spawn } from 'node:child_process';
import { mkdirSync, readdirSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'node:test';
import { loadConfig } from '../../src/platform/config/config.ts';
import { codeLines } from '../support/documents.ts';
import { endDemo } from '../support/end-demo.ts';
import { freePortBase } from '../support/free-ports.ts';
import {
  type Cluster,
  clusterIn,
  holdfast,
  scratchFolder,
  signInAt,
  startHosts,
  untilArchived,
  untilCopiesHealthy,
} from '../support/lost-site.ts';
import { appendNumbers, numbersIn } from '../support/numbered-mail.ts';
import { HOLDFAST } from '../support/program.ts';
import { Seaweed } from '../support/seaweed.ts';
import { skipWithout } from '../support/skip-without.ts';
import { waitFor } from '../support/wait.ts';

const PAGE = 'docs/failures/site-lost.md';
const ANNA = { address: 'anna@example.org', password: 'secret-01' };
const BYTES = 2_000;

const page = readFileSync(PAGE, 'utf8');
const pagePlan = /```yaml\n(.*?)```/s.exec(page)?.[1] ?? '';

/** The page's plan, on loopback. The share outlives the fire, with the old vote on it. */
function writePlan(path: string, subnet: string, share: string, basePort: number): void {
  const here = pagePlan.replaceAll('198.51.100', subnet).replace('/mnt/witness', share);
  writeFileSync(path, `${here}basePort: ${basePort}\nallowPlaintextLogin: true\n`);
}

/** Another pair, which is archived, backed up, and burns. */
async function liveAndBurn(root: string, store: readonly string[], basePort: number): Promise<void> {
  const [plan, folder] = [join(root, 'old.yaml'), join(root, 'old')];
  writePlan(plan, '127.0.9', join(root, 'witness'), basePort);
  writeFileSync(plan, readFileSync(plan, 'utf8').replaceAll('name: new', 'name: old'));
  await holdfast(['form-cluster', '--plan', plan, '--to', folder]);
  const old = startHosts(folder);
  await untilCopiesHealthy(old, 1);
  await old.cmdlet('New-Mailbox', { Identity: ANNA.address, Password: ANNA.password });
  await holdfast(['Enable-Archive', '-KeyFile', join(root, 'archive.key'), ...store, '--data', folder]);
  await old.cmdlet('Backup-StorageGroup', { Identity: 'First Storage Group', Path: join(root, 'backup') });
  const client = await old.signIn(ANNA);
  await appendNumbers(client, [1, 2, 3], BYTES);
  client.close();
  await untilArchived(old);
  endDemo(folder);
}

test('site lost: the page is followed: the new site serves', { skip: skipWithout(['weed']) }, async (t) => {
  const root = scratchFolder(t);
  const { to, endpoint, accessKeyId, secretAccessKey } = (await Seaweed.started(t)).address();
  const [basePort, share, restored] = [await freePortBase(), join(root, 'witness'), join(root, 'restored')];
  mkdirSync(share);
  const store = ['-To', to, '-Endpoint', endpoint, '-AccessKeyId', accessKeyId, '-SecretAccessKey', secretAccessKey];
  await liveAndBurn(root, store, basePort);
  const oldVotes = readdirSync(share);
  writePlan(join(root, 'plan.yaml'), '127.0.10', share, basePort);
  const ours = new Map([
    ['s3://backups/mail', to],
    ['https://s3.example.com', endpoint],
    ['AWS_ACCESS_KEY_ID=AKIAEXAMPLE', `AWS_ACCESS_KEY_ID=${accessKeyId}`],
    ['AWS_SECRET_ACCESS_KEY=SECRET', `AWS_SECRET_ACCESS_KEY=${secretAccessKey}`],
    ...['archive.key', 'plan.yaml', '/backup'].map((name) => [name, join(root, name)] as const),
  ]);

  const env: NodeJS.ProcessEnv = {};
  const printed: string[] = [];
  for (const { line } of codeLines(PAGE, page.replace(pagePlan, ''))) {
    const [program, ...words] = line.split(' ').map((word) => ours.get(word) ?? word.replace(/^\/srv/, root));
    if (program === 'export') Object.assign(env, Object.fromEntries(words.map((word) => word.split('='))));
    else if (words[0] === 'host') spawn(HOLDFAST, words, { detached: true, stdio: 'ignore' }).unref();
    else {
      if (words[0] === 'Get-ClusteredMailboxServerStatus') await untilWell(clusterIn(restored));
      printed.push(await holdfast(words, env));
    }
  }

  const [restore, status, copies, archive, drill, fromBackup] = printed;
  assert.match(restore ?? '', /is restored in .*carry .*new2 to new2 \(127\.0\.10\.12\).*point DNS/s);
  assert.match(`${status}${copies}${archive}`, /Online.*Healthy.*Healthy/s);
  const client = await signInAt('127.0.10.12', basePort + 143, ANNA);
  assert.deepEqual(await numbersIn(client, 'INBOX', BYTES), [1, 2, 3]);
  client.close();
  assert.deepEqual(
    readdirSync(share)
      .filter((name) => !name.startsWith('restored-'))
      .sort(),
    oldVotes.sort(),
  );
  assert.match(drill ?? '', /It is a drill/);
  assert.deepEqual(loadConfig(join(root, 'drill', 'new1')).witness, { share: join(root, 'drill', 'witness') });
  assert.match(fromBackup ?? '', /is restored in .*-full/s);
});

async function untilWell(cluster: Cluster): Promise<void> {
  await untilCopiesHealthy(cluster, 1);
  await untilArchived(cluster);
  await waitFor('the server is Online', async () =>
    (await cluster.cmdlet('Get-ClusteredMailboxServerStatus'))[0]?.['State'] === 'Online' ? true : undefined,
  );
}
