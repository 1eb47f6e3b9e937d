/**
 * Compares the working tree with an earlier commit. The two builds take turns, and each turn runs the whole part on a
 * new cluster. Only one cluster runs at a time: a second would take CPU time for its content index, and would lower
 * the PSS of both by sharing Node's binary. The order is reversed in every other round. The commit is built once, and
 * runs with the working tree's Node and packages.
 *
 * The usual arguments before --baseline COMMIT, and what they compare:
 *
 *   rest --only demo                   idle CPU time, wake-ups (context switches of all threads), syncs and PSS
 *   delivery                           CPU time per message of 5 KB on 16 connections, after 10 s and 30 s of load
 *   delivery --peer                    rates and CPU time. Each build alternates with Dovecot
 *   imap --only 'bodies,'              fetching bodies, without filling the large inbox
 *   failover --only 'first|floating'   the time until the first client, and all on the floating address, are served
 *   site                               CPU time, memory and the failover of 1,500 users
 *   disk                               the files of a stopped copy with the SpamAssassin corpus
 */
import { spawnSync } from 'node:child_process';
import { existsSync, mkdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { mallocEnvironmentFor, nodeOptionsFor, roleMemory } from '../src/platform/process/role-memory.ts';
import { unpackRelease } from '../tests/support/released-program.ts';
import type { Figures } from './part.ts';
import { printTable, threeDigits, twoDecimals } from './table.ts';

const ROOT = fileURLToPath(new URL('../', import.meta.url));
const CACHE = join(ROOT, 'node_modules/.cache/holdfast/baselines');

export interface Build {
  readonly name: string;
  /** The build's `holdfast` command. */
  readonly program: string;
  /** The folder with its `src`. */
  readonly tree: string;
}

export const WORKING_TREE: Build = { name: 'working tree', program: join(ROOT, 'bin/holdfast'), tree: ROOT };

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
  // bin/holdfast gives the working tree a compile cache and a small service too.
  const malloc = Object.entries(mallocEnvironmentFor(roleMemory.service)).map(([name, value]) => `${name}=${value}`);
  const script = `#!/bin/sh
options=
case $1 in host | demo) options='${nodeOptionsFor(roleMemory.service).join(' ')}' && export ${malloc.join(' ')} ;; esac
NODE_COMPILE_CACHE="${folder}/compiled" exec "${process.execPath}" $options "${folder}/dist/main.js" "$@"
`;
  writeFileSync(program, script, { mode: 0o755 });
  return { name: commit.slice(0, 8), program, tree: folder };
}

interface Round {
  readonly baseline: Figures;
  readonly current: Figures;
}

/**
 * Resolves to the means. The order is reversed in every other round, so that a steady drift of the machine's speed
 * affects both alike.
 */
export async function compareBuilds(
  part: string,
  baseline: Build,
  count: number,
  run: (build: Build) => Promise<Figures>,
): Promise<Round> {
  const rounds: Round[] = [];
  const turn = (build: Build): Promise<Figures> => {
    process.stdout.write(`== ${part}: ${build.name}, round ${rounds.length + 1} of ${count}\n`);
    return run(build);
  };
  while (rounds.length < count) {
    if (rounds.length % 2 === 0) rounds.push({ baseline: await turn(baseline), current: await turn(WORKING_TREE) });
    else rounds.push({ current: await turn(WORKING_TREE), baseline: await turn(baseline) });
  }
  const means = {
    baseline: meansOf(rounds.map((each) => each.baseline)),
    current: meansOf(rounds.map((each) => each.current)),
  };
  const rows = Object.keys(means.current).map((name) => rowOf(name, means, rounds));
  const head = ['what', baseline.name, WORKING_TREE.name, 'ratio', 'ratio in each round'];
  printTable(`${part}: compared with ${baseline.name}${count > 1 ? `, means of ${count} rounds` : ''}`, head, rows);
  return means;
}

function meansOf(turns: readonly Figures[]): Figures {
  const meanOf = (name: string): number => turns.reduce((sum, turn) => sum + (turn[name] ?? NaN), 0) / turns.length;
  return Object.fromEntries(Object.keys(turns[0] ?? {}).map((name) => [name, meanOf(name)]));
}

function rowOf(name: string, means: Round, rounds: readonly Round[]): string[] {
  const figureIn = (figures: Figures): number => figures[name] ?? NaN;
  const ratioIn = ({ baseline, current }: Round): string => twoDecimals(figureIn(current) / figureIn(baseline));
  const figures = [means.baseline, means.current].map((each) => threeDigits(figureIn(each)));
  return [name, ...figures, ratioIn(means), rounds.map(ratioIn).join(', ')];
}
