/**
 * The rolling upgrade of docs/upgrade.md with the first version's own code, out of git, on real processes under load.
 * It runs with the packages of this tree.
 */
import assert from 'node:assert/strict';
import { execFileSync, spawnSync } from 'node:child_process';
import { mkdtempSync, rmSync, symlinkSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { after, test } from 'node:test';
import { fileURLToPath } from 'node:url';
import { Demo, HUB, otherNode, STORAGE_GROUP } from '../support/demo.ts';
import { fullCheck } from '../support/full-check.ts';
import { faultsOf } from '../support/history-check.ts';
import { Load } from '../support/load.ts';
import { HOLDFAST } from '../support/program.ts';
import { waitFor } from '../support/wait.ts';

const COMMIT = 'c0bb041';
const ROOT = fileURLToPath(new URL('../../', import.meta.url));
const isThere = spawnSync('git', ['cat-file', '-e', `${COMMIT}^{commit}`], { cwd: ROOT }).status === 0;

const folder = mkdtempSync(join(tmpdir(), 'holdfast-first-'));
after(() => rmSync(folder, { recursive: true, force: true }));

/** Not its own bin/holdfast: that would install its packages over ours. */
function firstProgram(): string {
  const [archive, program] = [join(folder, 'code.tar'), join(folder, 'holdfast')];
  execFileSync('git', ['archive', '-o', archive, COMMIT, 'src', 'package.json'], { cwd: ROOT });
  execFileSync('tar', ['xf', archive, '-C', folder]);
  symlinkSync(join(ROOT, 'node_modules'), join(folder, 'node_modules'));
  writeFileSync(program, `#!/bin/sh\nexec "${process.execPath}" "${folder}/src/main.ts" "$@"\n`, { mode: 0o755 });
  return program;
}

/** On a busy machine a lease may run out at any time, so nobody knows who serves before. */
async function serveOn(demo: Demo, TargetMachine: string): Promise<void> {
  await waitFor(`${TargetMachine} serves`, async () => {
    if ((await demo.waitUntilHealthy()) === TargetMachine) return true;
    await demo.cmdlet('Move-ClusteredMailboxServer', { Identity: 'mbx01', TargetMachine, MoveComment: 'upgrade' });
    return undefined;
  });
}

test('side by side: hosts of the first version and of this one: each takes over from the other, the level rises last, and nothing is lost', {
  skip: !isThere && `this clone does not have the commit ${COMMIT}`,
}, async (t) => {
  const first = firstProgram();
  const demo = await Demo.start({ program: first });
  t.after(() => demo.stop());
  const old = await demo.waitUntilHealthy();
  const upgraded = otherNode(old);
  const load = new Load(demo, 7);
  t.after(() => load.end());
  const startAgain = async (host: string, program: string): Promise<void> => {
    await demo.startHost(host, program);
    await load.progress();
    await demo.waitUntilHealthy();
  };
  const failOver = async (host: string, program: string): Promise<void> => {
    await serveOn(demo, host);
    await demo.kill(host);
    await load.progress();
    await startAgain(host, program);
  };
  load.start();
  await load.progress();
  await demo.stopHost(upgraded);
  await startAgain(upgraded, HOLDFAST);
  const versions = (await demo.cmdlet('Get-ClusterVersion')).map((row) => row['SoftwareVersion']);
  assert.equal(new Set(versions).size, 2);
  await assert.rejects(demo.cmdlet('Set-ClusterVersion'), { code: /^FormatLevelNot/ });
  await failOver(old, first);
  await failOver(upgraded, HOLDFAST);
  await serveOn(demo, upgraded);
  for (const host of [old, HUB]) {
    await demo.stopHost(host);
    await startAgain(host, HOLDFAST);
  }
  const local = { Identity: STORAGE_GROUP, CopyLogFolderPath: join(demo.folder, 'disk2') };
  await assert.rejects(demo.cmdlet('Enable-StorageGroupCopy', local), /Set-ClusterVersion/);
  await demo.cmdlet('Set-ClusterVersion');
  await load.progress();
  await failOver(upgraded, HOLDFAST);
  await load.hold();
  assert.deepEqual(faultsOf(await fullCheck(load.imap, load.users, load.history)).slice(0, 20), []);
  assert.deepEqual(load.violations.slice(0, 20), []);
});
