import assert from 'node:assert/strict';
import { mkdtempSync, realpathSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { type TestContext, test } from 'node:test';
import { pathToFileURL } from 'node:url';
import { buildSync } from 'esbuild';
import { SourceLines } from './source-lines.ts';

/** A program that is built as ours is, and the trace of what it throws. */
async function built(t: TestContext) {
  const folder = realpathSync(mkdtempSync(join(tmpdir(), 'holdfast lines-')));
  t.after(() => rmSync(folder, { recursive: true }));
  const source = join(folder, 'fail.ts');
  writeFileSync(source, "// It fails.\nexport function fail(): Error {\n  return new Error('wrong');\n}\n");
  const program = join(folder, 'dist', 'part-1.js');
  buildSync({ entryPoints: [source], outfile: program, format: 'esm', minifyWhitespace: true, sourcemap: 'linked' });
  writeFileSync(join(folder, 'package.json'), '{ "type": "module" }');
  const { fail } = (await import(pathToFileURL(program).href)) as { fail: () => Error };
  return { source, program, trace: fail().stack ?? '', lines: new SourceLines(new URL('./', pathToFileURL(program))) };
}

test('source lines: a trace of the built program: names the line of the source, and leaves the rest', async (t) => {
  const { source, trace, lines } = await built(t);
  const [message, first, ...others] = lines.in(trace).split('\n');
  assert.equal(message, 'Error: wrong');
  assert.equal(first, `    at fail (${source}:3:10)`);
  assert.deepEqual(others, trace.split('\n').slice(2));
});

test('source lines: a map that is gone, broken, or not of our program: the trace stays as it is', async (t) => {
  const { program, trace, lines } = await built(t);
  assert.equal(new SourceLines().in(trace), trace);
  writeFileSync(`${program}.map`, '{ "version');
  assert.equal(lines.in(trace), trace);
  rmSync(`${program}.map`);
  assert.equal(new SourceLines(new URL('./', pathToFileURL(program))).in(trace), trace);
});
