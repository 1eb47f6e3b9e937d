/**
 * Derives the addresses of a joining machine from its network cards: for each cluster network, the card in that subnet.
 * So an ordinary machine needs no options. Addresses that the administrator gives take precedence.
 */
import { Problem } from '../../base/problem.ts';
import { isSameSubnet, parseIpAddress } from '../../base/wire/ip-address.ts';
import { checkNetworks } from '../networks/check-networks.ts';
import { addressOn, type ClusterNetwork, type NetworkHost } from '../networks/cluster-network.ts';

export interface Newcomer {
  readonly name: string;
  /** The address at which the other hosts reach it. If absent, it is derived from its cards. */
  readonly address?: string | undefined;
  /** Address by network, as given by hand. */
  readonly networks: Readonly<Record<string, string>>;
  /** The addresses of its cards, starting with the one from which it has connected. */
  readonly cards: readonly string[];
  /** Absent: true. */
  readonly isNode?: boolean;
}

export interface KnownPlaces {
  /** Undefined: there is one network, on the hosts' addresses. */
  readonly networks: readonly ClusterNetwork[] | undefined;
  readonly hosts: readonly (NetworkHost & { readonly address: string })[];
}

export interface NewcomerPlace {
  readonly name: string;
  readonly address: string;
  /** By network. */
  readonly addresses: Readonly<Record<string, string>>;
}

/** Problem('NetworkUnknown' | 'AddressMissing' | 'AddressTaken' | 'NetworksUnfit') */
export function placeOfNewcomer(newcomer: Newcomer, known: KnownPlaces): NewcomerPlace {
  const others = known.hosts.filter(({ name }) => name !== newcomer.name);
  const { networks = [] } = known;
  const addresses = addressesOn(newcomer, networks);
  const address = newcomer.address ?? usualAddress(addresses, networks, others) ?? newcomer.cards[0];
  if (address === undefined) throw refused(newcomer, 'AddressMissing', 'it has no address', '--address ADDRESS');
  refuseTaken(newcomer, [address, ...Object.values(addresses)], networks, others);
  const place = { name: newcomer.name, address, addresses };
  if (known.networks !== undefined) refuseUnfit(newcomer, place, known.networks, others);
  return place;
}

function addressesOn(newcomer: Newcomer, networks: readonly ClusterNetwork[]): Readonly<Record<string, string>> {
  const given = Object.entries(newcomer.networks).map(([called, address]) => {
    const network = networks.find(({ name }) => name.toLowerCase() === called.toLowerCase());
    if (network !== undefined) return [network.name, address] as const;
    const names = networks.map(({ name }) => name).join(', ');
    throw refused(newcomer, 'NetworkUnknown', `there is no network ${called}`, `one of ${names || 'no networks'}`);
  });
  const own = [...(newcomer.address === undefined ? [] : [newcomer.address]), ...newcomer.cards];
  const found = networks.flatMap((network) => {
    const address = own.find((each) => isIn(network, newcomer.name, each));
    return address === undefined ? [] : [[network.name, address] as const];
  });
  return Object.fromEntries([...found, ...given]);
}

function isIn(network: ClusterNetwork, newcomer: string, address: string): boolean {
  const [, first = ''] = Object.entries(network.addresses).find(([host]) => host !== newcomer) ?? [];
  const [one, other] = [parseIpAddress(first), parseIpAddress(address)];
  return one !== undefined && other !== undefined && isSameSubnet(one, other, network.prefixLength);
}

/** The newcomer's address on the network where the existing nodes have their main address. */
function usualAddress(
  addresses: Readonly<Record<string, string>>,
  networks: readonly ClusterNetwork[],
  others: KnownPlaces['hosts'],
): string | undefined {
  const node = others.find(({ isNode }) => isNode);
  const usual = networks.find((network) => node !== undefined && addressOn(network, node.name) === node.address);
  return usual === undefined ? undefined : addresses[usual.name];
}

function refuseTaken(
  newcomer: Newcomer,
  addresses: readonly string[],
  networks: readonly ClusterNetwork[],
  others: KnownPlaces['hosts'],
): void {
  for (const { name, address } of others) {
    const theirs = [address, ...networks.map((network) => addressOn(network, name))];
    const taken = addresses.find((each) => theirs.includes(each));
    if (taken !== undefined)
      throw refused(
        newcomer,
        'AddressTaken',
        `${name} has the address ${taken}`,
        `its own with --address and --network; if ${name} is lost, use a token of New-ClusterToken -Replace ${name}`,
      );
  }
}

function refuseUnfit(
  newcomer: Newcomer,
  { name, addresses }: NewcomerPlace,
  networks: readonly ClusterNetwork[],
  others: KnownPlaces['hosts'],
): void {
  const extended = networks.map((network) => {
    const { [name]: _before, ...rest } = network.addresses;
    const own = addresses[network.name];
    return { ...network, addresses: own === undefined ? rest : { ...rest, [name]: own } };
  });
  const [fault] = checkNetworks(extended, [...others, { name, isNode: newcomer.isNode ?? true }]).refused;
  if (fault !== undefined)
    throw refused(newcomer, 'NetworksUnfit', fault, 'its address with --network NETWORK=ADDRESS');
}

function refused({ name }: Newcomer, code: string, state: string, next: string): Problem {
  return new Problem(code, `Cannot join as ${name}: ${state}. Give ${next}.`);
}
