import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { mkdtempSync, realpathSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { test } from 'node:test';

const parts = {
  'part-A.js': `import { createRequire } from 'node:module';
    import { word } from './part-B.js';
    export const text = word + createRequire(import.meta.url)('./part-C.json').word;`,
  'part-B.js': "export const word = 'still ';",
  'part-C.json': '{ "word": "here" }',
};

const main = `import { rmSync } from 'node:fs';
  import { holdProgramParts } from ${JSON.stringify(import.meta.resolve('./program-parts.ts'))};
  const folder = new URL('./', import.meta.url);
  holdProgramParts(folder);
  rmSync(folder, { recursive: true });
  process.stdout.write((await import('./part-A.js')).text);`;

test('program parts: the folder is removed while the process runs: it still imports and requires them', (t) => {
  const folder = realpathSync(mkdtempSync(join(tmpdir(), 'holdfast parts-')));
  t.after(() => rmSync(folder, { recursive: true, force: true }));
  const files = { ...parts, 'parts.json': JSON.stringify(parts), 'main.mjs': main };
  for (const [name, text] of Object.entries(files)) writeFileSync(join(folder, name), text);
  assert.equal(execFileSync(process.execPath, [join(folder, 'main.mjs')], { encoding: 'utf8' }), 'still here');
});
