/**
 * Chooses the votes when nodes join or leave (J1 in docs/internals/failover-protocol.md). A node that is down never
 * keeps its vote at the cost of a witness that works: the majority would then need every remaining host.
 */
import { isLeaving } from '../placement/node-replacement.ts';
import type { AcceptorPlace } from '../register/document-records.ts';
import { membersOf } from '../register/format-level.ts';
import type { RegisterDocument } from '../register/register-document.ts';
import { placesOf, type Witness } from '../votes/acceptor-places.ts';
import { isJustForced } from './forced-set.ts';

export interface VoteFacts {
  readonly document: RegisterDocument;
  readonly present: readonly Pick<AcceptorPlace, 'kind' | 'name'>[];
  /** The hosts and votes that do not respond. */
  readonly down: ReadonlySet<string>;
  readonly witness: Witness | undefined;
}

export interface NodeChange {
  /** A node that is known to run. */
  readonly joining?: string | undefined;
  readonly leaving?: string | undefined;
}

/** Problem('QuorumInvalid') */
export function chooseVotes(facts: VoteFacts, { joining, leaving }: NodeChange): readonly AcceptorPlace[] {
  const { document, present, witness } = facts;
  const isDown = (name: string): boolean => name !== joining && facts.down.has(name);
  const voting = present.filter(({ kind }) => kind === 'host').map(({ name }) => name);
  const returned = nodesWithoutVote(document).filter((node) => !isDown(node));
  const staying = [...voting, ...returned].filter((node) => node !== leaving && !isLeaving(document, node));
  // The only node keeps its vote until it is evicted. Otherwise the cluster would depend on a machine without mail.
  const others = staying.length === 0 && joining !== undefined ? voting : staying;
  const nodes = [...new Set([...others, ...(joining === undefined ? [] : [joining])])];
  const hasWitness = witness !== undefined && present.some(({ kind, name }) => kind !== 'host' && !isDown(name));
  const displaced = hasWitness && nodes.length % 2 === 1 ? nodes.find(isDown) : undefined;
  return placesOf({ nodes: nodes.filter((node) => node !== displaced), witness });
}

/** The nodes that lost their vote while they were down. A forced quorum gives its survivors their votes itself. */
export function nodesWithoutVote(document: RegisterDocument): readonly string[] {
  const { places = [], incarnation = 0 } = document.votes ?? {};
  if (!places.some(({ kind }) => kind === 'host') || isJustForced(incarnation)) return [];
  return membersOf(document).filter((node) => places.every(({ name }) => name !== node) && !isLeaving(document, node));
}
