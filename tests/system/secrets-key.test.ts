/** A cluster of release 0.4.0 gets its secrets.key, on real processes, with a node that is off at the time. */
import assert from 'node:assert/strict';
import { existsSync, mkdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'node:test';
import { hostFiles } from '../../src/platform/config/cluster-files.ts';
import { openSetting } from '../../src/platform/config/sealed-setting.ts';
import { readSecretsKeys } from '../../src/platform/config/secrets-key.ts';
import { Demo, HUB, NODES, otherNode } from '../support/demo.ts';
import { holdfast, scratchFolder, untilArchived } from '../support/lost-site.ts';
import { unpack } from '../support/released-cluster.ts';
import { LAST_RELEASE, releasedProgram, skipWithout } from '../support/released-program.ts';
import { waitFor } from '../support/wait.ts';

const RELEASE = 'dbcddf6e';

test(
  "secrets key: an upgrade with a node off: when it returns, the witness's disk stops opening the secrets, and the archive never fails",
  skipWithout(LAST_RELEASE),
  async (t) => {
    const folder = unpack(t, RELEASE, 'demo');
    // The last release still runs at the level of that data.
    const demo = await Demo.start({ program: releasedProgram(t, LAST_RELEASE), users: 0, takeover: 'long' }, folder);
    t.after(() => demo.stop());
    const passive = otherNode(await demo.waitUntilHealthy());
    const scratch = scratchFolder(t);
    const [store, key] = [join(scratch, 'store'), join(scratch, 'key')];
    mkdirSync(store);
    await holdfast(['Enable-Archive', '-To', store, '-KeyFile', key, '--data', folder]);
    await demo.cmdlet('Set-TransportConfig', {
      SpamFilterController: 'http://127.0.0.1:1',
      SpamFilterPassword: 'for rspamd',
    });
    const witness = demo.hostFolder('witness1');
    const sealedOn = (host: string): readonly string[] => {
      const read = (file: 'archive' | 'transport') =>
        JSON.parse(readFileSync(hostFiles[file](demo.hostFolder(host)), 'utf8'));
      return [read('archive').sealedKey, read('transport').sealedSpamPassword];
    };
    const secrets = await waitFor("the witness's disk opens them", async () =>
      sealedOn('witness1').map((each) => openSetting(witness, each)),
    );
    const sharedKeysError = async () =>
      (await demo.cmdlet('Test-ReplicationHealth')).find((row) => row['Check'] === 'SharedKeys')?.['Error'];

    const others = [otherNode(passive), HUB, 'witness1'];
    for (const host of [passive, ...others]) await demo.stopHost(host);
    for (const host of others) await demo.startHost(host);
    await demo.cmdlet('Set-ClusterVersion', { Without: [passive] });
    assert.match(String(await sharedKeysError()), /once every node, hub and access host runs/);
    await demo.startHost(passive);
    await waitFor("the witness's disk no longer opens them", async () => {
      for (const sealed of sealedOn('witness1'))
        assert.throws(() => openSetting(witness, sealed), { code: 'KeyMissing' });
      return (await sharedKeysError()) === undefined || undefined;
    });

    await untilArchived(demo);
    assert.equal(existsSync(hostFiles.secretsKey(witness)), false);
    assert.equal(readSecretsKeys(demo.hostFolder(HUB)).length, 1);
    for (const host of NODES) {
      assert.deepEqual(readSecretsKeys(demo.hostFolder(host)), readSecretsKeys(demo.hostFolder(HUB)));
      assert.deepEqual(
        sealedOn(host).map((each) => openSetting(demo.hostFolder(host), each)),
        secrets,
      );
      assert.doesNotMatch(demo.hostLog(host), /the archive fails|does not reach the archive|Cannot decrypt/);
    }
  },
);
