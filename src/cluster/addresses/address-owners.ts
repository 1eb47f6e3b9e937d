/**
 * The owners of floating addresses: each clustered mailbox server, and the cluster itself, whose addresses any node may
 * hold. Both kinds are stored, taken and released in the same way.
 */

import { changeServer } from '../register/configuration/configuration-changes.ts';
import { next } from '../register/failover/changes.ts';
import { membersOf } from '../register/format-level.ts';
import { type FloatingAddresses, member, type RegisterDocument } from '../register/register-document.ts';
import { sharesOf } from './address-shares.ts';

/** No server has this name. */
export const CLUSTER = '';

export interface AddressOwner extends FloatingAddresses {
  readonly storageGroups: readonly string[];
  readonly redundantMachines: readonly string[];
}

export interface FloatingAddress {
  /** `192.0.2.20` or `192.0.2.20/24`. */
  readonly address: string;
  /** The program that moves the address, if the host should not do that itself. */
  readonly command?: string;
}

export function addressOwner(document: RegisterDocument, name: string): AddressOwner | undefined {
  if (name !== CLUSTER) return member(document.clusteredMailboxServers, name);
  const storageGroups = Object.keys(document.storageGroups);
  return { ...document.clusterAddresses, storageGroups, redundantMachines: membersOf(document) };
}

export function addressOwners(document: RegisterDocument): readonly (readonly [string, AddressOwner])[] {
  const servers = Object.keys(document.clusteredMailboxServers);
  const names = document.clusterAddresses === undefined ? servers : [...servers, CLUSTER];
  return names.flatMap((name) => {
    const owner = addressOwner(document, name);
    return owner === undefined ? [] : [[name, owner] as const];
  });
}

export function addressesHeldBy(document: RegisterDocument, host: string): readonly FloatingAddress[] {
  return addressOwners(document).flatMap(([, owner]) => {
    const { addressCommand: command } = owner;
    const held = sharesOf(owner).flatMap(({ holder, addresses }) => (holder === host ? addresses : []));
    return held.map((address) => (command === undefined ? { address } : { address, command }));
  });
}

/** Returns undefined if there is no such server, or nothing changes. */
export function changeAddresses(
  document: RegisterDocument,
  name: string,
  change: (before: FloatingAddresses) => FloatingAddresses | undefined,
): RegisterDocument | undefined {
  if (name === CLUSTER) {
    const after = change(document.clusterAddresses ?? {});
    return after && { ...next(document), clusterAddresses: after };
  }
  return changeServer(document, name, (record) => {
    const after = change(record);
    const { addresses: _list, addressCommand: _command, addressHolder: _holder, shares: _shares, ...others } = record;
    return after && { ...others, ...after };
  });
}
