/**
 * Divides an owner's floating addresses into shares, the units that move between hosts. A list that is not spread is
 * one share. In a spread list, the n-th IPv4 address and the n-th IPv6 address form a share, so that a client has two
 * nodes to choose from in either family.
 */

import type { FloatingAddresses, SharePlace } from '../register/register-document.ts';

export interface AddressShare extends SharePlace {
  readonly addresses: readonly string[];
}

/** The addresses of each share that the list has, or would have if it were spread. */
export function pairAddresses(addresses: readonly string[]): readonly (readonly string[])[] {
  const isV6 = (address: string): boolean => address.includes(':');
  const rankInFamily = (address: string, index: number): number =>
    addresses.slice(0, index).filter((earlier) => isV6(earlier) === isV6(address)).length;
  return [...Map.groupBy(addresses, rankInFamily).values()];
}

export function canSpread(addresses: readonly string[]): boolean {
  return pairAddresses(addresses).length > 1;
}

export function sharesOf({ addresses, addressHolder: holder, shares }: FloatingAddresses): readonly AddressShare[] {
  if (addresses === undefined) return [];
  if (shares === undefined) return [{ addresses, ...(holder !== undefined && { holder }) }];
  return pairAddresses(addresses).map((paired, index) => ({ ...shares[index], addresses: paired }));
}

/** The hosts that hold any of the addresses. */
export function holdersOf({ addressHolder, shares }: FloatingAddresses): readonly string[] {
  return [...new Set((shares?.map(({ holder }) => holder) ?? [addressHolder]).filter((host) => host !== undefined))];
}

export function countHeld(shares: readonly SharePlace[], host: string | undefined): number {
  return shares.filter(({ holder }) => holder === host).length;
}

/** A share whose home is unset, or no longer among the owner's `machines`, is at home with its holder. */
export function homeOf({ home, holder }: SharePlace, machines: readonly string[]): string | undefined {
  return [home, holder].find((host) => host !== undefined && machines.includes(host));
}

/** The home of a share once `host` has taken it. It changes only if that evens out the number of homes per node. */
export function homeAfterTaking(
  shares: readonly SharePlace[],
  index: number,
  host: string,
  machines: readonly string[],
): string {
  const homes = shares.map((share) => homeOf(share, machines));
  const count = (node: string): number => homes.filter((each) => each === node).length;
  const home = homes[index];
  // It keeps the name of a removed home, which marks it as the first share to pass on.
  if (home === undefined) return shares[index]?.home ?? host;
  return count(home) - count(host) > 1 ? host : home;
}
