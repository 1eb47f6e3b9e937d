/** `npm run find-build -- BUILD`: the newest commit whose sources have the build ID that a host reports. */
import { execFileSync } from 'node:child_process';
import { buildIdOfFiles, LOCKFILE } from './build-id.mjs';
import { projectRoot } from './source-tree.ts';

const MAX_OUTPUT_BYTES = 64 * 1024 * 1024;

function git(cwd: string, ...words: string[]): string {
  return execFileSync('git', words, { cwd, encoding: 'utf8', maxBuffer: MAX_OUTPUT_BYTES });
}

/** Searches all branches and tags. Returns the commit's ID and subject. */
export function findBuild(repository: string, buildId: string): string | undefined {
  for (const [line, commit = ''] of git(repository, 'log', '--all', '--format=%h %s').matchAll(/^(\w+) .*/gm)) {
    const entries = git(repository, 'ls-tree', '-rz', commit).matchAll(/ blob (\w+)\t([^\0]+)/g);
    const files = [...entries].map(([, blobId = '', path = '']) => ({ path, blobId }));
    if (buildIdOfFiles(files) === buildId) return line;
    if (buildIdOfFiles(files.filter(({ path }) => path !== LOCKFILE)) === buildId)
      return `${line} (built without the lockfile)`;
  }
  return undefined;
}

function fail(reason: string): never {
  console.error(`Cannot find the build: ${reason}`);
  process.exit(1);
}

if (import.meta.main) {
  const buildId = process.argv[2] ?? '';
  if (!/^[0-9a-f]{16}$/.test(buildId)) fail('give the 16 hexadecimal digits that holdfast --version shows.');
  console.log(
    findBuild(projectRoot, buildId) ??
      fail('it had uncommitted changes, or this clone lacks its commit. Run git fetch, then try again.'),
  );
}
