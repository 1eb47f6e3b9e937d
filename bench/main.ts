/**
 * The one command that prints the tables of docs/reference/performance.md.
 *
 *   npm run bench                                 says what there is
 *   npm run bench -- delivery failover            these parts, one after the other
 *   npm run bench -- log --quick                  shorter
 *   npm run bench -- imap --peer                  beside Dovecot
 *   npm run bench -- imap --peer --only search    these rows alone
 *   npm run bench -- fairness --busy              while other programs want all cores
 *   npm run bench -- fairness --mode async        with every mail in the hub's log
 *   npm run bench -- store --data /mnt/disk       on another disk than the one of the temporary folder
 *
 * Each of several parts runs in a process of its own: memory that one has used must not be counted as another's.
 */
import { spawn } from 'node:child_process';
import { mkdirSync, mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join, resolve } from 'node:path';
import { fileURLToPath } from 'node:url';
import { parseArgs } from 'node:util';
import { messageOf } from '../src/base/problem.ts';
import { machineLine } from './machine.ts';
import type { PartOptions } from './part.ts';

interface Part {
  readonly what: string;
  run(options: PartOptions): Promise<void>;
}

/**
 * Each loads its own modules only: everything that is in the heap is marked again and again while buffers come and go.
 */
const PARTS: Readonly<Record<string, Part>> = {
  cluster: {
    what: 'what a message, a login, a takeover and the register cost with 2, 4 and 8 nodes',
    run: async (options) => (await import('./cluster.ts')).benchCluster(options),
  },
  console: {
    what: 'processor time that an open page of the console costs a cluster at rest',
    run: async (options) => (await import('./console.ts')).benchConsole(options),
  },
  delivery: {
    what: 'messages/s acknowledged over LMTP with both copies synced',
    run: async (options) => (await import('./delivery.ts')).benchDelivery(options),
  },
  failover: {
    what: 'from a kill -9 of the active host to the first client that is served',
    run: async (options) => (await import('./failover.ts')).benchFailover(options),
  },
  fairness: {
    what: 'how long others wait while one user does something that is much work',
    run: async (options) => (await import('./fairness.ts')).benchFairness(options),
  },
  imap: {
    what: 'how long a mail program waits, with large folders and with many small commands',
    run: async (options) => (await import('./imap.ts')).benchImap(options),
  },
  index: {
    what: 'messages/s that the content index of each copy takes in, beside FTS5 alone',
    run: async (options) => (await import('./content-index.ts')).benchContentIndex(options),
  },
  log: {
    what: 'records/s and MiB/s committed by the transaction log',
    run: async (options) => (await import('./log.ts')).benchLog(options),
  },
  outbox: {
    what: 'what a queue of 100,000 messages for other domains, half of them dead, costs everybody else',
    run: async (options) => (await import('./outbox.ts')).benchOutbox(options),
  },
  relay: {
    what: 'messages/s for other domains, submitted and sent on; beside Postfix where it is installed',
    run: async (options) => (await import('./relay.ts')).benchRelay(options),
  },
  rest: {
    what: 'processor time, memory and syncs of a cluster that does nothing, and of each further storage group',
    run: async (options) => (await import('./rest.ts')).benchRest(options),
  },
  size: {
    what: 'what grows when a storage group has ten times the mail: 0.8 and 8 GB, on 50 GB of disk',
    run: async (options) => (await import('./size.ts')).benchSize(options),
  },
  store: {
    what: 'deliveries, replay, maintenance, search; a folder of 1,000,000 messages',
    run: async (options) => (await import('./store.ts')).benchStore(options),
  },
  tracking: {
    what: 'searches in a tracking log of 1,000,000 events',
    run: async (options) => (await import('./tracking.ts')).benchTracking(options),
  },
};

const USAGE = `Usage
  npm run bench -- PART... [--quick] [--peer] [--busy] [--mode MODE] [--only TEXT] [--data DIR]

Parts
${Object.entries(PARTS)
  .map(([name, { what }]) => `  ${name.padEnd(14)}${what}`)
  .join('\n')}

Options
  --quick       fewer rows, shorter times
  --peer        gives Dovecot the same work (imap, delivery); as root, after "npm run peers"
  --busy        other programs want all cores meanwhile (fairness)
  --mode MODE   sync, sync-strict or async (fairness; default: sync)
  --only TEXT   only the rows whose names contain TEXT (cluster, imap, fairness, delivery with --peer);
                cluster takes several, as in 'pair|4 nodes'
  --data DIR    measures the disk on which DIR lies (default: the system's temporary folder)
`;

interface Choice {
  readonly names: readonly string[];
  readonly isQuick: boolean;
  readonly withPeer: boolean;
  readonly isBusy: boolean;
  readonly mode: string;
  readonly only: string;
  readonly parent: string;
}

function choose(words: readonly string[]): Choice {
  const { values, positionals } = parseArgs({
    args: [...words],
    options: {
      quick: { type: 'boolean' },
      peer: { type: 'boolean' },
      busy: { type: 'boolean' },
      mode: { type: 'string', default: 'sync' },
      only: { type: 'string', default: '' },
      data: { type: 'string' },
    },
    allowPositionals: true,
  });
  const unknown = positionals.find((name) => !Object.hasOwn(PARTS, name));
  if (unknown !== undefined) throw new Error(`there is no part "${unknown}"`);
  const [isQuick, withPeer, isBusy] = [values.quick === true, values.peer === true, values.busy === true];
  const { mode, only, data = tmpdir() } = values;
  return { names: positionals, isQuick, withPeer, isBusy, mode, only, parent: resolve(data) };
}

async function runPart(name: string, { parent, ...how }: Choice): Promise<void> {
  mkdirSync(parent, { recursive: true });
  const folder = mkdtempSync(join(parent, 'holdfast-bench-'));
  try {
    process.stdout.write(`${machineLine()}\n`);
    await PARTS[name]?.run({ folder, ...how });
    process.stdout.write('\n');
  } finally {
    rmSync(folder, { recursive: true, force: true });
  }
}

async function runApart(name: string, { isQuick, withPeer, isBusy, mode, only, parent }: Choice): Promise<void> {
  const how = [
    ...(isQuick ? ['--quick'] : []),
    ...(withPeer ? ['--peer'] : []),
    ...(isBusy ? ['--busy'] : []),
    ...(only === '' ? [] : ['--only', only]),
  ];
  const args = [fileURLToPath(import.meta.url), name, '--data', parent, '--mode', mode, ...how];
  const child = spawn(process.execPath, args, { stdio: 'inherit' });
  const code = await new Promise<number | null>((resolveCode) => child.once('exit', resolveCode));
  if (code !== 0) throw new Error(`the part ${name} failed`);
}

try {
  const choice = choose(process.argv.slice(2));
  const [first] = choice.names;
  if (first === undefined) process.stdout.write(USAGE);
  else if (choice.names.length === 1) await runPart(first, choice);
  else for (const name of choice.names) await runApart(name, choice);
} catch (error) {
  process.stderr.write(`Cannot run the benchmark: ${messageOf(error)}. "npm run bench" lists the parts.\n`);
  process.exitCode = 1;
}
