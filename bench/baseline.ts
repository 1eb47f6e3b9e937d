/**
 * Compares the working tree with an earlier commit. The two builds take turns, and each turn runs the whole part on a
 * new cluster. Only one cluster runs at a time: a second would take CPU time for its content index, and would lower
 * the PSS of both by sharing Node's binary.
 */
import { spawnSync } from 'node:child_process';
import { existsSync, mkdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { unpackRelease } from '../tests/support/released-program.ts';
import type { Figures } from './part.ts';
import { printTable, threeDigits, twoDecimals } from './table.ts';

const ROOT = fileURLToPath(new URL('../', import.meta.url));
const CACHE = join(ROOT, 'node_modules/.cache/holdfast/baselines');

export interface Build {
  readonly name: string;
  /** The build's `holdfast` command. */
  readonly program: string;
}

export const WORKING_TREE: Build = { name: 'working tree', program: join(ROOT, 'bin/holdfast') };

/** Unpacks and builds the commit, unless the cache has it. It uses the working tree's Node and packages. */
export function baselineBuild(revision: string): Build {
  const words = ['rev-parse', '--verify', '--quiet', '--end-of-options', `${revision}^{commit}`];
  const { status, stdout } = spawnSync('git', words, { cwd: ROOT, encoding: 'utf8' });
  if (status !== 0) throw new Error(`this clone has no commit "${revision}"`);
  const commit = stdout.trim();
  const folder = join(CACHE, commit);
  mkdirSync(folder, { recursive: true });
  // The build writes its entry points last.
  if (!existsSync(join(folder, 'dist/main.js'))) unpackRelease(commit, folder);
  const program = join(folder, 'holdfast');
  // bin/holdfast gives the working tree a compile cache too.
  const script = `NODE_COMPILE_CACHE="${folder}/compiled" exec "${process.execPath}" "${folder}/dist/main.js" "$@"`;
  writeFileSync(program, `#!/bin/sh\n${script}\n`, { mode: 0o755 });
  return { name: commit.slice(0, 8), program };
}

interface Round {
  readonly baseline: Figures;
  readonly current: Figures;
}

/** The order is reversed in every other round, so that a steady drift of the machine's speed affects both alike. */
export async function compareBuilds(
  part: string,
  baseline: Build,
  count: number,
  run: (build: Build) => Promise<Figures>,
): Promise<void> {
  const rounds: Round[] = [];
  const turn = (build: Build): Promise<Figures> => {
    process.stdout.write(`== ${part}: ${build.name}, round ${rounds.length + 1} of ${count}\n`);
    return run(build);
  };
  while (rounds.length < count) {
    if (rounds.length % 2 === 0) rounds.push({ baseline: await turn(baseline), current: await turn(WORKING_TREE) });
    else rounds.push({ current: await turn(WORKING_TREE), baseline: await turn(baseline) });
  }
  const rows = Object.keys(rounds[0]?.current ?? {}).map((name) => rowOf(name, rounds));
  const head = ['what', baseline.name, WORKING_TREE.name, 'ratio', 'ratio in each round'];
  printTable(`${part}: compared with ${baseline.name}${count > 1 ? `, means of ${count} rounds` : ''}`, head, rows);
}

function rowOf(name: string, rounds: readonly Round[]): string[] {
  const figureIn = (figures: Figures): number => figures[name] ?? Number.NaN;
  const meanOf = (build: keyof Round): number =>
    rounds.reduce((sum, round) => sum + figureIn(round[build]), 0) / rounds.length;
  const [before, now] = [meanOf('baseline'), meanOf('current')];
  const ratios = rounds.map(({ baseline, current }) => twoDecimals(figureIn(current) / figureIn(baseline)));
  return [name, threeDigits(before), threeDigits(now), twoDecimals(now / before), ratios.join(', ')];
}
