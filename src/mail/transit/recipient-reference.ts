/**
 * How a recipient is written in a group, a forwarding, a queue or a delivery. An address can pass to another person, so
 * it is resolved once, where it enters, and the GUID travels with it:
 *
 *   anna@example.test            an external address, or one that is resolved on delivery
 *   GUID anna@example.test       this mailbox or group, whatever its addresses are by now
 *   GUID! anna@example.test      this mailbox itself: the target of its forwarding or redirect is gone
 *   ? anna@example.test          stored before level 8, and not yet resolved by the migration
 *
 * A reference is one string because queues and delivery results identify a recipient by it, and one group can hold a
 * removed mailbox and its successor under the same address. The address in it is the last known one, for reports and
 * logs. No valid address has such a prefix, so a sender cannot write a reference.
 */

export interface Identified {
  readonly guid: string;
  readonly address: string;
}

/** Stands for the owner of an address that the migration could not resolve. No mailbox has it. */
export const UNRESOLVED_GUID = '0'.repeat(32);

const GUID_CHARACTERS = 32;
const GUID_PREFIX = /^[0-9a-f]{32}!? /;

export function referenceTo({ guid, address }: Identified): string {
  return `${guid} ${address}`;
}

export function keeperReference({ guid, address }: Identified): string {
  return `${guid}! ${address}`;
}

/** For a bounce that quotes what a rule has stopped. Its recipient's forwarding must not carry that outside. */
export function asKeeper(reference: string): string {
  const guid = guidIn(reference);
  return guid === undefined ? reference : keeperReference({ guid, address: addressIn(reference) });
}

/** The plain address, where no GUID is known. */
export function referenceOrAddress(address: string, guid: string | undefined): string {
  return guid === undefined ? address : referenceTo({ guid, address });
}

export function addressIn(reference: string): string {
  return GUID_PREFIX.test(reference) || awaitsMigration(reference)
    ? reference.slice(reference.indexOf(' ') + 1)
    : reference;
}

export function guidIn(reference: string): string | undefined {
  return GUID_PREFIX.test(reference) ? reference.slice(0, GUID_CHARACTERS) : undefined;
}

export function isKeeper(reference: string): boolean {
  return reference[GUID_CHARACTERS] === '!' && GUID_PREFIX.test(reference);
}

export function awaitsMigration(reference: string): boolean {
  return reference.startsWith('? ');
}
