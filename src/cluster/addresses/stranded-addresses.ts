/** Finds the floating addresses that would be lost with their holder, because no other node can take them over. */
import type { RegisterDocument } from '../register/register-document.ts';
import { addressOwners } from './address-owners.ts';
import { sharesOf } from './address-shares.ts';

/** Why a host cannot hold the addresses of an owner (address-owners.ts), in a sentence that names the host. */
export type AddressObstacles = (owner: string, host: string) => string | undefined;

export interface StrandedAddresses {
  readonly owner: string;
  readonly holder: string;
  readonly text: string;
}

/** An owner with a single machine has none, because nobody expects it to survive that machine. */
export function strandedAddresses(document: RegisterDocument, obstacleOf: AddressObstacles): StrandedAddresses[] {
  return addressOwners(document).flatMap(([owner, record]) =>
    sharesOf(record).flatMap(({ holder, addresses }) => {
      const obstacles = record.redundantMachines
        .filter((host) => host !== holder)
        .map((host) => obstacleOf(owner, host));
      if (holder === undefined || obstacles.length === 0 || obstacles.includes(undefined)) return [];
      const text = `no other node can take over ${addresses.join(', ')} from ${holder} (${obstacles.join('; ')})`;
      return { owner, holder, text };
    }),
  );
}
