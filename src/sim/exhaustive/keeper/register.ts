/** The register of the search with a keeper: each request runs the production change, as cluster-service.ts does. */
import { present } from '../../../base/assert.ts';
import { HIGHEST_LEVEL } from '../../../base/format-levels.ts';
import { epochOf } from '../../../base/lsn.ts';
import { STOPPED, type WitnessTerms } from '../../../cluster/copy-control.ts';
import { mustSkipAhead, unverifiedStart } from '../../../cluster/decisions/compare.ts';
import type { FailoverDecision, FailoverFacts } from '../../../cluster/decisions/failover.ts';
import { witnessTerms } from '../../../cluster/decisions/witness-log.ts';
import { leaseMarkOf } from '../../../cluster/lease.ts';
import { publishHint, shrinkInSync } from '../../../cluster/register/failover/changes.ts';
import { growCompared, withUnverifiedStart } from '../../../cluster/register/failover/rollback-findings.ts';
import { countingLog } from '../../../cluster/register/failover/witness-log.ts';
import { recordWitnessLog } from '../../../cluster/register/failover/witness-log-changes.ts';
import { member, type RegisterDocument } from '../../../cluster/register/register-document.ts';
import { defaultTiming } from '../../../cluster/timing.ts';
import type { KeeperRules } from './rules.ts';
import { type Attempt, KEEPER, type Name, peerOf, type Register, type Request, type World, withNode } from './world.ts';

const GROUP = 'group';
const GENERATION = 1;
/** Longer than every grace period and timeout. */
const LONG_MS = 60_000;
/** No renewal and no restart changes these, so neither ever makes a failover's comparison fail. */
const NODE = { incarnation: 1, lease: 0 };
const DOCUMENT = {
  clusterId: 'searched',
  version: 1,
  formatLevel: HIGHEST_LEVEL,
  nodes: { A: NODE, B: NODE },
  clusteredMailboxServers: {},
};

function documentOf({ group, keepsWitnessLogs }: Register): RegisterDocument {
  return { ...DOCUMENT, keepsWitnessLogs, storageGroups: { [GROUP]: group } };
}

/** The optional fields get a fixed order, so that equal registers have equal keys. */
export function changed(
  register: Register,
  change: (document: RegisterDocument) => RegisterDocument | undefined,
): Register {
  const document = change(documentOf(register));
  if (document === undefined) return register;
  const { base, witnessLog, unverified, ...rest } = present(member(document.storageGroups, GROUP), 'The group stays');
  const group = {
    ...rest,
    ...(base && { base }),
    ...(witnessLog && { witnessLog }),
    ...(unverified && { unverified }),
  };
  return { group, keepsWitnessLogs: document.keepsWitnessLogs === true };
}

export function termsOf(register: Register): WitnessTerms | undefined {
  return witnessTerms(documentOf(register), GROUP, [KEEPER], defaultTiming);
}

export function owns({ group }: Register, name: Name, epoch: number): boolean {
  return group.active === name && group.epoch === epoch;
}

/** What the passive copy `name` decides, whose log ends at `endLsn`. */
export function decide(
  register: Register,
  name: Name,
  { endLsn, ...fetched }: Pick<FailoverFacts, 'fetched'> & { readonly endLsn: number },
  { decideFailover }: Pick<KeeperRules, 'decideFailover'>,
): FailoverDecision {
  const ends = { endLsn, durableLsn: endLsn, logEpoch: epochOf(endLsn), generation: GENERATION };
  const view = { ...STOPPED, ...ends, state: 'passive', mayTakeOver: true } as const;
  const waits = { stoodStillMs: LONG_MS, ownedIdleMs: LONG_MS, isAbstaining: false };
  const facts = { copy: name, storageGroup: GROUP, document: documentOf(register), view, ...waits, ...fetched };
  return decideFailover(facts, defaultTiming);
}

/** As in failover-driver.ts: the copies whose logs were not compared, and whether the epoch skips ahead. */
export function uncompared({ seen: { group }, isPeerSilent }: Attempt, name: Name, rules: KeeperRules) {
  const reliesOnKeeper = countingLog(group) !== undefined && !group.inSync.includes(name);
  const silent: readonly string[] = reliesOnKeeper || isPeerSilent ? [peerOf(name)] : [];
  return { silent, skips: reliesOnKeeper ? rules.skipsAhead : mustSkipAhead(group, silent) };
}

export function inSyncAfter(inSync: readonly string[], { seen, isPeerSilent }: Attempt, name: Name): readonly string[] {
  return isPeerSilent && seen.group.mode === 'sync' ? [name] : inSync;
}

/** The register after `request` has taken effect or was refused. */
export function applied(register: Register, name: Name, request: Request, rules: KeeperRules): Register {
  if (request.kind === 'failover') return failedOver(register, name, request, rules);
  const claim = { storageGroup: GROUP, host: name, epoch: request.epoch };
  return changed(register, (document) => {
    switch (request.kind) {
      case 'shrink':
        return (
          shrinkInSync(document, { ...claim, inSync: [name], witnessLog: request.log }) ??
          (request.log && recordWitnessLog(document, claim, request.log))
        );
      case 'grow':
        return growCompared(document, { ...claim, joiner: peerOf(name) });
      case 'log':
        return recordWitnessLog(document, claim, request.log);
      case 'hint':
        return publishHint(document, { ...claim, hint: { lsn: request.lsn, generation: GENERATION } });
    }
  });
}

function failedOver(
  register: Register,
  name: Name,
  { attempt, endLsn }: Extract<Request, { kind: 'failover' }>,
  rules: KeeperRules,
): Register {
  const { seen, epoch, fetched, log } = attempt;
  const decision = decide(register, name, { endLsn, fetched }, rules);
  if (decision.kind !== 'take') return register;
  const expected = present(leaseMarkOf(documentOf(seen), GROUP), 'The group stays');
  const terms = { inSync: inSyncAfter(decision.inSync, attempt, name), lossy: decision.lossy, witnessLog: log };
  const claim = { host: name, copy: name, incarnation: 1, lease: 1, storageGroup: GROUP, expected, epoch, ...terms };
  const { silent, skips } = uncompared(attempt, name, rules);
  const start = unverifiedStart(seen.group, { epoch, fromLsn: 0, absent: silent });
  return changed(register, (document) => {
    const taken = rules.failOver(document, claim);
    return taken && skips ? withUnverifiedStart(taken, GROUP, start) : taken;
  });
}

/** A request to which the register responds. An earlier one of this node can no longer take effect. */
export function answered(world: World, name: Name, request: Request | undefined, rules: KeeperRules): World {
  const register = request === undefined ? world.register : applied(world.register, name, request, rules);
  const settled = world[name].lateRequest === undefined ? world : withNode(world, name, { lateRequest: undefined });
  return { ...settled, register };
}
