/** The packages, built once for all tests of this group. */
import assert from 'node:assert/strict';
import { join } from 'node:path';
import { projectRoot } from '../../scripts/source-tree.ts';
import { runTool } from '../support/program.ts';

let built: Promise<string> | undefined;

/** Resolves with its path. */
export async function builtPackage(extension: '.deb' | '.tgz'): Promise<string> {
  built ??= runTool(process.execPath, join(projectRoot, 'scripts/package.ts'));
  const path = (await built).split('\n').find((line) => line.endsWith(extension));
  return join(projectRoot, path ?? assert.fail(`no ${extension} package was built`));
}
