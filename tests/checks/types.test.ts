/** The type checker. The browser pages have their own projects, because their globals differ from Node's. */
import assert from 'node:assert/strict';
import { globSync } from 'node:fs';
import { dirname, resolve } from 'node:path';
import { test } from 'node:test';
import { runTool } from '../support/program.ts';

test('types: every source file: is checked, and has no error', async () => {
  const checked = new Set<string>();
  for (const project of globSync(['tsconfig.json', 'src/**/tsconfig.json']).map(dirname)) {
    // Each thread checks the shared types again, and other tests need the cores.
    await runTool('tsc', '-p', project, '--singleThreaded');
    for (const file of (await runTool('tsc', '-p', project, '--listFilesOnly')).split('\n')) checked.add(file);
  }
  const sources = globSync('{src,scripts,bench}/**/*.{ts,tsx,mjs}', { exclude: ['**/*.test.ts'] });
  assert.deepEqual(
    sources.filter((file) => !checked.has(resolve(file))),
    [],
  );
});
