/** The guest's image, which is kept between runs and built again when build-image.sh changes. */
import assert from 'node:assert/strict';
import { hash } from 'node:crypto';
import { existsSync, mkdirSync, readFileSync, renameSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { projectRoot } from '../../scripts/source-tree.ts';
import { MINUTE_MS } from '../../src/base/units.ts';
import { runProgram } from '../support/program.ts';

const BUILD = fileURLToPath(new URL('./build-image.sh', import.meta.url));
const CACHE = join(projectRoot, 'node_modules/.cache/holdfast/kernel');
const BUILD_LIMIT_MS = 30 * MINUTE_MS;

/** Resolves with the folder that build-image.sh has filled. */
export async function guestImage(): Promise<string> {
  const folder = join(CACHE, hash('sha256', readFileSync(BUILD)).slice(0, 16));
  if (existsSync(folder)) return folder;
  rmSync(CACHE, { recursive: true, force: true });
  const unfinished = `${folder}.tmp`;
  mkdirSync(unfinished, { recursive: true });
  const { code, stdout, stderr } = await runProgram(BUILD, [unfinished], { withinMs: BUILD_LIMIT_MS });
  assert.equal(code, 0, `Cannot build the guest's image: ${stdout.toString()}${stderr}`);
  renameSync(unfinished, folder);
  return folder;
}
