/** The commands that move work off a node and spread it over all. */
export { optimizeCluster } from './commands/optimize-cluster.ts';
export { startNodeMaintenance } from './commands/start-node-maintenance.ts';
export { stopNodeMaintenance } from './commands/stop-node-maintenance.ts';
