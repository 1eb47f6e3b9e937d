/**
 * Measures which of the cluster's decisions the seeds have exercised. The decisions are pure functions in files of
 * their own, so V8's block coverage of these files lists their transitions: a block that no seed ran is a decision that
 * the simulation never took. Comments and types are ignored. A block that no simulated cluster can reach should be an
 * assertion instead.
 */
import { readFileSync } from 'node:fs';
import { Session } from 'node:inspector/promises';
import { fileURLToPath } from 'node:url';

/** One worker's coverage of one file. */
export interface FileCoverage {
  /** Relative to src/cluster. */
  readonly file: string;
  /** A digit for each character: 0 outside of every function, MISSED or RUN in a block. */
  readonly blocks: string;
}

const MISSED = '1';
const RUN = '2';

const CLUSTER = new URL('../src/cluster/', import.meta.url);
const DECISIONS = [
  'decisions/estimate-loss.ts',
  'decisions/failback.ts',
  'decisions/grow.ts',
  'decisions/hang.ts',
  'decisions/mount.ts',
  'decisions/restart.ts',
  'decisions/shrink.ts',
  'decisions/failover.ts',
  'lease.ts',
];
const SHOWN_CHARACTERS = 90;

interface UnreachableBlock {
  readonly file: string;
  /** The text as the report shows it. */
  readonly block: string;
  /** The text just before the block, if the block's own text is common. */
  readonly after?: string;
  readonly why: string;
}

/** The blocks that the simulator cannot reach, and why. */
const BEYOND: readonly UnreachableBlock[] = [
  {
    file: 'decisions/failover.ts',
    block: "return { kind: 'nothing' };",
    why: 'every simulated host has a copy of the one group',
  },
  {
    file: 'decisions/failover.ts',
    block: "?? 'Lossless'",
    why: 'a group without a server exists only while it is being formed',
  },
  { file: 'decisions/failover.ts', block: '?? null', why: 'the same' },
  {
    file: 'decisions/failover.ts',
    block: `{ return { kind: 'wait', reason: \`\${facts.copy} has no copy of it\` }; }`,
    why: 'whoever has a resource had a copy a moment ago; unit tests',
  },
  {
    file: 'decisions/failover.ts',
    block: "?? 'another copy'",
    why: 'a group without an owner is free at once for the first',
  },
  {
    file: 'decisions/failover.ts',
    block: 'return decideSetBack(facts, group);',
    why: 'an administrator asks for an earlier point in time; stories tell of it',
  },
  {
    file: 'decisions/failover.ts',
    block: ': DETACH_TIMEOUT_MS * timeoutScale(timing.graceMs)',
    why: 'simulated hosts mount nothing; unit tests, and stories on real processes',
  },
  {
    file: 'decisions/failover.ts',
    block: ': undefined',
    after: "isSameLog(log, fetched) ? 'claimed'",
    why: 'the owner restarts its witness log between the fetch and the decision; the exhaustive search covers that (K4)',
  },
  { file: 'decisions/mount.ts', block: "?? 'no reason is known'", why: 'a failed copy says why' },
  {
    file: 'decisions/mount.ts',
    block: "return lasting('seeding', 'the copy is being seeded');",
    why: 'a seed is ordered by hand, and after it a lost disk of the source needs another one: stories tell of it',
  },
  { file: 'lease.ts', block: 'return undefined;', why: 'a group that is not in the document' },
  {
    file: 'lease.ts',
    block: 'return;',
    why: 'one register and one pipe keep renewals in order; it has unit tests',
  },
  { file: 'decisions/failback.ts', block: '?? nowMs', why: 'whoever is asked about was seen in sync in the same look' },
];

/** Collects coverage in the thread that creates it. Each reading covers what ran since the previous one. */
export class DecisionCoverage {
  readonly #session = new Session();
  readonly #started: Promise<unknown>;

