/** Keeps stray files, such as profiler logs, out of the repository's root. */
import assert from 'node:assert/strict';
import { spawnSync } from 'node:child_process';
import { test } from 'node:test';

const EXPECTED = `.ci .gitignore .npmrc .oxlintrc.json ARCHITECTURE.md CHANGELOG.md CONTRIBUTING.md LICENSE
  README.md STYLE.md bench bin biome.json docs knip.json package-lock.json package.json packaging scripts src tests
  tsconfig.json`.split(/\s+/);

const tracked = spawnSync('git', ['ls-files', '-z'], { encoding: 'utf8' });
const skip = tracked.status !== 0 && 'this is not a git clone';

test('root: the tracked files and folders: are only the expected ones', { skip }, () => {
  const names = new Set(tracked.stdout.split('\0').map((path) => path.split('/')[0]));
  assert.deepEqual([...names.difference(new Set(['', ...EXPECTED]))], []);
});
