/**
 * Changes of the register for floating addresses and the state of front ends, in the form of
 * register/failover/changes.ts.
 */

import { isInMaintenance } from '../register/configuration/node-maintenance.ts';
import type { FrontEndState } from '../register/document-records.ts';
import { next } from '../register/failover/changes.ts';
import {
  type FloatingAddresses,
  member,
  type RegisterDocument,
  type SharePlace,
} from '../register/register-document.ts';
import { busiestHost } from './address-holder.ts';
import { addressOwner, addressOwners, changeAddresses } from './address-owners.ts';
import { canSpread, holdersOf, homeAfterTaking, pairAddresses, sharesOf } from './address-shares.ts';
import { bareAddress } from './floating-address.ts';
import { withFault } from './spread-holder.ts';

type Changed = RegisterDocument | undefined;

export interface FloatingAddressSettings {
  /** Empty: clients use the hosts' own addresses. */
  readonly addresses: readonly string[];
  readonly command: string | undefined;
  /** It has no effect on a list of one share. Absent: as before. */
  readonly isSpread?: boolean | undefined;
}

/** `owner` is a clustered mailbox server, or CLUSTER. Addresses stay with their holders, as far as that is possible. */
export function setAddresses(document: RegisterDocument, owner: string, settings: FloatingAddressSettings): Changed {
  const before = addressOwner(document, owner);
  if (before === undefined) return undefined;
  const { addresses, command, isSpread = before.shares !== undefined } = settings;
  const listed = { addresses, ...(command !== undefined && { addressCommand: command }) };
  return changeAddresses(document, owner, () => {
    if (addresses.length === 0) return {};
    if (isSpread && canSpread(addresses))
      return { ...listed, shares: pairAddresses(addresses).map((paired) => placeOf(before, paired)) };
    const holders = addresses.flatMap((address) => placeOf(before, [address]).holder ?? []);
    const addressHolder = holders.find((host) => host === busiestHost(document, before)) ?? holders[0];
    return { ...listed, ...(addressHolder !== undefined && { addressHolder }) };
  });
}

/** The place that one of these addresses has so far. */
function placeOf(before: FloatingAddresses, paired: readonly string[]): SharePlace {
  const wanted = paired.map(bareAddress);
  const found = sharesOf(before).find(({ addresses }) => addresses.some((each) => wanted.includes(bareAddress(each))));
  const { addresses: _addresses, ...place } = found ?? { addresses: [] };
  return place;
}

export interface ShareClaim {
  readonly owner: string;
  /** Its index in `sharesOf`. */
  readonly share: number;
  readonly host: string;
  /** The time on the wall clock, if the host takes it because of a fault. */
  readonly faultMs?: number | undefined;
}

export function takeAddresses(document: RegisterDocument, claim: ShareClaim): Changed {
  const { owner, share, host } = claim;
  return changeAddresses(document, owner, (record) => {
    const { addresses, addressCommand, shares } = record;
    const before = sharesOf(record)[share];
    if (addresses === undefined || before === undefined || before.holder === host) return undefined;
    const listed = { addresses, ...(addressCommand !== undefined && { addressCommand }) };
    if (shares === undefined) return { ...listed, addressHolder: host };
    return { ...listed, shares: shares.with(share, placeAfterTaking(document, shares, claim)) };
  });
}

function placeAfterTaking(document: RegisterDocument, shares: readonly SharePlace[], claim: ShareClaim): SharePlace {
  const { owner, share, host, faultMs } = claim;
  const before = shares[share] ?? {};
  const home = homeAfterTaking(shares, share, host, addressOwner(document, owner)?.redundantMachines ?? []);
  const place = { holder: host, home };
  // An administrator who ends a maintenance vouches for the node, and a new home has had no fault yet.
  if (isInMaintenance(document, home) || (home === host && before.home !== host)) return place;
  const faults = faultMs === undefined || home === host ? before.faults : withFault(before, faultMs);
  return { ...place, ...(faults && { faults }) };
}

/** For a clean stop, so that other hosts need not wait for the lease to expire. */
export function giveAddressesBack(document: RegisterDocument, host: string): Changed {
  if (addressOwners(document).every(([, owner]) => !holdersOf(owner).includes(host))) return undefined;
  const unheld = ({ holder, ...place }: SharePlace): SharePlace =>
    holder === host ? { home: host, ...place } : { ...place, ...(holder !== undefined && { holder }) };
  const without = <T extends FloatingAddresses>(record: T): T => {
    const { addressHolder, ...others } = record;
    if (record.shares !== undefined) return { ...record, shares: record.shares.map(unheld) };
    return addressHolder === host ? (others as T) : record;
  };
  const servers = Object.entries(document.clusteredMailboxServers).map(([name, record]) => [name, without(record)]);
  const { clusterAddresses: own } = document;
  return {
    ...next(document),
    clusteredMailboxServers: Object.fromEntries(servers),
    ...(own && { clusterAddresses: without(own) }),
  };
}

export function setFrontEnd(document: RegisterDocument, host: string, state: FrontEndState): Changed {
  const node = member(document.nodes, host);
  if (node === undefined || (node.door ?? 'open') === state) return undefined;
  const { door: _before, ...others } = node;
  const after = state === 'open' ? others : { ...others, door: state };
  return { ...next(document), nodes: { ...document.nodes, [host]: after } };
}
