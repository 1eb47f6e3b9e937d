/** Reads from /proc which processes belong to a host, their memory, and the CPU time of their threads. */
import { execFileSync } from 'node:child_process';
import { readdirSync, readFileSync, readlinkSync, statSync, writeFileSync } from 'node:fs';
import { availableParallelism } from 'node:os';
import { KIB } from '../src/base/units.ts';
import { MEMORY_FOLDER } from '../src/platform/shared/shared-folder.ts';

export interface ProcessFacts {
  readonly host: string;
  /** service, hub, access, copy: the program's first argument. */
  readonly role: string;
  readonly pid: number;
}

/**
 * Node's threads: its main one, V8's helpers (they collect garbage and compile), the pool of libuv, our own workers.
 */
export const THREAD_KINDS = ['main', 'V8', 'pool', 'workers'] as const;
export type ThreadKind = (typeof THREAD_KINDS)[number];

/** CPU seconds, user and system. */
export type ProcessorTimes = Readonly<Record<ThreadKind, number>>;

const TICKS_PER_SECOND = Number(execFileSync('getconf', ['CLK_TCK'], { encoding: 'utf8' }));

/** The processes of one process group that run this program. */
export function processesOf(host: string, processGroup: number): ProcessFacts[] {
  const found: ProcessFacts[] = [];
  for (const entry of readdirSync('/proc')) {
    if (!/^\d+$/.test(entry) || groupOf(entry) !== processGroup) continue;
    const words = read(`/proc/${entry}/cmdline`).split('\0');
    const role = words[words.findIndex((word) => /main\.(ts|js)$/.test(word)) + 1] ?? '';
    found.push({ host, role: role === 'host' ? 'service' : role, pid: Number(entry) });
  }
  return found;
}

/** Their roles are the names of their programs. */
export function childrenOf(host: string, parent: number): ProcessFacts[] {
  const pids = readFolder('/proc').filter((entry) => Number(fieldsOf(read(`/proc/${entry}/stat`))[1]) === parent);
  return pids.map((pid) => ({ host, role: read(`/proc/${pid}/comm`).trim(), pid: Number(pid) }));
}

export function residentBytes(pid: number): number {
  const line = /VmRSS:\s+(\d+) kB/.exec(read(`/proc/${pid}/status`));
  return Number(line?.[1] ?? 0) * KIB;
}

/** Resident, with each shared page divided among the processes that share it. */
export function proportionalBytes(pid: number): number {
  const line = /^Pss:\s+(\d+) kB/m.exec(read(`/proc/${pid}/smaps_rollup`));
  return Number(line?.[1] ?? 0) * KIB;
}

/** The size of the open files of shared state (platform/shared/), which PSS omits. It adds them to `counted`. */
export function sharedStateBytes(pid: number, counted: Set<string>): number {
  let bytes = 0;
  for (const descriptor of readFolder(`/proc/${pid}/fd`)) {
    const link = `/proc/${pid}/fd/${descriptor}`;
    const path = readLink(link);
    if (!path.startsWith(`${MEMORY_FOLDER}/`) || counted.has(path)) continue;
    counted.add(path);
    bytes += (statSync(link, { throwIfNoEntry: false })?.blocks ?? 0) * 512;
  }
  return bytes;
}

/** The CPU time of the current threads, to the nanosecond: ticks are too coarse for an idle process. */
export function scheduledSeconds(pid: number): number {
  const counts = readFolder(`/proc/${pid}/task`).map((thread) => read(`/proc/${pid}/task/${thread}/schedstat`));
  return counts.reduce((sum, line) => sum + Number(line.split(' ', 1)[0]) / 1e9, 0);
}

/** The same for the main thread, which serves the clients. */
export function mainThreadMs(pid: number): number {
  return Number(read(`/proc/${pid}/task/${pid}/schedstat`).split(' ', 1)[0]) / 1e6;
}

