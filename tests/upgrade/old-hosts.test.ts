/** Hosts of an earlier version beside a cluster that needs a lift, or has had one. The last release plays them. */
import assert from 'node:assert/strict';
import { globSync, readFileSync, statSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'node:test';
import { HIGHEST_LEVEL } from '../../src/base/format-levels.ts';
import { Demo, HUB, NODES } from '../support/demo.ts';
import { sha256Of } from '../support/history.ts';
import { HOLDFAST, runHoldfast } from '../support/program.ts';
import { assertClientsSeeTheSame, assertUpgraded, releaseDay, unpack } from '../support/released-cluster.ts';
import { LAST_RELEASE, releasedProgram, skipWithout } from '../support/released-program.ts';
import { waitFor } from '../support/wait.ts';

const RELEASE = 'dbcddf6e';
const WITNESS = 'witness1';
const [NODE1, NODE2] = NODES;
/** A node that serves without the other one skips UIDs (C19). The last release does not log when it does so. */
const MAY_SKIP_UIDS = true;

/** All files of a host but its vote, its log and its locks. */
function filesOf(demo: Demo, host: string) {
  const folder = demo.hostFolder(host);
  const paths = globSync('**', { cwd: folder }).filter(
    (path) => !/^(acceptor|log)\/|\.lock|\.pid$|^process/.test(path),
  );
  const files = paths.filter((path) => statSync(join(folder, path)).isFile());
  return Object.fromEntries(files.map((path) => [path, sha256Of(readFileSync(join(folder, path)))]));
}

test(
  'lift: old hosts still run, and then one is dead: the new ones wait, name it and change nothing; it returns shut out',
  skipWithout(LAST_RELEASE),
  async (t) => {
    const old = releasedProgram(t, LAST_RELEASE);
    Object.assign(process.env, releaseDay(RELEASE).env);
    const demo = await Demo.start({ program: old, users: 0, takeover: 'long' }, unpack(t, RELEASE, 'demo'));
    t.after(() => demo.stop());
    const install = async (host: string, program: string): Promise<void> => {
      await demo.stopHost(host);
      await demo.startHost(host, program);
    };
    const untilLogged = (host: string, pattern: RegExp) =>
      waitFor(`${host} logs ${pattern}`, async () => pattern.test(demo.hostLog(host)) || undefined);

    await demo.stopHost(NODE2);
    const before = filesOf(demo, NODE2);
    await demo.startHost(NODE2);
    await untilLogged(
      NODE2,
      /hub1 runs an earlier version.*mbx01-node1 runs an earlier version.*witness1 runs an earlier/,
    );
    await demo.waitForActive();
    await assertClientsSeeTheSame(demo, RELEASE, MAY_SKIP_UIDS);
    await demo.stopHost(NODE2);
    assert.deepEqual(filesOf(demo, NODE2), before);
    await demo.startHost(NODE2, old);
    await demo.waitUntilHealthy();

    for (const host of [...NODES, WITNESS]) await install(host, HOLDFAST);
    await untilLogged(NODE1, /"hub1 runs an earlier version\. Install the new one there\."/);
    await demo.stopHost(HUB);
    await waitFor('commands name the dead hub', async () => {
      const { stderr } = await runHoldfast(['Get-Mailbox', '--data', demo.folder]);
      assert.match(stderr, /level 8\. hub1 does not answer\. Start it, or run Set-ClusterVersion -Without hub1/);
      return true;
    });
    await assert.rejects(demo.cmdlet('Set-ClusterVersion'), { code: 'FormatLevelNotRead' });
    await demo.cmdlet('Set-ClusterVersion', { Without: [HUB] });
    assert.partialDeepStrictEqual(await demo.cmdlet('Get-Cluster'), [{ FormatLevel: HIGHEST_LEVEL }]);

    await demo.startHost(HUB, old);
    await untilLogged(
      NODE1,
      /hub1 runs a version that does not read format level \d+.*connection refused|connection refused.*hub1 runs a version/,
    );
    await demo.keepAlertsOut();
    await install(HUB, HOLDFAST);
    await assertUpgraded(demo);
    await assertClientsSeeTheSame(demo, RELEASE, MAY_SKIP_UIDS);
  },
);
