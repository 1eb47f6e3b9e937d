/** Parses the arguments of `holdfast demo`. */
import { resolve } from 'node:path';
import { type ParseArgsConfig, parseArgs } from 'node:util';
import { messageOf, Problem } from '../../base/problem.ts';
import type { ReplicationMode } from '../../cluster/register/register-document.ts';
import { MAX_ACCESS_PROCESSES } from '../../platform/config/config.ts';
import { DEFAULT_DATA_FOLDER } from '../../platform/config/default-data-folder.ts';
import { HIGHEST_PORT_OFFSET } from '../../service/formation/cluster-specification.ts';
import { demoLimits } from './limits.ts';
import { MAX_NODES } from './specification.ts';

export type WitnessKind = 'share' | 'process' | 'disk' | 'etcd';
/**
 * `ccr`: copies on separate hosts. `lcr`: copies on two disks of one host. `scc`: one set of files on shared storage.
 * `scr`: a standby copy that replays late.
 */
export type Topology = 'ccr' | 'lcr' | 'scc' | 'scr';

/** Which hosts run front ends. */
export type FrontEnds = 'all' | 'hub';

export interface DemoOptions {
  /** An absolute path. */
  readonly folder: string;
  /** If undefined, an existing demo keeps its ports, and a new one gets the default. */
  readonly basePort: number | undefined;
  readonly mode: ReplicationMode | undefined;
  readonly witness: WitnessKind | undefined;
  readonly nodes: number | undefined;
  readonly storageGroups: number | undefined;
  readonly copies: number | undefined;
  readonly topology: Topology | undefined;
  readonly frontEnds: FrontEnds | undefined;
  /** If undefined, the hosts keep their setting, or else divide the machine among them. */
  readonly accessProcesses: number | undefined;
  /** Set at the start if this machine lacks the hosts' separate loopback addresses. */
  readonly isOnOneAddress?: boolean;
  readonly users: number;
  readonly fresh: boolean;
  readonly mail: boolean;
}

export const demoUsage = `Usage\n  holdfast demo [options]               forms a cluster on this machine and starts it\n  holdfast demo start-host NAME [--data DIR]\n                                        restarts a killed host, or etcd\n  holdfast demo kill-host NAME [--data DIR]\n                                        kills a host, as in a power failure\n  holdfast demo add-host NAME [--data DIR]\n                                        creates the folder of another node, and prints how to add it\n\nOptions\n  --data DIR      the data folder (default: ${DEFAULT_DATA_FOLDER})\n  --port BASE     every port is BASE plus the well-known one (default: 2000, so IMAP is 2143)\n  --users N       user1@example.test and so on, password demo (default: 10)\n  --mode MODE     sync, sync-strict or async (default: sync)\n  --topology KIND ccr (copies on nodes of their own), lcr (one node with a copy on each of two disks),\n                  scc (one set of files, shared by all nodes) or scr (one node serves, another has a\n                  standby copy that is two minutes behind) (default: ccr)\n  --nodes N       mailbox nodes (default: 2, with lcr 1); an odd number needs no witness, more than 9 need etcd\n  --groups N      storage groups; the users are spread over them (default: 1)\n  --copies N      nodes with a copy of each storage group, with ccr (default: all)\n  --doors WHERE   all (front ends on every node and on hub1) or hub (only on hub1; starts sooner) (default: all)\n  --access-processes N\n                  on each host with front ends (default: the cores divided by the hosts, at least 1)\n  --witness KIND  share (a directory) or process (a host that only votes); disk is a directory that is the only vote;\n                  etcd keeps the register in an etcd that runs beside the hosts (default: share)\n  --fresh         deletes the old data\n  --mail          sends it 6,046 real messages over SMTP\n`;

const DEFAULT_USERS = 10;
export const DEFAULT_BASE_PORT = 2_000;
const modes: readonly ReplicationMode[] = ['sync', 'sync-strict', 'async'];
const frontEndPlaces: readonly FrontEnds[] = ['all', 'hub'];
const topologies: readonly Topology[] = ['ccr', 'lcr', 'scc', 'scr'];
const witnessKinds: readonly WitnessKind[] = ['share', 'process', 'disk', 'etcd'];

