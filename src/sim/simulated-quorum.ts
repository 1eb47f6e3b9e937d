/** The votes of a simulated cluster: its witnesses and etcd, its first register, and the administrator's access. */

import { assert } from '../base/assert.ts';
import type { Clock } from '../base/clock.ts';
import type { SeededRandom } from '../base/random.ts';
import { setAddresses } from '../cluster/addresses/address-changes.ts';
import type { AcceptorSet } from '../cluster/quorum/acceptor-set.ts';
import {
  addServer,
  addStorageGroup,
  setFenceCommand,
  setTraits,
} from '../cluster/register/configuration/configuration-changes.ts';
import type { AcceptorPlace } from '../cluster/register/document-records.ts';
import { formCluster } from '../cluster/register/failover/changes.ts';
import { setKeepsWitnessLogs } from '../cluster/register/failover/witness-log-changes.ts';
import type { Decide, Register } from '../cluster/register/register.ts';
import type { RegisterDocument } from '../cluster/register/register-document.ts';
import { timeoutScale } from '../cluster/timing.ts';
import { NO_BALLOT } from '../cluster/votes/acceptor.ts';
import { CasPaxosRegister } from '../cluster/votes/caspaxos-register.ts';
import type { Checker } from './checkers/checker.ts';
import type { ClusterOptions } from './cluster-options.ts';
import { serverAddresses } from './front-ends/front-ends.ts';
import type { SimulatedHost } from './host/simulated-host.ts';
import { PortDisk } from './machine/disk-ports.ts';
import { MachineClock } from './machine/simulated-clock.ts';
import { SimulatedDisk } from './machine/simulated-disk.ts';
import type { SimulatedNetwork } from './machine/simulated-network.ts';
import { SimulatedProcess } from './machine/simulated-process.ts';
import type { SimulatedTime } from './machine/simulated-time.ts';
import type { Story } from './machine/trace.ts';
import { MovingVotes } from './register/reconfigurable-register.ts';
import { TrueRegister } from './register/register-oracle.ts';
import { etcdPlace, SimulatedEtcd } from './register/simulated-etcd.ts';
import { remoteVote, SimulatedVote, type VoteRules } from './register/simulated-vote.ts';
import { keptByAdministrator } from './register/stored-etcd-state.ts';

export const SHARE = 'share';
export const SPARE_SHARE = 'share2';
export const IDENTITY = { clusterId: 'simulated', incarnation: 1 };

/** What the quorum needs from its cluster. */
interface World {
  readonly time: SimulatedTime;
  readonly network: SimulatedNetwork;
  readonly story: Story;
  /** The administrator's machine. */
  readonly clients: string;
  readonly chance: () => SeededRandom;
  readonly hosts: () => readonly SimulatedHost[];
  readonly register: () => TrueRegister;
  readonly check: (visit: (checker: Checker) => void) => void;
}

export class SimulatedQuorum {
  readonly votes: readonly string[];
  readonly etcd: SimulatedEtcd | undefined;
  readonly beginsInEtcd: boolean;
  /** Only where the vote set can change. */
  readonly movingVotes: MovingVotes | undefined;
  /** The disk of the witness's vote, once `startWitnesses` has run. */
  shareDisk: SimulatedDisk | undefined;
  readonly #world: World;

