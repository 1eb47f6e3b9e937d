/** A simulated host's access to the register: through its own vote and the others over the network, or through etcd. */
import type { Clock } from '../../base/clock.ts';
import type { Random } from '../../base/random.ts';
import type { Network } from '../../base/wire/network.ts';
import type { Announcements } from '../../cluster/heartbeat/announcements.ts';
import type { AcceptorSet } from '../../cluster/quorum/acceptor-set.ts';
import type { EtcdAccess } from '../../cluster/quorum/etcd-votes.ts';
import type { Decide, Register } from '../../cluster/register/register.ts';
import type { RegisterDocument } from '../../cluster/register/register-document.ts';
import { CasPaxosRegister } from '../../cluster/votes/caspaxos-register.ts';
import type { SimulatedDisk } from '../machine/simulated-disk.ts';
import type { SimulatedProcess } from '../machine/simulated-process.ts';
import { remoteVote, type SimulatedVote } from '../register/simulated-vote.ts';
import { KeptOnDisk } from '../register/stored-etcd-state.ts';
import type { HostOptions } from './host-options.ts';

export interface HostRegisterOptions {
  readonly host: HostOptions;
  readonly network: Network;
  readonly clock: Clock;
  readonly random: Random;
  readonly own: SimulatedVote;
  readonly announcements: Announcements;
  readonly disk: SimulatedDisk;
  readonly process: SimulatedProcess;
}

/** `acceptorSet` is returned if the set of votes can change. */
export function openHostRegister(options: HostRegisterOptions): {
  readonly register: Register;
  readonly acceptorSet: AcceptorSet | undefined;
} {
  const { host, network, clock, own, announcements } = options;
  const { name, votes, identity, ports } = host;
  const asked = votes.map((vote) =>
    vote === name ? own.as(vote, identity) : remoteVote(vote, identity, network, clock),
  );
  const acceptors = ports.wrapAcceptors?.(asked, name) ?? asked;
  const user = {
    name,
    network,
    clock,
    random: options.random,
    own,
    logger: host.story.logger(name),
    rules: ports.voteComparison,
    announcements,
  };
  const acceptorSet = host.movingVotes?.open({ ...user, etcd: etcdAccess(options) });
  const held = acceptorSet && host.etcd && heldToItsWord(acceptorSet, host);
  const register = held ?? acceptorSet ?? new CasPaxosRegister({ ...user, acceptors, proposer: name });
  return { register: ports.wrapRegister?.(register, { host: name, clock, announcements }) ?? register, acceptorSet };
}

function etcdAccess({
  host: { name, etcd, ports },
  clock,
  disk,
  process,
}: HostRegisterOptions): EtcdAccess | undefined {
  if (etcd === undefined) return undefined;
  const { wrapEtcd, wrapMemory } = ports;
  const kept = new KeptOnDisk(disk, process);
  const memory = wrapMemory?.(kept) ?? kept;
  return etcd.access({
    machine: name,
    clock,
    memory,
    wrap: wrapEtcd && ((used) => wrapEtcd(used, { host: name, clock })),
  });
}

/** Checks C4: a change that ends as 'unavailable' was not made. If it was, the lease numbers that it drew show up. */
function heldToItsWord(register: Register, { name, movingVotes, onInternalError }: HostOptions): Register {
  const leaseIn = (document: RegisterDocument | undefined): string =>
    `${document?.nodes[name]?.incarnation}/${document?.nodes[name]?.lease}`;
  return {
    peek: (options) => register.peek(options),
    get incarnation() {
      return register.incarnation;
    },
    change: async (decide, options) => {
      const renewed: RegisterDocument[] = [];
      const noting: Decide = (document) => {
        const decided = decide(document);
        if (decided !== undefined && options.isRenewal === true) renewed.push(decided);
        return decided;
      };
      const outcome = await register.change(noting, options);
      if (outcome.kind === 'unavailable' && renewed.map(leaseIn).includes(leaseIn(movingVotes?.chosen)))
        onInternalError(new Error(`${name} is told that its renewal was not made, and the register has it`));
      return outcome;
    },
  };
}
