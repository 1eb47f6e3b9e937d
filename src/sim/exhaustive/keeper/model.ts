/**
 * The graph of the search with a keeper (K1 to K6 in docs/internals/failover-protocol.md).
 *
 * Left out, and so not proved by the search: a third copy, moves, forced activations, changes of mode, reseeds, a
 * rollback of the register or of an in-sync copy, log truncation, and the merging of quarantined mail. A batch, a fetch
 * and a catch-up each carry all that there is. A node has at most one late request and one late entry.
 */
import { present } from '../../../base/assert.ts';
import { makeLsn } from '../../../base/lsn.ts';
import type { StorageGroupRecord } from '../../../cluster/register/register-document.ts';
import type { Graph, Step } from '../search.ts';
import type { KeeperBounds, Start } from './bounds.ts';
import { incidentSteps, nodeFaults } from './faults.ts';
import { violationIn } from './invariants.ts';
import { commit, newOwner, ownerSteps } from './owner.ts';
import { applied } from './register.ts';
import { type KeeperRules, keeperRules } from './rules.ts';
import { countingLogOf, createLog } from './stored-logs.ts';
import { successorSteps } from './successor.ts';
import { NAMES, type Node, type Setting, type Steps, type World, withNode } from './world.ts';

const FIRST_LSN = makeLsn(1, 1);

export function keeperModel(bounds: KeeperBounds, planted: Partial<KeeperRules> = {}): Graph<World> {
  const setting = { bounds, rules: { ...keeperRules, ...planted } };
  const idOf = interner();
  return {
    roots: bounds.starts.map((start) => afterOpening(rootOf(start, bounds), setting)),
    steps: (world) => stepsFrom(world, setting),
    keyOf: ({ register, A, B, logs, history, left, drawn }) =>
      [idOf(register), idOf(A), idOf(B), idOf(logs), idOf(history), idOf(left), drawn].join(),
    violationIn,
  };
}

function* stepsFrom(world: World, setting: Setting): Steps {
  for (const name of NAMES) {
    const { role } = world[name];
    const steps =
      role?.kind === 'active' ? ownerSteps(world, name, role, setting) : successorSteps(world, name, role, setting);
    for (const { label, world: next } of steps) yield { label, world: commit(next, name, setting.rules) };
    yield* nodeFaults(world, name, setting);
  }
  yield* incidentSteps(world, setting);
}

/** Numbers the parts of worlds by their content. A step shares most parts, which are then not serialised again. */
function interner(): (part: object) => number {
  const byContent = new Map<string, number>();
  const byIdentity = new WeakMap<object, number>();
  return (part) => {
    const known = byIdentity.get(part);
    if (known !== undefined) return known;
    const content = JSON.stringify(part);
    const id = byContent.get(content) ?? byContent.size;
    byContent.set(content, id);
    byIdentity.set(part, id);
    return id;
  };
}

function afterOpening(root: Step<World>, setting: Setting): Step<World> {
  const { opening } = setting.bounds;
  const follow = (world: World, label: string): World =>
    present(
      stepsFrom(world, setting).find((step) => step.label === label),
      `The opening step is possible: ${label}`,
    ).world;
  return { label: [root.label, ...opening].join('; '), world: opening.reduce(follow, root.world) };
}

function rootOf(start: Start, bounds: KeeperBounds): Step<World> {
  const pair = healthyPair(bounds);
  const [world, writer] = start === 'with a log' ? createLog(pair, FIRST_LSN) : [pair, undefined];
  const shrink = { kind: 'shrink', epoch: 1, log: writer && countingLogOf(writer) } as const;
  const register = start === 'in sync' ? world.register : applied(world.register, 'A', shrink, keeperRules);
  const role = newOwner(register.group, { durableLsn: FIRST_LSN, committedLsn: FIRST_LSN }, writer);
  const label = start === 'in sync' ? 'A serves epoch 1, and B is in sync' : `A serves epoch 1 alone, ${start}`;
  return { label, world: withNode({ ...world, register }, 'A', { role }) };
}

function healthyPair({ mode, budget }: KeeperBounds): World {
  const group: StorageGroupRecord = {
    epoch: 1,
    active: 'A',
    inSync: NAMES,
    mounted: true,
    hint: { lsn: FIRST_LSN, generation: 1 },
    mode,
    copies: NAMES,
    sharedStorage: false,
    circularLogging: false,
    suspended: {},
  };
  const node: Node = {
    log: [FIRST_LSN],
    quarantine: [],
    epochInUse: 1,
    epochPromised: 0,
    role: undefined,
    lateRequest: undefined,
    lateAppend: undefined,
  };
  const history = { acknowledged: [], gaps: [], lostLogs: [], isKeeperRolledBack: false, isCopyReverted: false };
  return { register: { group, keepsWitnessLogs: true }, A: node, B: node, logs: [], history, left: budget, drawn: 0 };
}
