import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { mkdtempSync, rmSync } from 'node:fs';
import { writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { after, test } from 'node:test';
import { runStorageStep } from './attach-storage.ts';

const root = mkdtempSync(join(tmpdir(), 'holdfast-attach-'));
after(() => rmSync(root, { recursive: true }));
const linux = { skip: process.platform !== 'linux' && 'needs flock(1)' };

function run(step: 'attach' | 'detach', command: string): Promise<void> {
  return runStorageStep({
    step,
    command,
    host: 'a',
    storageGroup: 'g',
    folder: join(root, 'my mail'),
    ownFolder: root,
  });
}

test('storage commands: one fails, or ends with 0 and has done nothing: refused with the reason', linux, async () => {
  await assert.rejects(run('attach', 'echo no disk >&2; exit 32'), /of g on a: the command ended with 32: no disk/);
  await assert.rejects(run('attach', 'mkdir "$HOLDFAST_FOLDER"'), /the files are not in/);
  await run('attach', 'touch "$HOLDFAST_FOLDER/shared-storage"');
  await assert.rejects(run('detach', 'true'), /is still there/);
  await run('detach', 'rm -r "$HOLDFAST_FOLDER"');
});

test(
  'storage commands: a mount outlives the shell that waited for it: nothing counts as detached until it ends',
  linux,
  async () => {
    const gate = join(root, 'gate');
    execFileSync('mkfifo', [gate]);
    try {
      await assert.rejects(run('attach', `kill $PPID; cat '${gate}'`), /was ended/);
      await assert.rejects(run('detach', 'true'), /an earlier command may still run/);
    } finally {
      await writeFile(gate, '');
    }
    execFileSync('flock', [join(root, 'storage-command.lock'), 'true']);
    await run('detach', 'true');
  },
);
