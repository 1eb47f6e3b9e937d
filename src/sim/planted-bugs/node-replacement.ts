/** Planted bugs in the replacement of a node. */
import { replacements } from '../seed-profile.ts';
import type { PlantedBug } from './planted-bug.ts';

const world = { ...replacements, faults: ['node replaced'], budgetSeeds: 30 } as const;

export const replacementBugs: readonly PlantedBug[] = [
  {
    ...world,
    name: 'dead node keeps its vote',
    what: "a joining node takes the witness's vote, although another node is down",
    breaks: 'J1',
    register: 'votes',
    ports: { wrapVoteFacts: (facts) => ({ ...facts, down: new Set() }) },
  },
  {
    ...world,
    name: 'eviction ends the log',
    what: 'the witness log is released with the last copy that could use it, and the seed runs on one machine',
    breaks: 'J3',
    ports: { wrapDeparture: (departure) => ({ ...departure, withKeeper: [] }) },
  },
];
