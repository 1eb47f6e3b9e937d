/** The register as a simulated host asks it: its own vote, and the others over the network. */
import type { Clock } from '../base/clock.ts';
import type { Random } from '../base/random.ts';
import type { Network } from '../base/wire/network.ts';
import type { Register } from '../cluster/register/register.ts';
import type { AcceptorSet } from '../cluster/votes/acceptor-set.ts';
import { CasPaxosRegister } from '../cluster/votes/caspaxos-register.ts';
import type { HostOptions } from './host-options.ts';
import { remoteVote, type SimulatedVote } from './simulated-vote.ts';

export interface HostRegisterOptions {
  readonly host: HostOptions;
  readonly network: Network;
  readonly clock: Clock;
  readonly random: Random;
  readonly own: SimulatedVote;
}

/** `acceptorSet`: where the set of votes changes. */
export function openHostRegister(options: HostRegisterOptions): {
  readonly register: Register;
  readonly acceptorSet: AcceptorSet | undefined;
} {
  const { host, network, clock, own } = options;
  const { name, votes, identity, ports } = host;
  const asked = votes.map((vote) =>
    vote === name ? own.as(vote, identity) : remoteVote(vote, identity, network, clock),
  );
  const acceptors = ports.wrapAcceptors?.(asked, name) ?? asked;
  const user = { name, network, clock, random: options.random, own };
  const acceptorSet = host.movingVotes?.open({ ...user, logger: host.story.logger(name) });
  const register = acceptorSet ?? new CasPaxosRegister({ ...user, acceptors, proposer: name });
  return { register: ports.wrapRegister?.(register, { host: name, clock }) ?? register, acceptorSet };
}
