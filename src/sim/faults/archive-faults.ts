/** What befalls the store of an archive, and the links to it. */
import type { Random } from '../../base/random.ts';
import { hostOf } from '../../cluster/copy-name.ts';
import { archiveOf } from '../machine/simulated-archive.ts';
import type { SimulatedCluster } from '../simulated-cluster.ts';
import { anyHost, type Fault, oneOf } from './fault.ts';

/**
 * Retention counts on a store that lists an object, and carries out a request, well within `upkeepMs`: an hour in
 * production. Lists are late by up to this part of it, and requests slow by up to half of that.
 */
const LATE_PART = 1 / 2;

function allMachines({ hosts }: SimulatedCluster): string[] {
  return [...new Set(hosts.map(({ name }) => hostOf(name)))];
}

function oneMachine(cluster: SimulatedCluster, random: Random): string[] {
  return [hostOf(anyHost(cluster, random).name)];
}

function lateMs(cluster: SimulatedCluster, random: Random): number {
  return 1 + random.below(Math.floor(archiveOf(cluster).options.limits.upkeepMs * LATE_PART));
}

function onLinks<T>(cluster: SimulatedCluster, links: Map<string, T>, machines: string[], value: T): () => void {
  cluster.story.tell('store', `for ${machines.join(', ')}: ${String(value)}`);
  for (const machine of machines) links.set(machine, value);
  return () => {
    cluster.story.tell('store', `for ${machines.join(', ')}: no longer ${String(value)}`);
    for (const machine of machines) links.delete(machine);
  };
}

function switched(cluster: SimulatedCluster, on: object, off: object): () => void {
  const set = (switches: object): void => {
    cluster.story.tell('store', JSON.stringify(switches));
    Object.assign(archiveOf(cluster).store, switches);
  };
  set(on);
  return () => set(off);
}

export const archiveFaults = {
  'store away for one': (cluster, random) =>
    onLinks(cluster, archiveOf(cluster).failing, oneMachine(cluster, random), 'away'),
  'store away for all': (cluster) => onLinks(cluster, archiveOf(cluster).failing, allMachines(cluster), 'away'),
  'store refuses': (cluster) => onLinks(cluster, archiveOf(cluster).failing, allMachines(cluster), 'refused'),
  'store slow': (cluster, random) => {
    const machines = oneOf(random, [oneMachine(cluster, random), allMachines(cluster)]);
    return onLinks(cluster, archiveOf(cluster).slowMs, machines, Math.ceil(lateMs(cluster, random) / 2));
  },
  'store full': (cluster) => switched(cluster, { full: true }, { full: false }),
  'store lists late': (cluster, random) =>
    switched(cluster, { listsLateMs: lateMs(cluster, random) }, { listsLateMs: 0 }),
  'store loses answers': (cluster, random) =>
    switched(cluster, { putAnswersToLose: 1 + random.below(8) }, { putAnswersToLose: 0 }),
} as const satisfies Record<string, Fault>;

export const archiveFaultKinds = Object.keys(archiveFaults) as readonly (keyof typeof archiveFaults)[];
