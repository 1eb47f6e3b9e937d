/** `holdfast restore-cluster --partial`, from an archive that lacks a storage group. */
import { readdirSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'node:test';
import { Demo } from '../support/demo.ts';
import { burn, demoFolder, holdfast, scratchFolder, untilArchived, untilCopiesHealthy } from '../support/lost-site.ts';

test('restore-cluster: a storage group of which the archive has nothing: begins empty, and serves', async (t) => {
  const root = scratchFolder(t);
  const [archive, key, site] = [join(root, 'archive'), join(root, 'archive.key'), demoFolder()];
  let demo = await Demo.start({ users: 1 });
  t.after(() => demo.stop());
  await holdfast(['Enable-Archive', archive, key, '--data', demo.folder]);
  const streams = join(archive, String((await untilArchived(demo))[0]?.['History']), 'streams');
  const [first] = readdirSync(streams);
  await demo.cmdlet('New-StorageGroup', { Identity: 'Second' });
  await untilArchived(demo);
  await burn(demo);
  for (const name of readdirSync(streams)) if (name !== first) rmSync(join(streams, name), { recursive: true });

  await holdfast(['restore-cluster', '--from', archive, '--key', key, '--to', site, '--partial']);
  demo = await Demo.start({ users: 1 }, site);
  await untilCopiesHealthy(demo, 2);
  await demo.cmdlet('New-Mailbox', { Identity: 'anna@example.test', Password: 'secret1', StorageGroup: 'Second' });
  await untilArchived(demo);
});
