/**
 * What a node does for its own place in the cluster: it finishes the replacements in which it is the new node (J2), and
 * gets back the vote that it lost while it was down (J1). No other host does this, since both need this node to run.
 */
import { movableGroups, moveActiveCopies } from '../../admin/balancing/active-moves.ts';
import { evict, planEviction } from '../../admin/cluster/eviction.ts';
import type { ClusterFacts } from '../../admin/cluster-facts.ts';
import { changeVotes, nextPlaces, nextWitness } from '../../admin/cluster-nodes.ts';
import type { AdminContext } from '../../admin/context.ts';
import { Reconciler } from '../../base/async/reconciler.ts';
import type { Clock } from '../../base/clock.ts';
import type { Logger } from '../../base/logger.ts';
import { messageOf } from '../../base/problem.ts';
import { planEmptying } from '../../cluster/placement/active-spread.ts';
import { endReplacement, hasCaughtUp, replacementsBy } from '../../cluster/placement/node-replacement.ts';
import { nodesWithoutVote } from '../../cluster/quorum/choose-votes.ts';
import { isEvicted, type RegisterDocument } from '../../cluster/register/register-document.ts';

/** A node that has just started must first learn of the other hosts, or it takes them to be down. */
const PAUSES = { afterChangeMs: 5_000, firstRetryMs: 1_000, longestRetryMs: 30_000, recheckMs: 1_000 };

export interface NodeArrivalOptions {
  readonly host: string;
  readonly context: () => AdminContext;
  readonly clock: Pick<Clock, 'monotonicMs'>;
  readonly logger: Logger;
}

export function nodeArrival(options: NodeArrivalOptions): Reconciler<RegisterDocument> {
  const { host, context, logger } = options;
  return new Reconciler(options, {
    name: 'arrival',
    pauses: PAUSES,
    stateOf: (document) => (hasArrivalWork(document, host) ? 'due' : undefined),
    run: async () => {
      try {
        await completeArrival(context(), logger);
        return true;
      } catch (error) {
        logger.warn({ reason: messageOf(error) }, 'this node cannot take its place yet');
        throw error;
      }
    },
  });
}

export function hasArrivalWork(document: RegisterDocument, host: string): boolean {
  return nodesWithoutVote(document).includes(host) || replaceable(document, host).length > 0;
}

/** Throws the Problems of a vote change, a move or an eviction. It can be repeated after any of them. */
export async function completeArrival(context: AdminContext, logger: Logger): Promise<void> {
  const { hostName: host } = context;
  if (nodesWithoutVote(await context.register()).includes(host)) {
    const acceptors = await context.acceptorReports();
    const next = await nextWitness(context, {}, acceptors);
    await changeVotes(context, await nextPlaces(context, acceptors, { joining: host }, next));
    logger.warn({}, 'this node has its vote again');
  }
  for (const old of replaceable(await context.register(), host)) {
    if (old !== host && !isEvicted(await context.register(), old)) {
      const { failure } = await moveActiveCopies(context, (facts) => movesOff(facts, old, host));
      if (failure !== undefined) throw failure;
      await evict(context, await planEviction(context, old));
    }
    await context.changeRegister((document) => endReplacement(document, old));
    logger.warn({ node: old }, 'this node has replaced another');
  }
}

function replaceable(document: RegisterDocument, host: string): readonly string[] {
  return replacementsBy(document, host).flatMap(([old]) => (hasCaughtUp(document, old) ? [old] : []));
}

function movesOff(facts: ClusterFacts, old: string, host: string) {
  const groups = movableGroups(facts).map((each) => (each.heirs.includes(host) ? { ...each, heirs: [host] } : each));
  return planEmptying(groups, new Set([old]));
}
