/** The program of an earlier release, out of git. It runs with the packages of this tree. */
import { execFileSync, spawnSync } from 'node:child_process';
import { mkdtempSync, rmSync, symlinkSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import type { TestContext } from 'node:test';
import { fileURLToPath } from 'node:url';

const ROOT = fileURLToPath(new URL('../../', import.meta.url));

/** The release that a rolling upgrade starts from. */
export const LAST_RELEASE = 'a8dbd245';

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
  unpackRelease(commit, folder);
  const program = join(folder, 'holdfast');
  writeFileSync(program, `#!/bin/sh\nexec "${process.execPath}" "${folder}/dist/main.js" "$@"\n`, { mode: 0o755 });
  return program;
}

/** Unpacks and builds a commit in `folder`, from which our packages must resolve. */
export function unpackRelease(commit: string, folder: string): void {
  const archive = join(folder, 'code.tar');
  execFileSync('git', ['archive', '-o', archive, commit, 'src', 'scripts', 'package.json'], { cwd: ROOT });
  execFileSync('tar', ['xf', archive, '-C', folder]);
  rmSync(archive);
  execFileSync(process.execPath, [join(folder, 'scripts/build.mjs')]);
}
