/** Planted bugs of the rules by which the register survives rolled-back votes. */
import { majorityOf } from '../../cluster/register/vote-set.ts';
import { compareBallots } from '../../cluster/votes/acceptor.ts';
import type { stepAcceptor } from '../../cluster/votes/acceptor-state.ts';
import { type ComparisonRules, comparisonRules } from '../../cluster/votes/vote-comparison.ts';
import type { PlantedBug } from './planted-bug.ts';

export const anyMajority: ComparisonRules['isConclusive'] = (responses, voteCount) =>
  responses.length >= majorityOf(voteCount);

const highestBallot: ComparisonRules['newestValue'] = (held) =>
  held.toSorted((left, right) => compareBallots(right.ballot, left.ballot))[0];

function outdatedAsEmpty(step: typeof stepAcceptor): typeof stepAcceptor {
  return (state, request) => {
    const stepped = step(state, request);
    const isOutdated = stepped.reply.kind === 'not-admitted' && stepped.reply.why === 'older-incarnation';
    return isOutdated ? { state, reply: { kind: 'not-admitted', why: 'empty' } } : stepped;
  };
}

const common = { register: 'votes', budgetSeeds: 10, mode: 'sync' } as const;

export const rolledBackVoteBugs: readonly PlantedBug[] = [
  {
    ...common,
    name: 'votes not compared',
    what: 'a proposer that has just started relies on the first majority that responds',
    breaks: 'V1',
    faults: ['vote rolled back beside a stale one'],
    ports: { voteComparison: { ...comparisonRules, isConclusive: anyMajority } },
  },
  {
    ...common,
    name: 'ballots do not skip',
    what: 'unverified votes continue with the next ballot',
    breaks: 'V2',
    faults: ['two votes rolled back'],
    ports: { voteComparison: { ...comparisonRules, skipAhead: (counter) => counter } },
  },
  {
    ...common,
    name: 'abandoned branch wins',
    what: 'the value with the highest ballot is used, although a majority is on another branch',
    breaks: 'V3',
    faults: ['two votes rolled back after a skip'],
    ports: { voteComparison: { ...comparisonRules, newestValue: highestBallot } },
  },
  {
    ...common,
    name: 'outdated vote stays out',
    what: 'a vote that is older than the set of votes is treated as an empty one',
    breaks: 'V4',
    faults: ['vote rolled back to an earlier set'],
    ports: { wrapStep: outdatedAsEmpty },
  },
];
