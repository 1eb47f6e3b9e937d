import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { appendFileSync, mkdirSync, mkdtempSync, renameSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { type TestContext, test } from 'node:test';
import { buildIdOfFolder, LOCKFILE } from '../../scripts/build-id.mjs';
import { findBuild } from '../../scripts/find-build.ts';

const INPUTS = ['src/a.ts', 'src/b.tsx', 'src/c.css', 'bin/holdfast', 'package.json', LOCKFILE, 'scripts/build.mjs'];
const OTHERS = ['src/a.test.ts', 'src/base/testing/a.ts', 'src/sim/a.ts', 'README.md'];

function change(root: string, path: string): void {
  mkdirSync(dirname(join(root, path)), { recursive: true });
  appendFileSync(join(root, path), 'é\n');
}

function project(t: TestContext): string {
  const root = mkdtempSync(join(tmpdir(), 'holdfast-build-id-'));
  t.after(() => rmSync(root, { recursive: true }));
  for (const path of [...INPUTS, ...OTHERS]) change(root, path);
  return root;
}

test('build ID: a file is changed or renamed: the ID changes only if the program depends on it', (t) => {
  const root = project(t);
  for (const path of [...INPUTS, ...OTHERS]) {
    const before = buildIdOfFolder(root);
    change(root, path);
    assert.equal(buildIdOfFolder(root) !== before, INPUTS.includes(path), path);
  }
  const before = buildIdOfFolder(root);
  renameSync(join(root, 'src/a.ts'), join(root, 'src/aa.ts'));
  assert.notEqual(buildIdOfFolder(root), before);
});

test('build ID: looked up in git: gives its commit, unless the tree had uncommitted changes', (t) => {
  const root = project(t);
  const settings = ['user.name=test', 'user.email=test@test', 'commit.gpgsign=false'].flatMap((each) => ['-c', each]);
  const git = (...words: string[]) => execFileSync('git', [...settings, ...words], { cwd: root, stdio: 'pipe' });
  git('init');
  git('add', '--all');
  git('commit', '--message', 'first');
  const first = buildIdOfFolder(root);
  change(root, 'src/a.ts');
  assert.equal(findBuild(root, buildIdOfFolder(root)), undefined);
  git('commit', '--all', '--message', 'second');
  assert.match(findBuild(root, first) ?? '', / first$/);
  rmSync(join(root, LOCKFILE));
  assert.match(findBuild(root, buildIdOfFolder(root)) ?? '', / second \(built without the lockfile\)$/);
});