/** Problem('ArgumentInvalid') */
export function parseDemoOptions(words: readonly string[]): DemoOptions {
  const { values } = parse(words, {
    data: { type: 'string' },
    port: { type: 'string' },
    users: { type: 'string' },
    mode: { type: 'string' },
    witness: { type: 'string' },
    nodes: { type: 'string' },
    groups: { type: 'string' },
    copies: { type: 'string' },
    topology: { type: 'string' },
    doors: { type: 'string' },
    'access-processes': { type: 'string' },
    fresh: { type: 'boolean' },
    mail: { type: 'boolean' },
  });
  const count = (name: string, most: number): number | undefined =>
    values[name] === undefined ? undefined : wholeNumber(`--${name}`, values[name], 1, most);
  return {
    folder: folderOf(values['data']),
    basePort:
      values['port'] === undefined ? undefined : wholeNumber('--port', values['port'], 0, 65_535 - HIGHEST_PORT_OFFSET),
    mode: oneOf('--mode', modes, values['mode']),
    witness: oneOf('--witness', witnessKinds, values['witness']),
    nodes: count('nodes', MAX_NODES),
    storageGroups: count('groups', demoLimits.maxStorageGroups),
    copies: count('copies', MAX_NODES),
    topology: oneOf('--topology', topologies, values['topology']),
    frontEnds: oneOf('--doors', frontEndPlaces, values['doors']),
    accessProcesses: count('access-processes', MAX_ACCESS_PROCESSES),
    users:
      values['users'] === undefined ? DEFAULT_USERS : wholeNumber('--users', values['users'], 0, demoLimits.maxUsers),
    fresh: values['fresh'] === true,
    mail: values['mail'] === true,
  };
}

export interface HostOptions {
  readonly folder: string;
  readonly host: string;
}

export function parseHostOptions(verb: 'start' | 'kill' | 'add', words: readonly string[]): HostOptions {
  const { values, positionals } = parse(words, { data: { type: 'string' } }, true);
  const [host] = positionals;
  if (host !== undefined && positionals.length === 1) return { folder: folderOf(values['data']), host };
  throw new Problem(
    'ArgumentInvalid',
    `Cannot ${verb} a host: write one name, as in "holdfast demo ${verb}-host mbx01-node1".`,
  );
}

type Values = Readonly<Record<string, string | boolean | undefined>>;

function parse(
  words: readonly string[],
  options: NonNullable<ParseArgsConfig['options']>,
  allowPositionals = false,
): { values: Values; positionals: readonly string[] } {
  try {
    const { values, positionals } = parseArgs({ args: [...words], options, strict: true, allowPositionals });
    return { values: values as Values, positionals };
  } catch (error) {
    const state = messageOf(error).split(/\.\s/)[0] ?? '';
    throw new Problem('ArgumentInvalid', `Cannot start the demo: ${state}. "holdfast demo --help" lists the options.`, {
      cause: error,
    });
  }
}

function folderOf(value: string | boolean | undefined): string {
  if (value === '') throw new Problem('ArgumentInvalid', 'Cannot start the demo: --data names no folder.');
  return resolve(typeof value === 'string' ? value : DEFAULT_DATA_FOLDER);
}

function oneOf<T extends string>(
  name: string,
  choices: readonly T[],
  value: string | boolean | undefined,
): T | undefined {
  if (value === undefined) return undefined;
  const choice = choices.find((each) => each === value);
  if (choice !== undefined) return choice;
  throw new Problem(
    'ArgumentInvalid',
    `Cannot start the demo: ${name} is ${choices.join(', ')}, not "${String(value)}".`,
  );
}

function wholeNumber(name: string, value: string | boolean, least: number, most: number): number {
  const number = typeof value === 'string' && /^\d{1,9}$/.test(value) ? Number(value) : Number.NaN;
  if (number >= least && number <= most) return number;
  throw new Problem(
    'ArgumentInvalid',
    `Cannot start the demo: ${name} is a whole number from ${least} to ${most}, not "${String(value)}".`,
  );
}
