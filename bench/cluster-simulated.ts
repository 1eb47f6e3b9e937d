/**
 * Clusters that are too large for one machine, in simulation (src/sim/many-nodes): real cluster services on an etcd in
 * memory, with stand-ins for the copies. Times are simulated, so these figures are the same on every machine.
 */
import { measureManyNodes } from '../src/sim/many-nodes/measure-many-nodes.ts';
import { isSelected, type PartOptions } from './part.ts';
import { oneDecimal, printTable, whole } from './table.ts';

const QUICK_SHAPES = [2, 4, 8, 64].map((nodes) => ({ nodes, storageGroups: 2 * nodes }));
const SHAPES = [...QUICK_SHAPES, { nodes: 16, storageGroups: 125 }, { nodes: 64, storageGroups: 500 }];

export async function benchSimulatedClusters({ isQuick, only }: PartOptions): Promise<void> {
  const rows: string[][] = [];
  for (const shape of isQuick ? QUICK_SHAPES : SHAPES) {
    const name = `simulated: ${shape.nodes} nodes, ${shape.storageGroups} groups`;
    if (!isSelected(name, only)) continue;
    const figures = await measureManyNodes(shape);
    const wholes = [figures.coldStartMs, figures.takeoverMs, figures.afterOutageMs, figures.activationsAfterOutage];
    rows.push([name, ...wholes.map(whole), oneDecimal(figures.requestsPerSecond), whole(figures.bytesPerSecond)]);
  }
  const head = [
    'cluster',
    'cold start ms',
    'takeover ms',
    'after outage ms',
    'takeovers by it',
    'requests/s',
    'bytes/s',
  ];
  if (rows.length > 0)
    printTable("cluster, simulated: etcd's outage lasts 2.5 s; traffic for each node, with moving hints", head, rows);
}
