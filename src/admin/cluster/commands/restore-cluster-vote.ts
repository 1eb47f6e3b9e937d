/**
 * Restore-ClusterVote: restores the vote of an acceptor that lost its state or was replaced (C10). This is manual,
 * because a vote that forgot its promises could allow two active copies. So a majority of the others must report their
 * state, and the set of acceptors advances as a whole (cluster/register/vote-set.ts).
 */
import { z } from 'zod';
import { Problem } from '../../../base/problem.ts';
import { declareCommand } from '../../command.ts';
import { quoted, sameName } from '../../objects.ts';
import { flag, force, name } from '../../parameters/schemas.ts';
import { restoreEtcd } from '../etcd.ts';
import { registerHostKey } from '../host-key.ts';

export const restoreClusterVote = declareCommand({
  name: 'Restore-ClusterVote',
  synopsis: 'Restores the quorum vote of a node, witness or etcd that lost its state.',
  description:
    "For an acceptor that responds but has no state: a node or witness whose disk was replaced, or a witness share that was emptied. One that was reverted to a snapshot heals automatically. A majority must be reachable, and this host (or the share's directory) must be available. Refused if the vote counts. If the command is interrupted after the decision, the hosts complete it automatically. There is no downtime. To move the vote elsewhere, use Set-ClusterQuorum. For an etcd that is empty or was restored from a snapshot, it writes the newest register that any node has kept; every node must respond.",
  parameters: () =>
    z.strictObject({
      Identity: name(
        'The acceptor: the name of a mailbox host or of the witness process, witness for a share, or etcd. Test-ReplicationHealth names it.',
      ),
      AcceptDataLoss: flag(
        'For etcd: continues without nodes that do not respond. Mail that only they have may be lost.',
      ),
      Force: force,
    }),
  permission: 'Server Administrator',
  change: { asks: true, describe: ({ Identity: identity }) => `Restore the vote of ${identity}` },
  examples: [
    { line: 'Restore-ClusterVote witness', what: 'Restores the vote of a new, empty witness share.' },
    { line: 'Restore-ClusterVote mbx01-node2', what: 'Restores the vote of a node whose data folder was lost.' },
    { line: 'Restore-ClusterVote etcd', what: 'Writes the register into etcd again, from what the nodes have kept.' },
  ],
  handler: async (context, { Identity: identity, AcceptDataLoss: acceptsLoss }) => {
    const reports = await context.acceptorReports();
    const acceptor = sameName(
      reports.map((report) => report.name),
      identity,
    );
    if (acceptor === undefined) {
      const names = reports.map((report) => report.name).join(', ');
      throw new Problem('AcceptorNotFound', `Cannot find acceptor ${quoted(identity)}: the acceptors are ${names}.`);
    }
    if (reports.some((report) => report.name === acceptor && report.failure === null)) {
      throw new Problem(
        'VoteCounts',
        `Cannot restore the vote of ${acceptor}: it already has one. No change is needed.`,
      );
    }
    if (reports[0]?.kind === 'etcd') return await restoreEtcd(context, acceptsLoss);
    if (acceptsLoss)
      throw new Problem('ParameterInvalid', 'Cannot use -AcceptDataLoss: it is for etcd only. Leave it out.');
    // A node whose folder was recreated has a new key. If it does not respond, the next step fails with the reason.
    if (context.configuration.hosts.some(({ name: host }) => host === acceptor))
      await registerHostKey(context, acceptor);
    await context.admitAcceptor(acceptor);
  },
});
