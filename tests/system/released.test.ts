/**
 * What earlier versions have stored opens, whole: the folders that they left, tests/released, each started as its owner
 * would after an upgrade, are compared with what a mail client and an administrator saw then.
 */
import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'node:test';
import { PREVIOUS_LEVEL } from '../../src/base/format-levels.ts';
import { HANG_LIMIT_MS } from '../../src/base/testing/hang-limit.ts';
import { Demo } from '../support/demo.ts';
import { sha256Of } from '../support/history.ts';
import { LineSocket } from '../support/line-socket.ts';
import { demoFolder, holdfast } from '../support/lost-site.ts';
import { runHoldfast } from '../support/program.ts';

import {
  assertClientsSeeTheSame,
  assertDescribed,
  assertIdentities,
  assertMetrics,
  assertRescued,
  assertUpgraded,
  has,
  mailboxesOf,
  releaseDay,
  releases,
  unpack,
  webOf,
} from '../support/released-cluster.ts';
import { assertSecondFactor } from '../support/released-web.ts';

/** They are closed after an upgrade, and open when the command returns. */
async function assertFurtherPorts(demo: Demo): Promise<void> {
  for (const [command, port, greeting] of [
    ['Set-PopSettings', 110, /^\+OK/],
    ['Set-ManageSieveSettings', 4190, /^"IMPLEMENTATION"/],
  ] as const) {
    const open = () => LineSocket.open(demo.description.address, demo.basePort + port, HANG_LIMIT_MS);
    await assert.rejects(open());
    await demo.cmdlet(command, { Enabled: true });
    const socket = await open();
    assert.match(await socket.readLine(), greeting);
    socket.destroy();
  }
  const openPage = () => LineSocket.open(demo.description.address, demo.basePort + 444, HANG_LIMIT_MS);
  await assert.rejects(openPage());
  await demo.cmdlet('Set-SelfServiceSettings', { Enabled: true });
  (await openPage()).destroy();
}

for (const release of releases) {
  const web = webOf(release);

  for (const [name, how] of [
    ['demo', 'stopped in good order'],
    ['killed', 'killed at once'],
  ] as const) {
    test(`released: the cluster of ${release}, ${how}: goes on, whole and protected, also on the other node`, async (t) => {
      const { env, now } = releaseDay(release);
      // The demo makes one more user, whichever storage groups there are.
      const demo = await Demo.start({ users: 4, env }, unpack(t, release, name));
      t.after(() => demo.stop());
      await demo.waitUntilHealthy();
      await assertClientsSeeTheSame(demo, release);
      if (has(release, 'described.json')) {
        await demo.cmdlet('Remove-Mailbox', { Identity: 'user4@example.test' });
        await assertDescribed(demo, release);
      }
      if (has(release, 'metrics.txt')) await assertMetrics(demo, release);
      // Older clusters are lifted without a command.
      const [cluster] = await demo.cmdlet('Get-Cluster');
      if (cluster?.['FormatLevel'] === PREVIOUS_LEVEL) await demo.cmdlet('Set-ClusterVersion');
      await assertUpgraded(demo);
      if (has(release, 'described.json')) await assertDescribed(demo, release);
      const [{ CalendarPublishingEnabled: mayPublish } = {}] = await demo.cmdlet('Get-OrganizationConfig');
      assert.equal(mayPublish, has(release, 'published.txt'));
      // Releases with ids had POP3 and the other ports already.
      await (has(release, 'identities.json') ? assertIdentities(demo, release) : assertFurtherPorts(demo));
      await demo.kill(await demo.waitUntilHealthy());
      await demo.waitForActive();
      await assertClientsSeeTheSame(demo, release);
      if (has(release, 'identities.json')) await assertIdentities(demo, release);
      if (web) await assertSecondFactor(demo, web, now);
    });
  }

  if (has(release, 'witness-log.tar.xz'))
    test(`released: the witness log of ${release}: the node that was off takes over with the last message`, async (t) => {
      const demo = await Demo.start({ users: 0, env: releaseDay(release).env }, unpack(t, release, 'witness-log'));
      t.after(() => demo.stop());
      await assertRescued(demo);
      await demo.cmdlet('Set-ClusterVersion');
      await assertUpgraded(demo);
      await assertRescued(demo);
      await assertClientsSeeTheSame(demo, release, true);
    });

  if (has(release, 'archive.tar.xz'))
    test(`released: the archive of ${release}: restores a protected cluster with the same mail, settings and ids`, async (t) => {
      const { env, now } = releaseDay(release);
      const archive = unpack(t, release, 'archive');
      const site = demoFolder();
      await holdfast(
        ['restore-cluster', '--from', join(archive, 'store'), '--key', join(archive, 'key'), '--to', site],
        env,
      );
      const demo = await Demo.start({ users: 0, env, takeover: 'long' }, site);
      t.after(() => demo.stop());
      // A restore skips the UIDs that the lost cluster may have assigned after its last archived record.
      await assertClientsSeeTheSame(demo, release, true);
      await assertUpgraded(demo);
      await assertDescribed(demo, release);
      await assertIdentities(demo, release);
      if (web) await assertSecondFactor(demo, web, now);
    });

  test(`released: a backup of ${release}: a mailbox comes out of it, whole`, async (t) => {
    const backup = unpack(t, release, 'backup');
    const to = join(backup, 'mail');
    const address = 'user1@example.test';
    const from = join(backup, 'First Storage Group');
    const { code, stderr } = await runHoldfast(['restore', '--from', from, '--to', to, '--mailbox', address]);
    assert.equal(code, 0, stderr);
    const found = execFileSync('find', [to, '-type', 'f', '-path', '*/cur/*'], { encoding: 'utf8' }).trim().split('\n');
    const stored = Object.values(mailboxesOf(release)[address]?.folders ?? {}).flatMap(({ messages }) => messages);
    assert.deepEqual(
      found.map((path) => sha256Of(readFileSync(path))).toSorted(),
      stored.map(({ sha256 }) => sha256).toSorted(),
    );
  });
}
