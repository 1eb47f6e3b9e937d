/** The commands for upgrades. */
export { getClusterVersion } from './commands/get-cluster-version.ts';
export { setClusterVersion } from './commands/set-cluster-version.ts';