  constructor() {
    this.#session.connect();
    this.#started = this.#session
      .post('Profiler.enable')
      .then(() => this.#session.post('Profiler.startPreciseCoverage', { callCount: true, detailed: true }));
  }

  async read(): Promise<readonly FileCoverage[]> {
    await this.#started;
    const { result } = await this.#session.post('Profiler.takePreciseCoverage');
    return DECISIONS.flatMap((file) => {
      const script = result.find(({ url }) => url === new URL(file, CLUSTER).href);
      return script === undefined ? [] : [{ file, blocks: blocksOf(file, script.functions) }];
    });
  }
}

interface FunctionRanges {
  readonly functionName: string;
  readonly ranges: readonly { readonly startOffset: number; readonly endOffset: number; readonly count: number }[];
}

/** Outer ranges come before the inner ones that override them. The module's top level ran before counting began. */
function blocksOf(file: string, functions: readonly FunctionRanges[]): string {
  const blocks = new Uint8Array(sourceOf(file).length);
  for (const { functionName, ranges } of functions) {
    if (functionName === '' && ranges[0]?.startOffset === 0) continue;
    for (const { startOffset, endOffset, count } of ranges) {
      blocks.fill(Number(count > 0 ? RUN : MISSED), startOffset, endOffset);
    }
  }
  return blocks.join('');
}

function sourceOf(file: string): string {
  return readFileSync(fileURLToPath(new URL(file, CLUSTER)), 'utf8');
}

/**
 * The combined coverage of all workers. Collecting it halves the speed, and only matters until every decision has been
 * taken once, so the remaining seeds then run without it.
 */
export class DecisionTally {
  /** For each file, the best known coverage of every character. */
  readonly #seen = new Map<string, string>();

  add(files: readonly FileCoverage[]): void {
    for (const { file, blocks } of files) this.#seen.set(file, better(this.#seen.get(file) ?? blocks, blocks));
  }

  get isWhole(): boolean {
    return DECISIONS.every((file) => this.#missed(file)?.length === 0);
  }

  /** Prints a line for each file and each block that no seed ran. */
  report(): void {
    for (const { file, block, why } of BEYOND) console.log(`decisions: not counted: ${file}: ${block} (${why})`);
    for (const file of DECISIONS) {
      const missed = this.#missed(file);
      const said = missed?.length === 0 ? 'every branch taken' : `${missed?.length} branches never taken`;
      console.log(`decisions: ${file}: ${missed === undefined ? 'never loaded' : said}`);
      for (const block of missed ?? []) console.log(`  ${block}`);
    }
  }

  #missed(file: string): readonly string[] | undefined {
    const blocks = this.#seen.get(file);
    return blocks === undefined ? undefined : missedBlocks(file, blocks);
  }
}

/** Merges two coverages: RUN outranks MISSED, which outranks text outside any function. */
function better(one: string, other: string): string {
  return Array.from(one, (digit, at) => (digit > (other[at] ?? '') ? digit : other[at])).join('');
}

function missedBlocks(file: string, blocks: string): string[] {
  const source = sourceOf(file);
  const missed: string[] = [];
  for (const { 0: run, index } of blocks.matchAll(new RegExp(`${MISSED}+`, 'g'))) {
    const text = withoutComments(source.slice(index, index + run.length));
    if (!/[A-Za-z]/.test(text)) continue;
    const before = source.slice(0, index);
    const listed = BEYOND.filter((beyond) => beyond.file === file && beyond.block === text);
    if (listed.some(({ after = '' }) => before.trimEnd().endsWith(after))) continue;
    missed.push(`line ${before.split('\n').length}: ${text.slice(0, SHOWN_CHARACTERS)}`);
  }
  return missed;
}

function withoutComments(text: string): string {
  return text
    .replaceAll(/\/\*.*?\*\/|\/\/.*$/gms, ' ')
    .replaceAll(/\s+/g, ' ')
    .trim();
}