  constructor(options: ClusterOptions, nodes: readonly string[], world: World) {
    this.#world = world;
    const etcd = { seed: options.seed, time: world.time, network: world.network, share: SHARE, nodes };
    this.etcd = options.etcd && new SimulatedEtcd({ ...etcd, onWritten: (...what) => this.#onWrittenInEtcd(...what) });
    this.beginsInEtcd = options.etcd === 'has the register';
    const acceptors = options.quorumDisk === true || this.beginsInEtcd ? [] : nodes;
    this.votes = acceptors.length % 2 === 0 ? [...acceptors, SHARE] : acceptors;
    if (options.movesVotes === true || this.etcd !== undefined)
      this.movingVotes = new MovingVotes(IDENTITY, this.#firstPlaces(), this.#onChosen);
  }

  /** Returns the checkers' view of all votes. `diskOf` gives the disk of a node. */
  startWitnesses(diskOf: (node: string) => SimulatedDisk): TrueRegister {
    const share = this.#share(SHARE);
    this.shareDisk = share.disk;
    if (this.movingVotes !== undefined) this.#share(SPARE_SHARE);
    const disks = this.votes.map((name) => (name === SHARE ? share.disk : diskOf(name)));
    return new TrueRegister(disks, 'cluster/vote', this.#onChosen, this.movingVotes);
  }

  /** The register as a process on the administrator's machine reaches it. */
  open(proposer: string, process: SimulatedProcess, clock: Clock, random: SeededRandom): Register {
    const network = this.#world.network.of(this.#world.clients, process);
    const acceptors = this.votes.map((vote) => remoteVote(vote, IDENTITY, network, clock));
    return (
      this.#openSet(proposer, process, clock, random) ?? new CasPaxosRegister({ acceptors, proposer, clock, random })
    );
  }

  readonly #onChosen = (before: RegisterDocument | undefined, after: RegisterDocument): void => {
    this.#world.time.timeoutScale = timeoutScale(after.takeoverMs ?? 0);
    this.#world.check((checker) => checker.chosen?.(before, after));
  };

  #firstPlaces(): readonly AcceptorPlace[] {
    if (this.beginsInEtcd) return [etcdPlace];
    return this.votes.map((name) => ({ kind: name === SHARE ? 'process' : 'host', name }));
  }

  /** The third vote: a machine that is always up, with a file. */
  #share(name: string): { disk: SimulatedDisk } {
    const process = new SimulatedProcess(name);
    const disk = new SimulatedDisk(this.#world.time, this.#world.chance());
    const clock = trueClock(this.#world.time, process);
    const vote = new SimulatedVote(new PortDisk({ disk, process, root: 'cluster' }), {
      onStored: this.onVoteStored(name),
      isOnShare: true,
    });
    vote.listen(this.#world.network.of(name, process), name, clock);
    return { disk };
  }

  /** An administrator's register, if the vote set can change. */
  #openSet(name: string, process: SimulatedProcess, clock: Clock, random: SeededRandom): AcceptorSet | undefined {
    const etcd = this.etcd?.access({
      machine: this.#world.clients,
      clock,
      memory: keptByAdministrator(this.#world.hosts()),
    });
    const network = this.#world.network.of(this.#world.clients, process);
    return this.movingVotes?.open({ name, network, clock, random, logger: this.#world.story.logger(name), etcd });
  }

  async admitFirstVotes(process: SimulatedProcess): Promise<Register> {
    const clock = trueClock(this.#world.time, process);
    const set = this.beginsInEtcd ? this.#openSet('administrator', process, clock, this.#world.chance()) : undefined;
    const acceptors = this.#world.register().disks.map((disk, index) => {
      const name = this.votes[index] ?? '';
      const onStored = this.movingVotes && this.onVoteStored(name);
      const vote = new SimulatedVote(new PortDisk({ disk, process, root: 'cluster' }), onStored && { onStored });
      return vote.as(name, IDENTITY);
    });
    for (const acceptor of set?.acceptors ?? acceptors) await acceptor.initialise(NO_BALLOT, undefined);
    return set ?? new CasPaxosRegister({ acceptors, proposer: 'administrator', clock, random: this.#world.chance() });
  }

  #onWrittenInEtcd(document: RegisterDocument, incarnation: number, isAfterLoss: boolean): void {
    const before = this.#world.register().chosen();
    const isNext = before !== undefined && !isAfterLoss && before.votes?.incarnation === document.votes?.incarnation;
    if (isNext) this.#world.check((checker) => checker.writtenInEtcd?.(before, document));
    const seen = [...(this.etcd?.memories.values() ?? [])].map((memory) => memory.document?.version ?? 0);
    this.movingVotes?.noteWrittenInEtcd(document, incarnation, isAfterLoss, Math.max(0, ...seen));
    this.#world.register().noteStored(this.#world.time.nowMs);
  }

  onVoteStored(name: string): VoteRules['onStored'] {
    return (before, after) => {
      this.movingVotes?.noteStored(name, before, after);
      this.#world.register().noteReply(this.votes.indexOf(name), after.accepted);
      this.#world.register().noteStored(this.#world.time.nowMs);
      if (before !== undefined) this.#world.check((checker) => checker.voted?.(before, after));
    };
  }
}

interface FirstRegister {
  readonly clusterId: string;
  readonly formatLevel: number;
  readonly server: string;
  readonly storageGroup: string;
  readonly copies: readonly string[];
}

type Step = (document: RegisterDocument) => RegisterDocument | undefined;

export async function writeFirstRegister(
  register: Register,
  first: FirstRegister,
  options: ClusterOptions,
): Promise<void> {
  const later = stepsOf(first, options).map(
    (step): Decide =>
      (document) =>
        document && step(document),
  );
  for (const step of [formCluster(first.clusterId, first.formatLevel), ...later]) {
    const outcome = await register.change(step, { timeoutMs: 1_000 });
    assert(outcome.kind === 'changed', 'A cluster is formed while nothing is broken');
  }
}

function stepsOf({ server, storageGroup, copies }: FirstRegister, options: ClusterOptions): readonly Step[] {
  const { mode = 'sync', circularLogging = false, sharedStorage: shared, traits = {} } = options;
  const group = { name: storageGroup, copies, mode, sharedStorage: shared !== undefined, circularLogging };
  const steps: Step[] = [(document) => addStorageGroup(document, group)];
  if (shared !== undefined && shared.fence !== 'none')
    steps.push((document) => setFenceCommand(document, storageGroup, 'off'));
  for (const [copy, own] of Object.entries(traits))
    steps.push((document) => setTraits(document, storageGroup, copy, own));
  steps.push((document) =>
    addServer(document, { name: server, storageGroups: [storageGroup], redundantMachines: copies }),
  );
  if (options.keeper !== undefined) steps.push((document) => setKeepsWitnessLogs(document, true));
  const floating = { addresses: serverAddresses(options.spreadAddresses), command: undefined, isSpread: true };
  if (options.frontEnds === true) steps.push((document) => setAddresses(document, server, floating));
  return steps;
}

/** A clock without drift. */
export function trueClock(time: SimulatedTime, process: SimulatedProcess): Clock {
  return new MachineClock(time, { drift: 0, startMs: 0 }).of(process);
}
