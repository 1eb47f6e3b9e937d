/** Checks on each machine of a server that it can hold the floating addresses: new ones, and those that it has. */
import { ignoreProblem, isProblem, Problem } from '../../base/problem.ts';
import type { RequestOf } from '../../base/wire/method.ts';
import { type AddressOwner, addressOwners } from '../../cluster/addresses/address-owners.ts';
import { bareAddress, findRepeated, parseFloatingAddress } from '../../cluster/addresses/floating-address.ts';
import { isFrontEnd } from '../../cluster/addresses/front-end-state.ts';
import {
  type AddressObstacles,
  type StrandedAddresses,
  strandedAddresses,
} from '../../cluster/addresses/stranded-addresses.ts';
import type { ClusterFacts } from '../cluster-facts.ts';
import type { AdminContext, HostReport } from '../context.ts';
import { hostMethods } from '../host-methods.ts';

export interface AddressPlan {
  /** The owner of the addresses: a clustered mailbox server, or the cluster itself. */
  readonly server: { readonly name: string; readonly record: AddressOwner };
  readonly addresses: readonly string[];
  readonly command: string | undefined;
  /** Each host's own addresses. */
  readonly own: ReadonlyMap<string, readonly string[]>;
}

export type AddressRequest = RequestOf<typeof hostMethods.checkAddresses>;

/** Each host's addresses on every network, and the one by which administrators know it. */
export function addressesOfHosts({ configuration, networks }: AdminContext): ReadonlyMap<string, readonly string[]> {
  return new Map(
    configuration.hosts.map(({ name, address }) => {
      const others = networks.networks.flatMap(({ addresses }) => addresses[name] ?? []);
      return [name, [address, ...others]];
    }),
  );
}

/** Problem('AddressInvalid' | 'AddressOfHost' | 'NoDoor' | 'AddressUnfit') */
export async function checkAddresses(context: AdminContext, order: AddressPlan): Promise<void> {
  const { server, addresses, command, own } = order;
  const cannot = `Cannot give ${server.name} the address`;
  for (const written of addresses) {
    const parsed = parseFloatingAddress(written);
    if (parsed === undefined) {
      throw new Problem(
        'AddressInvalid',
        `${cannot} ${written}: write it as 192.0.2.20, 192.0.2.20/24 or 2001:db8::20.`,
      );
    }
    const host = [...own].find(([, there]) => there.map(bareAddress).includes(parsed.text))?.[0];
    if (host === undefined) continue;
    throw new Problem(
      'AddressOfHost',
      `${cannot} ${written}: it is ${host}'s own address, which cannot float. Use an unused one.`,
    );
  }
  const repeated = findRepeated(addresses);
  if (repeated !== undefined)
    throw new Problem('AddressInvalid', `${cannot} ${repeated}: it is in the list twice. Remove one.`);
  if (addresses.length === 0) return;
  const frontEnds = context.configuration.hosts.filter(
    (host) => server.record.redundantMachines.includes(host.name) && isFrontEnd(host),
  );
  if (frontEnds.length === 0) {
    throw new Problem(
      'NoDoor',
      `${cannot} ${addresses[0] ?? ''}: none of its machines is a front end. Give them the roles hub and access.`,
    );
  }
  const request = { addresses, command: command ?? null, present: server.record.addresses ?? [] };
  for (const { name } of frontEnds) await mustFit(context, name, request, cannot);
}

async function mustFit(context: AdminContext, host: string, request: AddressRequest, cannot: string): Promise<void> {
  try {
    const { fault } = await context.askHost(host, hostMethods.checkAddresses, request);
    if (fault !== undefined && fault !== null) throw new Problem('AddressUnfit', `${cannot} ${fault}.`);
  } catch (error) {
    if (!isProblem(error) || !error.temporary) throw error;
    context.reportProgress(`${host} does not answer, so it is unknown whether it can hold the address`);
  }
}

export async function askStrandedAddresses(context: AdminContext, facts: ClusterFacts): Promise<StrandedAddresses[]> {
  return strandedAddresses(facts.document, await askAddressObstacles(context, facts));
}

/** Asks the nodes whether they could hold the present addresses. One that does not answer has no known obstacle. */
export async function askAddressObstacles(
  context: AdminContext,
  { document, hosts }: ClusterFacts,
): Promise<AddressObstacles> {
  const asked = addressOwners(document).flatMap(([owner, { addresses = [], addressCommand, redundantMachines }]) => {
    const request = { addresses, command: addressCommand ?? null, present: addresses };
    const machines = addresses.length === 0 ? [] : hosts.filter(({ host }) => redundantMachines.includes(host));
    return machines.map(async (report) => ({
      owner,
      host: report.host,
      obstacle: await askObstacle(context, report, request),
    }));
  });
  const found = await Promise.all(asked);
  return (owner, host) => found.find((each) => each.owner === owner && each.host === host)?.obstacle;
}

async function askObstacle(
  context: AdminContext,
  report: HostReport,
  request: AddressRequest,
): Promise<string | undefined> {
  if (!isFrontEnd(report)) return `${report.host} is no front end. Give it the roles hub and access`;
  if (!report.reachable) return undefined;
  const response = await context.askHost(report.host, hostMethods.checkAddresses, request).catch(ignoreProblem);
  // The fault begins with the address, which the callers name anyway.
  return response?.fault?.replace(/^\S+: /, '');
}
