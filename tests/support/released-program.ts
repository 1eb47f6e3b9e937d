/** The program of an earlier release, out of git. It runs with the packages of this tree. */
import { execFileSync, spawnSync } from 'node:child_process';
import { existsSync, mkdtempSync, rmSync, symlinkSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import type { TestContext } from 'node:test';
import { fileURLToPath } from 'node:url';

const ROOT = fileURLToPath(new URL('../../', import.meta.url));

/** For the options of a test. */
export function skipWithout(commit: string): { readonly skip: string | false } {
  const isThere = spawnSync('git', ['cat-file', '-e', `${commit}^{commit}`], { cwd: ROOT }).status === 0;
  return { skip: !isThere && `this clone does not have the commit ${commit}` };
}

/** Not its own bin/holdfast: that would install its packages over ours. */
export function releasedProgram(t: TestContext, commit: string): string {
  const folder = mkdtempSync(join(tmpdir(), 'holdfast-release-'));
  t.after(() => rmSync(folder, { recursive: true, force: true }));
  const [archive, program] = [join(folder, 'code.tar'), join(folder, 'holdfast')];
  execFileSync('git', ['archive', '-o', archive, commit, 'src', 'scripts', 'package.json'], { cwd: ROOT });
  execFileSync('tar', ['xf', archive, '-C', folder]);
  symlinkSync(join(ROOT, 'node_modules'), join(folder, 'node_modules'));
  // A bundle starts with half the work. The first release had none.
  const build = join(folder, 'scripts/build.mjs');
  if (existsSync(build)) execFileSync(process.execPath, [build]);
  const main = existsSync(build) ? 'dist/main.js' : 'src/main.ts';
  writeFileSync(program, `#!/bin/sh\nexec "${process.execPath}" "${folder}/${main}" "$@"\n`, { mode: 0o755 });
  return program;
}
