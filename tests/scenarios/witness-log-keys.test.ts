/** K8: the credentials are replaced while a witness log counts. A checker reads the log with the holder's keys. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { credentialChecks } from '../../src/admin/monitoring/credential-checks.ts';
import { CredentialCommand } from '../../src/sim/faults/credential-faults.ts';
import { snapshotMajority } from '../../src/sim/faults/rollback-faults.ts';
import { type Stage, scenario } from '../../src/sim/scenario.ts';
import { assertMessages, failing, healthy, logOf } from '../support/witness-stage.ts';

/** The passive copy is suspended, so that the log counts while every host runs. */
async function suspendPassive(stage: Stage) {
  const { active, passive } = stage;
  await stage.suspend(passive);
  await stage.deliver(2);
  assert(logOf(stage) !== undefined, 'the witness log counts');
  return { a: active, b: passive };
}

async function replace(stage: Stage): Promise<void> {
  assert.ok(await new CredentialCommand(stage.cluster).run());
}

for (const mode of ['sync', 'sync-strict'] as const)
  test(`case 39: three replacements in ${mode}: the log never stops counting, and the other node takes over`, async () => {
    await scenario(
      async (stage) => {
        const { a, b } = await suspendPassive(stage);
        const before = logOf(stage);
        for (let count = 0; count < 3; count++) {
          await replace(stage);
          await stage.deliver(2);
        }
        assert.deepEqual(logOf(stage), before);
        a.loseCopyDisk();
        await stage.resume(b);
        await stage.servesOn(b, 10_000);
        await assertMessages(stage, 8);
      },
      { ...healthy, mode },
    );
  });

test('case 39: the active node dies at the switch: the other one takes over before it has followed', async () => {
  await scenario(async (stage) => {
    const { a, b } = await suspendPassive(stage);
    await replace(stage);
    await stage.deliver(1);
    const command = new CredentialCommand(stage.cluster);
    assert.equal(await command.run(() => command.interrupt()), false);
    const document = stage.cluster.register.chosen();
    assert.ok(document && stage.cluster.keys.follow(a.name, document));
    await stage.deliver(1);
    a.losePower();
    await stage.resume(b);
    await stage.servesOn(b, 10_000);
    await stage.deliver(1);
    b.loseCopyDisk();
    a.start();
    await stage.servesOn(a, 10_000);
    await assertMessages(stage, 5);
  }, healthy);
});

test('case 39: a majority is reverted into a replacement: it is reported as unfinished, and can be repeated', async () => {
  await scenario(async (stage) => {
    const { cluster } = stage;
    const { a, b } = await suspendPassive(stage);
    const interrupted = new CredentialCommand(cluster);
    await interrupted.run(() => interrupted.interrupt());
    const revert = snapshotMajority(cluster, cluster.hosts);
    await replace(stage);
    revert();
    for (const host of cluster.hosts) host.start();
    await stage.servesOn(a, 10_000);
    const failedChecks = () => credentialChecks(a.name, cluster.register.chosen() ?? assert.fail(), []);
    assert.partialDeepStrictEqual(failedChecks(), [{ check: 'CredentialReplacement' }]);
    assert.ok(cluster.keys.follow(a.name, cluster.register.chosen() ?? assert.fail()));
    await stage.deliver(1);
    await replace(stage);
    await stage.deliver(1);
    assert.deepEqual(failedChecks(), []);
    a.loseCopyDisk();
    await stage.resume(b);
    await stage.servesOn(b, 10_000);
    await assertMessages(stage, 4);
  }, healthy);
});

for (const isRestarted of [false, true])
  test(`case 39: no host has the log's first key any more: the ${isRestarted ? 'restarted' : 'idle'} owner starts a new log`, async () => {
    await scenario(async (stage) => {
      const { cluster } = stage;
      const { a, b } = await suspendPassive(stage);
      const id = logOf(stage)?.id ?? '';
      await replace(stage);
      await stage.deliver(1);
      await stage.sleep(10_000);
      if (isRestarted) a.killCopy('for an update');
      cluster.keeper?.lostLogs.add(id);
      cluster.keys.loseEarlierKeys();
      await stage.becomes('a new log counts', () => (logOf(stage)?.id ?? id) !== id, isRestarted ? 5_000 : 1_500);
      await stage.sleep(100);
      a.loseCopyDisk();
      await stage.resume(b);
      await stage.servesOn(b, 10_000);
      await assertMessages(stage, 3);
    }, failing);
  });
