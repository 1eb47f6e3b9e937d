/** The contract tests of the `Register` port. They run on votes, on the in-memory etcd, and on a real etcd. */
import assert from 'node:assert/strict';
import { type TestContext, test } from 'node:test';
import { leaseMarkOf } from '../lease.ts';
import { addStorageGroup } from '../register/configuration/configuration-changes.ts';
import { failOver, formCluster, next, publishHint, renewLease, startNode } from '../register/failover/changes.ts';
import { formatRange } from '../register/format-level.ts';
import type { ChangeOutcome, Decide, Register } from '../register/register.ts';
import type { RegisterDocument } from '../register/register-document.ts';
import { applying } from './votes.ts';

/** The state of one proposer's connection. */
export interface Line {
  /** 'holds writes': they fail for their caller, and stay in `held` until they are let through. */
  state: 'works' | 'is cut' | 'holds writes';
  readonly held: (() => Promise<unknown>)[];
}

/** One register that is not formed yet, as cluster 'c'. */
export interface RegisterWorld {
  open(proposer: string, line: Line): Register;
  /** Lets time pass until `work` has ended. */
  until<T>(work: Promise<T>): Promise<T>;
}

/** The timeouts for a change that must succeed on any machine, and for one that cannot succeed. */
const AMPLE = { timeoutMs: 60_000 };
const SHORT = { timeoutMs: 300 };
const FORMATS = { ...formatRange, software: 'test' };

class Proposer {
  readonly line: Line = { state: 'works', held: [] };
  readonly register: Register;
  readonly #world: RegisterWorld;

  constructor(world: RegisterWorld, name: string) {
    this.#world = world;
    this.register = world.open(name, this.line);
  }

  try(decide: Decide, options: Parameters<Register['change']>[1] = AMPLE): Promise<ChangeOutcome> {
    return this.#world.until(this.register.change(decide, options));
  }

  async change(decide: (document: RegisterDocument) => RegisterDocument | undefined, isRenewal = false) {
    const outcome = await this.try((document) => document && decide(document), { ...AMPLE, isRenewal });
    assert('document' in outcome && outcome.document !== undefined, JSON.stringify(outcome));
    return { kind: outcome.kind, document: outcome.document };
  }

  async read(): Promise<RegisterDocument> {
    return (await this.change(() => undefined)).document;
  }

  /** Leaves a change with an unknown outcome: its write is still in flight, and the proposer has timed out. */
  async leaveUndecided(decide: Decide): Promise<void> {
    this.line.state = 'holds writes';
    let outcome = await this.try(decide, SHORT);
    // On a slow machine the time may be over before anything is written.
    while (this.line.held.length === 0) outcome = await this.try(decide, SHORT);
    assert.equal(outcome.kind, 'unknown');
    this.line.state = 'works';
  }

  async letThrough(): Promise<void> {
    for (const write of this.line.held.splice(0)) await this.#world.until(write());
  }
}

/** A owns the storage group 'g' under epoch 1, with lease 1. B has its other copy. */
async function pair(world: RegisterWorld): Promise<{ a: Proposer; b: Proposer }> {
  const [a, b] = [new Proposer(world, 'A'), new Proposer(world, 'B')];
  await a.try(formCluster('c'));
  const group = { name: 'g', copies: ['A', 'B'], mode: 'sync', sharedStorage: false, circularLogging: false } as const;
  await a.change((document) => addStorageGroup(document, group));
  await a.change((document) => startNode(document, 'A', FORMATS));
  await b.change((document) => startNode(document, 'B', FORMATS));
  assert.equal((await a.change(takingOver('A', await a.read()))).kind, 'changed');
  return { a, b };
}

function takingOver(host: string, seen: RegisterDocument) {
  const expected = leaseMarkOf(seen, 'g');
  assert(expected !== undefined);
  const claim = { host, copy: host, storageGroup: 'g', incarnation: 1, lease: 1, inSync: [host], lossy: null };
  return (document: RegisterDocument | undefined) =>
    document && failOver(document, { ...claim, expected, epoch: expected.epoch + 1 });
}

function renewing(lease: number) {
  return (document: RegisterDocument) => renewLease(document, { host: 'A', incarnation: 1, lease });
}

function hinting(lsn: number) {
  return (document: RegisterDocument) =>
    publishHint(document, { storageGroup: 'g', host: 'A', epoch: 1, hint: { lsn, generation: 1 } });
}

