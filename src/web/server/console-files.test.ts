import assert from 'node:assert/strict';
import { copyFileSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { test } from 'node:test';
import { pathToFileURL } from 'node:url';

test('console files: as the program is built, with all files side by side: found', async (t) => {
  const folder = mkdtempSync(join(tmpdir(), 'holdfast-console-'));
  t.after(() => rmSync(folder, { recursive: true }));
  const program = join(folder, 'console-files.ts');
  copyFileSync(new URL('./console-files.ts', import.meta.url), program);
  writeFileSync(join(folder, 'console.js'), 'script');
  writeFileSync(join(folder, 'console.css'), 'style');
  const { readConsole } = (await import(pathToFileURL(program).href)) as typeof import('./console-files.ts');
  assert.deepEqual(readConsole(), { script: 'script', style: 'style' });
});
