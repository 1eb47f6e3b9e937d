/** Get-ClusterQuorum: who votes on the register, and whether each vote counts now. */

import { majorityOf } from '../../../cluster/register/vote-set.ts';
import { adviceFromReports } from '../../../cluster/votes/quorum-advice.ts';
import { declareCommand } from '../../command.ts';

const kinds = {
  host: 'Node',
  process: 'Witness',
  share: 'FileShareWitness',
  disk: 'QuorumDisk',
  etcd: 'Etcd',
} as const;

export const getClusterQuorum = declareCommand({
  name: 'Get-ClusterQuorum',
  synopsis: 'Shows the quorum: the votes on the register.',
  description:
    'One row for each vote, as seen by the queried host. Every decision needs a majority of them. With an odd number of nodes, the witness does not vote and is not shown.',
  positional: [],
  permission: 'View-Only Administrator',
  columns: [
    {
      name: 'Name',
      type: 'text',
      description: 'The host name; witness for a share, quorum for a quorum disk, or etcd.',
    },
    { name: 'Kind', type: 'text', description: 'Node, Witness (a process), FileShareWitness, QuorumDisk or Etcd.' },
    {
      name: 'Path',
      type: 'text',
      description: 'The directory of a share or a quorum disk; the URLs and the prefix of etcd.',
    },
    { name: 'Votes', type: 'boolean', description: 'Whether it responds, is writable, and its vote counts.' },
    { name: 'Error', type: 'text', description: 'Why the vote does not count.' },
    {
      name: 'Verified',
      type: 'boolean',
      description:
        'False if it does not count, or if it has not been compared with a vote that is down. A rollback would go unnoticed until that vote returns.',
    },
  ],
  examples: [{ line: 'Get-ClusterQuorum', what: 'Shows nodes and witness.' }],
  handler: async (context) => {
    const reports = await context.acceptorReports();
    const hasMajority = reports.filter(({ failure }) => failure === null).length >= majorityOf(reports.length);
    if (!hasMajority) context.reportProgress(`Warning: no majority of the votes counts. ${adviceFromReports(reports)}`);
    return reports.map(({ name, kind, path, failure, awaitedVotes }) => ({
      Name: name,
      Kind: kinds[kind],
      Path: path,
      Votes: failure === null,
      Error: failure,
      Verified: failure === null && awaitedVotes === undefined,
    }));
  },
});
