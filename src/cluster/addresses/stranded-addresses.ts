/** Finds the floating addresses that no node can hold, apart from their present holder. */
import type { RegisterDocument } from '../register/register-document.ts';
import { addressOwners } from './address-owners.ts';
import { sharesOf } from './address-shares.ts';

/** Why a host cannot hold the addresses of an owner (address-owners.ts), in a sentence that names the host. */
export type AddressObstacles = (owner: string, host: string) => string | undefined;

export interface StrandedAddresses {
  readonly owner: string;
  readonly holder: string | undefined;
  readonly text: string;
}

/** An owner with a single machine has none, because nobody expects it to survive that machine. */
export function strandedAddresses(document: RegisterDocument, obstacleOf: AddressObstacles): StrandedAddresses[] {
  return addressOwners(document).flatMap(([owner, record]) =>
    sharesOf(record).flatMap(({ holder, addresses }) => {
      const obstacles = record.redundantMachines
        .filter((host) => host !== holder)
        .map((host) => obstacleOf(owner, host));
      if (obstacles.length === 0 || obstacles.includes(undefined)) return [];
      const list = addresses.join(', ');
      const state =
        holder === undefined ? `no node can hold ${list}` : `no other node can take over ${list} from ${holder}`;
      return { owner, holder, text: `${state} (${obstacles.join('; ')})` };
    }),
  );
}
