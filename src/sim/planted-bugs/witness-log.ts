/** Planted bugs in the witness log, at least one for each of the rules K1 to K8. */
import type { WitnessTerms } from '../../cluster/copy-control.ts';
import { altered, type BugPorts } from '../bug-ports.ts';
import { KEEPER_FOLDER } from '../keeper/durable-ranges.ts';
import type { PlantedBug } from './planted-bug.ts';

const world = {
  faults: ['kill', 'power loss', 'nodes take turns'],
  mode: 'sync',
  keeper: 'healthy',
  budgetSeeds: 20,
} as const;

function withTerms(alter: (terms: WitnessTerms) => WitnessTerms): BugPorts {
  return {
    wrapControl: (control) =>
      altered(control, {
        activate: (grant) => control.activate({ ...grant, witness: grant.witness && alter(grant.witness) }),
        witnessChanged: (epoch, terms) => control.witnessChanged(epoch, terms && alter(terms)),
      }),
  };
}

export const witnessLogBugs: readonly PlantedBug[] = [
  {
    ...world,
    name: 'log starts after the shrink',
    what: 'the active copy drops the other one first, and commits alone while the keeper is filled',
    breaks: 'K1',
    ports: {
      wrapRequests: (requests) =>
        altered(requests, { requestShrink: (group, epoch, inSync) => requests.requestShrink(group, epoch, inSync) }),
    },
  },
  {
    ...world,
    faults: ['power loss'],
    budgetSeeds: 60,
    name: "log starts at the successor's end",
    what: 'a successor starts the witness log after records that the dead node never synced',
    breaks: 'K1',
    topology: { nodes: ['node1', 'node2'] },
    ports: {
      disk: { syncMs: 40 },
      wrapControl: (control) =>
        altered(control, {
          prepareWitnessLog: (request) =>
            control.prepareWitnessLog({
              ...request,
              ...(request.kind === 'create' && { fromLsn: control.view().endLsn }),
            }),
        }),
    },
  },
  {
    ...world,
    name: 'entries not synced',
    what: 'the keeper responds before an entry is durable',
    breaks: 'K2',
    ports: { keeper: { disk: { neverSynced: KEEPER_FOLDER } } },
  },
  {
    ...world,
    faults: ['passive copy away', 'keeper killed'],
    keeper: 'fails',
    name: 'log stops counting by itself',
    what: 'the active copy commits without the keeper before the register has removed the claim',
    breaks: 'K3',
    ports: {
      wrapRequests: (requests) =>
        altered(requests, {
          requestWitnessLog: (group, epoch, log) =>
            log === null ? Promise.resolve('changed') : requests.requestWitnessLog(group, epoch, log),
        }),
    },
  },
  {
    ...world,
    faults: ['last copy lost'],
    name: 'log not fetched',
    what: 'a successor takes over with its own log alone',
    breaks: 'K4',
    ports: {
      wrapControl: (control) =>
        altered(control, {
          prepareWitnessLog: async (request) =>
            request.kind === 'claim' ? request.log : control.prepareWitnessLog(request),
        }),
    },
  },
  {
    ...world,
    name: 'epoch ignores the log',
    what: 'a new epoch treats its whole log as committed, and sends nothing to the keeper',
    breaks: 'K5',
    ports: {
      wrapControl: (control) =>
        altered(control, { activate: (grant) => control.activate({ ...grant, witness: undefined }) }),
    },
  },
  {
    ...world,
    faults: ['power loss of all', 'passive copy away'],
    name: 'named log deleted',
    what: 'the keeper deletes an idle log that the register still names',
    breaks: 'K6',
    budgetSeeds: 60,
    ports: { keeper: { wrapNamed: () => [] } },
  },
  {
    ...world,
    faults: ['keeper slows the vote'],
    register: 'votes',
    keeper: 'fails',
    hasLongFaults: true,
    name: 'log before the vote',
    what: 'the witness log keeps counting although it makes the lease expire',
    breaks: 'K7',
    ports: withTerms((terms) => ({ ...terms, lateRenewalMs: Number.MAX_SAFE_INTEGER })),
  },
  {
    ...world,
    faults: ['credentials replaced'],
    name: 'log keeps its first key',
    what: 'a copy keeps sealing the witness log with the key that it began with',
    breaks: 'K8',
    ports: {
      wrapSecretsKeys: (read) => {
        const first = read().slice(0, 1);
        return () => [...first, ...read()];
      },
    },
  },
  {
    ...world,
    faults: ['credentials replaced'],
    name: 'earlier keys forgotten',
    what: 'a host keeps only the previous key, although the witness log began with an older one',
    breaks: 'K8',
    ports: {
      wrapKeyRing: ({ current, others }) => ({ current, others: others.slice(0, 1) }),
      // The running copy still has the first key in memory, and so notices nothing.
      wrapSecretsKeys: (read) => {
        const first = read();
        return () => [...read(), ...first];
      },
    },
  },
];
