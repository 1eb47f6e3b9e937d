/** The commands on nodes, votes, networks and clustered mailbox servers. */
import type { Command } from '../command.ts';
import { addClusterNode } from './commands/add-cluster-node.ts';
import { disableContinuousReplicationHostName } from './commands/disable-continuous-replication-host-name.ts';
import { enableContinuousReplicationHostName } from './commands/enable-continuous-replication-host-name.ts';
import { getCluster } from './commands/get-cluster.ts';
import { getClusterNetwork } from './commands/get-cluster-network.ts';
import { getClusterNode } from './commands/get-cluster-node.ts';
import { getClusterQuorum } from './commands/get-cluster-quorum.ts';
import { getClusterVersion } from './commands/get-cluster-version.ts';
import { getClusteredMailboxServerStatus } from './commands/get-clustered-mailbox-server-status.ts';
import { getFailoverHistory } from './commands/get-failover-history.ts';
import { getFailoverTest } from './commands/get-failover-test.ts';
import { getMailboxServer } from './commands/get-mailbox-server.ts';
import { getProcessStatus } from './commands/get-process-status.ts';
import { moveClusteredMailboxServer } from './commands/move-clustered-mailbox-server.ts';
import { newClusteredMailboxServer } from './commands/new-clustered-mailbox-server.ts';
import { removeClusterNode } from './commands/remove-cluster-node.ts';
import { removeClusteredMailboxServer } from './commands/remove-clustered-mailbox-server.ts';
import { restoreClusterVote } from './commands/restore-cluster-vote.ts';
import { setCluster } from './commands/set-cluster.ts';
import { setClusterNetwork } from './commands/set-cluster-network.ts';
import { setClusterQuorum } from './commands/set-cluster-quorum.ts';
import { setClusterVersion } from './commands/set-cluster-version.ts';
import { setClusteredMailboxServer } from './commands/set-clustered-mailbox-server.ts';
import { setMailboxServer } from './commands/set-mailbox-server.ts';
import { startClusteredMailboxServer } from './commands/start-clustered-mailbox-server.ts';
import { stopClusteredMailboxServer } from './commands/stop-clustered-mailbox-server.ts';
import { testFailover } from './commands/test-failover.ts';

export const clusterCommands: readonly Command[] = [
  addClusterNode,
  disableContinuousReplicationHostName,
  enableContinuousReplicationHostName,
  getCluster,
  getClusterNetwork,
  getClusterNode,
  getClusterQuorum,
  getClusterVersion,
  getClusteredMailboxServerStatus,
  getFailoverHistory,
  getFailoverTest,
  getMailboxServer,
  getProcessStatus,
  moveClusteredMailboxServer,
  newClusteredMailboxServer,
  removeClusterNode,
  removeClusteredMailboxServer,
  restoreClusterVote,
  setCluster,
  setClusterNetwork,
  setClusterQuorum,
  setClusterVersion,
  setClusteredMailboxServer,
  setMailboxServer,
  startClusteredMailboxServer,
  stopClusteredMailboxServer,
  testFailover,
];
