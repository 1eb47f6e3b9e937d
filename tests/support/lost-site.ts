/** For the stories in which a site is lost: its archive, its fire, and the hosts of the cluster that is restored. */
import assert from 'node:assert/strict';
import { spawn } from 'node:child_process';
import { mkdtempSync, openSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { clusterFiles, hostFiles } from '../../src/platform/config/cluster-files.ts';
import { readMarker } from '../../src/platform/config/cluster-marker.ts';
import { loadConfig } from '../../src/platform/config/config.ts';
import { AdminClient, findCluster } from '../../src/tools/shell/admin-client.ts';
import type { Owner } from './daemon.ts';
import type { Demo, Row } from './demo.ts';
import { endDemo } from './end-demo.ts';
import { ImapClient } from './imap-client.ts';
import { HOLDFAST, runHoldfast } from './program.ts';
import type { Account } from './read-mail.ts';
import { waitFor } from './wait.ts';

const REAPER = fileURLToPath(new URL('./reaper.ts', import.meta.url));

export type Cluster = Pick<Demo, 'cmdlet'>;

/** For a demo that is to be restored. It goes when that demo is stopped. */
export function demoFolder(): string {
  return mkdtempSync(join(tmpdir(), 'holdfast-demo-'));
}

/**
 * It goes with its owner, and so does every process group that runs on a folder in it. So no demo may: that is in the
 * test's own group.
 */
export function scratchFolder(t: Owner): string {
  const folder = mkdtempSync(join(tmpdir(), 'holdfast-site-'));
  const reaper = spawn(process.execPath, [REAPER, folder], { detached: true, stdio: ['pipe', 'ignore', 'inherit'] });
  t.after(async () => {
    endDemo(folder);
    reaper.stdin.end();
  });
  return folder;
}

/** What it prints. It must succeed. */
export async function holdfast(words: readonly string[], env: NodeJS.ProcessEnv = {}): Promise<string> {
  const { code, stdout, stderr } = await runHoldfast(words, { env });
  assert.equal(code, 0, `${words.join(' ')}: ${stderr}`);
  return stdout.toString();
}

/** Until the archive has all that the cluster has done before this call, and its description. */
export async function untilArchived(cluster: Cluster): Promise<readonly Row[]> {
  const isQuiet = (row: Row): boolean =>
    row['Status'] === 'Healthy' && row['SecondsBehind'] === 0 && row['DescriptionSecondsBehind'] === 0;
  // A change that is younger than two seconds may not count as behind yet. Stalled hosts need longer to notice it, so
  // their responses are counted too.
  let quiet = { sinceMs: 0, responses: 0 };
  return await waitFor('the archive has everything', async () => {
    const rows = await cluster.cmdlet('Get-Archive');
    if (quiet.responses === 0 || !rows.every(isQuiet)) quiet = { sinceMs: performance.now(), responses: 0 };
    if (!rows.every(isQuiet)) throw new Error(JSON.stringify(rows));
    return ++quiet.responses >= 10 && performance.now() - quiet.sinceMs > 3_000 ? rows : undefined;
  });
}

/** Every process is killed at once, and every folder deleted. */
export async function burn(demo: Demo): Promise<void> {
  endDemo(demo.folder);
  await demo.stop();
}

export function clusterIn(folder: string): Cluster {
  const cmdlet = async (command: string, parameters?: Record<string, unknown>) =>
    (await new AdminClient(findCluster(folder)).run({ command, parameters: parameters ?? {} })).rows;
  return { cmdlet };
}

export interface Hosts extends Cluster {
  signIn(account: Account): Promise<ImapClient>;
}

/** Starts each host of a cluster's folder where it lies, as its machine would. */
export function startHosts(folder: string): Hosts {
  const dataFolders = (readMarker(folder)?.hosts ?? []).map((host) => clusterFiles.host(folder, host));
  for (const dataFolder of dataFolders) {
    const output = openSync(hostFiles.log(dataFolder), 'a');
    spawn(HOLDFAST, ['host', '--data', dataFolder], { detached: true, stdio: ['ignore', output, output] }).unref();
  }
  const clients = dataFolders.map((each) => loadConfig(each).clients).find((each) => each !== undefined);
  assert.ok(clients);
  return { ...clusterIn(folder), signIn: (account) => signInAt(clients.address, clients.imap, account) };
}

export function signInAt(address: string, port: number, account: Account): Promise<ImapClient> {
  return waitFor(`${account.address} logs in`, async () => {
    const client = await ImapClient.open(address, port);
    await client.login(account.address, account.password).catch((error: unknown) => {
      client.close();
      throw error;
    });
    return client;
  });
}

/** `count`: so many passive copies. */
export async function untilCopiesHealthy(cluster: Cluster, count: number): Promise<void> {
  await waitFor('the passive copies are Healthy', async () => {
    const rows = await cluster.cmdlet('Get-StorageGroupCopyStatus');
    if (rows.length === count && rows.every((row) => row['SummaryCopyStatus'] === 'Healthy')) return true;
    throw new Error(JSON.stringify(rows));
  });
}
