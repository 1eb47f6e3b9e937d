/** `holdfast restore-cluster` for the clusters that are no pair. */
import assert from 'node:assert/strict';
import { join } from 'node:path';
import { test } from 'node:test';
import { Demo } from '../support/demo.ts';
import { burn, demoFolder, holdfast, scratchFolder, untilArchived, untilCopiesHealthy } from '../support/lost-site.ts';
import { appendNumbers, numbersIn, range, signIn } from '../support/numbered-mail.ts';

/** Together they fill several log files. */
const [NUMBERS, BYTES] = [range(1, 12), 300_000];

for (const [start, passiveCopies] of [
  [{ topology: 'lcr' }, 1],
  [{ topology: 'scr', witness: 'process' }, 1],
  [{ topology: 'scc', witness: 'disk' }, undefined],
  [{ nodes: 3, mode: 'sync-strict' }, 2],
] as const) {
  test(`restore-cluster: a demo with ${JSON.stringify(start)}: serves again, with all its copies`, async (t) => {
    const root = scratchFolder(t);
    const [archive, key, site] = [join(root, 'archive'), join(root, 'archive.key'), demoFolder()];
    let demo = await Demo.start({ users: 1, ...start });
    t.after(() => demo.stop());
    const before = await signIn(demo);
    await appendNumbers(before, NUMBERS, BYTES);
    before.close();
    await holdfast(['Enable-Archive', archive, key, '--data', demo.folder]);
    await untilArchived(demo);
    const copies = await demo.copies();
    const oldSite = demo.folder;
    await burn(demo);

    await holdfast(['restore-cluster', '--from', archive, '--key', key, '--to', site]);
    demo = await Demo.start({ users: 1 }, site);
    const client = await signIn(demo);
    t.after(() => client.close());
    await appendNumbers(client, [13], BYTES);
    assert.deepEqual(await numbersIn(client, 'INBOX', BYTES), [...NUMBERS, 13]);
    assert.deepEqual(await demo.copies(), copies);
    assert.ok(!JSON.stringify(await demo.cmdlet('Get-StorageGroup')).includes(oldSite));
    if (passiveCopies !== undefined) await untilCopiesHealthy(demo, passiveCopies);
    await untilArchived(demo);
  });
}
