/** All front ends of a simulated cluster, their floating addresses, and the users who connect to them. */
import type { Random } from '../../base/random.ts';
import type { BugPorts } from '../bug-ports.ts';
import { type HubOptions, receptionEndpoint } from '../simulated-hub.ts';
import { MovingAddress } from './floating-address.ts';
import { type FrontEndHost, SimulatedFrontEnd } from './simulated-front-end.ts';
import { People, type PeopleOptions } from './users.ts';

/** In the form in which administrators configure it. */
export function serverAddresses(count = 1): readonly string[] {
  return Array.from({ length: count }, (_, index) => `192.0.2.${20 + index}/24`);
}

export interface FrontEndsOptions {
  readonly machines: readonly FrontEndHost[];
  /** The options for the processes of each front end. */
  readonly hub: HubOptions;
  readonly addresses: readonly string[];
  readonly random: Random;
  readonly ports: BugPorts;
  readonly people: Omit<PeopleOptions, 'address'>;
}

export class FrontEnds {
  readonly all: readonly SimulatedFrontEnd[];
  readonly addresses: readonly MovingAddress[];
  /** The users of each address. */
  readonly people: readonly People[];
  readonly #random: Random;

  constructor({ machines, hub, addresses: written, random, ports, people }: FrontEndsOptions) {
    const addresses = written.map((each) => new MovingAddress(each));
    this.addresses = addresses;
    this.#random = random;
    this.all = machines.map((machine) => {
      const known = machines.filter((other) => other !== machine).map(({ name }) => name);
      const others = ports.wrapOtherHubs?.(known) ?? known;
      return new SimulatedFrontEnd({ ...hub, machine, others, nodes: () => machines, addresses, ports });
    });
    for (const [index, machine] of machines.entries()) machine.frontEnd = this.all[index];
    this.people = addresses.map((address) => new People({ ...people, address }));
  }

  get isSpread(): boolean {
    return this.addresses.length > 1;
  }

  /** A random front end for incoming mail, since the DNS names all of them. */
  get reception(): string {
    return receptionEndpoint(this.all[this.#random.below(this.all.length)]?.host ?? '');
  }

  /** The host that takes new sessions: the one that has the first address, or had it last. */
  get access(): string {
    return this.addresses[0]?.host ?? this.all[0]?.host ?? '';
  }
}
