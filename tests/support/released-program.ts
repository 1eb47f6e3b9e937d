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
  symlinkSync(join(ROOT, 'node_modules'), join(folder, 'node_modules'));
  const [main, program] = [unpackRelease(commit, folder), join(folder, 'holdfast')];
  writeFileSync(program, `#!/bin/sh\nexec "${process.execPath}" "${folder}/${main}" "$@"\n`, { mode: 0o755 });
  return program;
}

/** Unpacks and builds a commit in `folder`, from which our packages must resolve. Returns the entry point's path. */
export function unpackRelease(commit: string, folder: string): 'dist/main.js' | 'src/main.ts' {
  const archive = join(folder, 'code.tar');
  execFileSync('git', ['archive', '-o', archive, commit, 'src', 'scripts', 'package.json'], { cwd: ROOT });
  execFileSync('tar', ['xf', archive, '-C', folder]);
  rmSync(archive);
  // A bundle starts with half the work. The first release had none.
  const build = join(folder, 'scripts/build.mjs');
  if (!existsSync(build)) return 'src/main.ts';
  execFileSync(process.execPath, [build]);
  return 'dist/main.js';
}
