/**
 * Damaged files of a copy, on real processes and under load: a database page, the first log file. The copy is made
 * whole from the other one by itself, and then stands alone with everything.
 */
import assert from 'node:assert/strict';
import { closeSync, existsSync, openSync, writeSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'node:test';
import { Demo, otherNode } from '../support/demo.ts';
import { Load } from '../support/load.ts';
import { waitFor } from '../support/wait.ts';

const SEED = 2;
const MESSAGES_BEFORE = 200;

const SIGN = {
  'database.sqlite': 'the damaged part of this copy was reseeded',
  'log/E0000000001.log': 'the log is damaged',
} as const;

function damage(path: string): void {
  const file = openSync(path, 'r+');
  writeSync(file, Buffer.alloc(512, 0x55), 0, 512, 0);
  closeSync(file);
}

async function damageAndRepair(demo: Demo, load: Load, host: string, name: keyof typeof SIGN): Promise<void> {
  const path = join(demo.hostFolder(host), 'copies', 'First Storage Group', name);
  await waitFor(`mail has come in, and ${name} is there`, () =>
    Promise.resolve(load.history.messages.length >= MESSAGES_BEFORE && existsSync(path) ? true : undefined),
  );
  await demo.stopHost(host);
  damage(path);
  const { length } = demo.hostLog(host);
  await demo.startHost(host);
  await waitFor('it was reseeded', async () => demo.hostLog(host).includes(SIGN[name], length) || undefined);
  await demo.waitUntilHealthy();

  await demo.kill(otherNode(host));
  assert.equal(await demo.waitForActive(), host, 'the repaired copy took over');
  assert.ok((await load.assertNothingLost()).acknowledged >= MESSAGES_BEFORE);
}

for (const role of ['passive', 'active'] as const) {
  test(`damage: the log, then the database of the ${role} copy: made whole from the other one`, async (t) => {
    const demo = await Demo.start({ users: 4 });
    t.after(() => demo.stop());
    const withRole = (active: string): string => (role === 'active' ? active : otherNode(active));
    const first = withRole(await demo.waitUntilHealthy());
    const load = new Load(demo, SEED);
    t.after(() => load.end());
    load.start();
    await damageAndRepair(demo, load, first, 'log/E0000000001.log');

    await demo.startHost(otherNode(first));
    const second = withRole(await demo.waitUntilHealthy());
    load.resume();
    await load.progress(3);
    await damageAndRepair(demo, load, second, 'database.sqlite');
  });
}