/** The context switches of the current threads, voluntary or not. In an idle process nearly all follow a wake-up. */
export function contextSwitches(pid: number): number {
  const texts = readFolder(`/proc/${pid}/task`).map((thread) => read(`/proc/${pid}/task/${thread}/status`));
  const counts = texts.flatMap((text) => [...text.matchAll(/voluntary_ctxt_switches:\s+(\d+)/g)]);
  return counts.reduce((sum, [, count]) => sum + Number(count), 0);
}

/** The peak resident size. */
export function peakBytes(pid: number): number {
  const line = /VmHWM:\s+(\d+) kB/.exec(read(`/proc/${pid}/status`));
  return Number(line?.[1] ?? 0) * KIB;
}

/** `peakBytes` counts from now on (proc(5), clear_refs). */
export function forgetPeak(pid: number): void {
  writeFileSync(`/proc/${pid}/clear_refs`, '5');
}

export function processorTimes(pid: number): ProcessorTimes {
  const times = { main: 0, V8: 0, pool: 0, workers: 0 };
  for (const thread of readFolder(`/proc/${pid}/task`)) {
    const fields = fieldsOf(read(`/proc/${pid}/task/${thread}/stat`));
    const ticks = Number(fields[11] ?? 0) + Number(fields[12] ?? 0);
    times[kindOf(Number(thread) === pid, read(`/proc/${pid}/task/${thread}/comm`))] += ticks / TICKS_PER_SECOND;
  }
  return times;
}

/** The CPU time of all threads, including those that have ended. */
export function processorSeconds(pid: number): number {
  return secondsAt(pid, 11);
}

/** The CPU time of the child processes that have ended. */
export function endedChildrenSeconds(pid: number): number {
  return secondsAt(pid, 13);
}

/** The sum of a user time and the system time that follows it. */
function secondsAt(pid: number, field: number): number {
  const fields = fieldsOf(read(`/proc/${pid}/stat`));
  return (Number(fields[field] ?? 0) + Number(fields[field + 1] ?? 0)) / TICKS_PER_SECOND;
}

/** The busy time of all CPUs since boot, including steal time. */
export function busySeconds(): number {
  return workedSeconds() + stolenSeconds();
}

/** The same without steal time. */
export function workedSeconds(): number {
  const [user = 0, nice = 0, system = 0, , , irq = 0, softIrq = 0] = machineTicks();
  return (user + nice + system + irq + softIrq) / TICKS_PER_SECOND;
}

/** Steal time: this machine had work for a CPU, but the hypervisor gave it to another machine. */
function stolenSeconds(): number {
  return (machineTicks()[7] ?? 0) / TICKS_PER_SECOND;
}

/** Returns a function that gives the steal time since this call, in percent of all CPUs. */
export function watchStolen(): () => number {
  const [startMs, before] = [performance.now(), stolenSeconds()];
  return () => (100 * 1_000 * (stolenSeconds() - before)) / (performance.now() - startMs) / availableParallelism();
}

/** proc_stat(5), the line `cpu`. */
function machineTicks(): number[] {
  return read('/proc/stat').split('\n', 1).join('').split(/\s+/).slice(1).map(Number);
}

function kindOf(isFirst: boolean, name: string): ThreadKind {
  if (isFirst) return 'main';
  if (name.includes('V8') || name.startsWith('DelayedTask')) return 'V8';
  return name.startsWith('libuv') ? 'pool' : 'workers';
}

function groupOf(pid: string): number {
  return Number(fieldsOf(read(`/proc/${pid}/stat`))[2]);
}

/** The fields after the name, which may contain any character: state, parent, group, … (proc_pid_stat(5)). */
function fieldsOf(stat: string): string[] {
  return stat.slice(stat.lastIndexOf(')') + 2).split(' ');
}

/** Empty when the process has ended meanwhile. */
function read(path: string): string {
  try {
    return readFileSync(path, 'latin1');
  } catch {
    return '';
  }
}

function readFolder(path: string): string[] {
  try {
    return readdirSync(path);
  } catch {
    return [];
  }
}

function readLink(path: string): string {
  try {
    return readlinkSync(path);
  } catch {
    return '';
  }
}