const rules: Record<string, (world: RegisterWorld) => Promise<void>> = {
  'formed, changed, and read by another proposer: both see one history': async (world) => {
    const [a, b] = [new Proposer(world, 'A'), new Proposer(world, 'B')];
    assert.equal(await world.until(a.register.peek(AMPLE)), undefined);
    assert.deepEqual(await a.try(() => undefined), { kind: 'unchanged', document: undefined });
    assert.equal((await a.try(applying('y'))).kind, 'changed');
    assert.equal((await b.change(applying('x'))).document.version, 2);
    assert.equal((await world.until(a.register.peek(AMPLE)))?.document.version, 2);
    assert.deepEqual(Object.keys((await a.read()).nodes), ['y', 'x']);
  },

  'members are removed and come again, beside a field of a later version: every reader has the same document': async (
    world,
  ) => {
    const { a, b } = await pair(world);
    const strange = { later: { 'a/b': ['ü', null] } };
    await a.change((document) => ({ ...next(document), ...strange, takeoverMs: 2_000 }));
    await b.read();
    const { nodes, storageGroups } = await a.read();
    await a.change(({ takeoverMs: _gone, ...document }) => ({ ...next(document), nodes: {}, storageGroups: {} }));
    const again = { nodes: { B: nodes['B']!, 'A/ü': nodes['A']! }, storageGroups };
    const { document } = await a.change((current) => ({ ...next(current), ...again }));
    assert.deepEqual(document, { ...document, ...strange, ...again });
    assert(!('takeoverMs' in document));
    for (const reader of [b, new Proposer(world, 'C')]) assert.deepEqual(await reader.read(), document);
  },

  'four proposers change it at once: each change happens once': async (world) => {
    const proposers = ['A', 'B', 'C', 'D'].map((name) => new Proposer(world, name));
    const changes = proposers.flatMap(({ register }, index) =>
      [0, 1, 2].map((round) => register.change(applying(`${index}-${round}`), AMPLE)),
    );
    for (const { kind } of await world.until(Promise.all(changes))) assert.equal(kind, 'changed');
    const { version, nodes } = await proposers[0]!.read();
    assert.equal(version, changes.length);
    assert.deepEqual(new Set(Object.values(nodes).map(({ incarnation }) => incarnation)), new Set([1]));
  },

  'it cannot be reached: unavailable, and nothing changed': async (world) => {
    const { a } = await pair(world);
    const before = await a.read();
    a.line.state = 'is cut';
    assert.equal((await a.try(applying('x'), SHORT)).kind, 'unavailable');
    assert.equal(await world.until(a.register.peek(SHORT)), undefined);
    a.line.state = 'works';
    assert.deepEqual(await a.read(), before);
  },

  'a write arrives after its timeout: the next reading shows it, once': async (world) => {
    const { a } = await pair(world);
    await a.leaveUndecided(applying('x'));
    await a.letThrough();
    assert.equal((await a.read()).nodes['x']?.incarnation, 1);
  },

  'a write arrives after a reading has ruled it out: it never happens': async (world) => {
    const { a, b } = await pair(world);
    await a.leaveUndecided(applying('x'));
    assert.equal((await a.read()).nodes['x'], undefined);
    await a.letThrough();
    assert.equal((await b.read()).nodes['x'], undefined);
  },

  'the owner renews while a takeover is on its way: the takeover fails': async (world) => {
    const { a, b } = await pair(world);
    await b.leaveUndecided(takingOver('B', await b.read()));
    await a.change(renewing(2), true);
    await b.letThrough();
    assert.equal((await b.read()).storageGroups['g']?.active, 'A');
  },

  'a takeover comes before a renewal with a hint: the renewal shows it, and the hint is void': async (world) => {
    const { a, b } = await pair(world);
    await a.change(hinting(5), true);
    await b.change(takingOver('B', await b.read()));
    const { document } = await a.change((current) => hinting(9)(current) ?? renewing(2)(current), true);
    for (const { storageGroups } of [document, await b.read()])
      assert.deepEqual([storageGroups['g']?.active, storageGroups['g']?.hint.lsn], ['B', 5]);
  },

  'a hint is published while a change that has read the old one is on its way: that change fails': async (world) => {
    const { a, b } = await pair(world);
    await b.leaveUndecided((document) =>
      document?.storageGroups['g']?.hint.lsn === 0 ? applying('x')(document) : undefined,
    );
    await a.change(hinting(5), true);
    await b.letThrough();
    assert.equal((await b.read()).nodes['x'], undefined);
  },

  'a renewal comes after several changes: it does not wait for them all, and they keep their order': async (world) => {
    const { a } = await pair(world);
    const decided = new Set<string>();
    const change = (name: string, decide: Decide, isRenewal = false): Promise<ChangeOutcome> => {
      const noting: Decide = (document) => {
        decided.add(name);
        return decide(document);
      };
      return a.register.change(noting, { ...AMPLE, isRenewal });
    };
    const changes = ['x', 'y', 'z'].map((name) => change(name, applying(name)));
    const renewal = change('renewal', (document) => document && renewing(2)(document), true);
    for (const { kind } of await world.until(Promise.all([...changes, renewal]))) assert.equal(kind, 'changed');
    assert.deepEqual([...decided].slice(2), ['y', 'z']);
  },

  'another run of a host has started: the first one renews nothing': async (world) => {
    const { a, b } = await pair(world);
    await new Proposer(world, 'A').change((document) => startNode(document, 'A', FORMATS));
    assert.equal((await a.change(renewing(2), true)).kind, 'unchanged');
    const { incarnation, lease } = (await b.read()).nodes['A'] ?? {};
    assert.deepEqual([incarnation, lease], [2, 0]);
  },

  'a bug in decide, or a document that nobody could read: it rejects, and the register goes on': async (world) => {
    const { a } = await pair(world);
    await assert.rejects(
      a.try(() => assert.fail('a bug')),
      /a bug/,
    );
    await assert.rejects(
      a.change((document) => ({ ...next(document), takeoverMs: 1 })),
      /takeoverMs/,
    );
    assert.equal((await a.try(applying('x'))).kind, 'changed');
  },
};

export function registerPortSuite(
  name: string,
  makeWorld: (t: TestContext) => Promise<RegisterWorld>,
  options: { readonly skip?: string | false } = {},
): void {
  for (const [rule, check] of Object.entries(rules))
    void test(`register ${name}: ${rule}`, options, async (t) => check(await makeWorld(t)));
}
