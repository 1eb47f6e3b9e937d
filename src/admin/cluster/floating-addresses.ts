/** The parameters, checks and change of floating addresses, for a clustered mailbox server or the cluster. */
import { z } from 'zod';
import { neededLevel } from '../../base/format-levels.ts';
import { Problem } from '../../base/problem.ts';
import { setAddresses } from '../../cluster/addresses/address-changes.ts';
import { addressOwner, addressOwners, CLUSTER } from '../../cluster/addresses/address-owners.ts';
import { canSpread, sharesOf } from '../../cluster/addresses/address-shares.ts';
import { bareAddress } from '../../cluster/addresses/floating-address.ts';
import { mustWriteLevel } from '../../cluster/register/format-level.ts';
import type { FloatingAddresses, RegisterDocument } from '../../cluster/register/register-document.ts';
import type { Column } from '../command.ts';
import type { AdminContext } from '../context.ts';
import { adminLimits } from '../limits.ts';
import { name } from '../parameters/schemas.ts';
import { addressesOfHosts, checkAddresses } from './address-checks.ts';

export const addressParameters = {
  Address: z
    .array(name('An address.'))
    .min(1)
    .max(adminLimits.movingAddresses, `at most ${adminLimits.movingAddresses}`)
    .optional()
    .describe('Floating IPv4 and IPv6 addresses, such as 192.0.2.20 or 192.0.2.20/24; none removes them.'),
  AddressCommand: name('A program.')
    .regex(/^(\/[^\s]+|none)$/i, 'the absolute path of a program, such as /usr/local/bin/move-address, or none')
    .optional()
    .describe(
      'For clouds: a program on each machine that moves the addresses, run as PROGRAM add ADDRESS and PROGRAM remove ADDRESS. none: the machines do it themselves.',
    ),
  SpreadAddresses: z
    .boolean()
    .optional()
    .describe(
      'Whether different nodes hold the addresses, so that the failure of one disconnects only its part of the clients. It needs two addresses of one family. The n-th IPv4 and the n-th IPv6 address stay together.',
    ),
};

export interface GivenAddresses {
  readonly Address?: readonly string[] | undefined;
  readonly AddressCommand?: string | undefined;
  readonly SpreadAddresses?: boolean | undefined;
}

export const spreadColumn: Column = {
  name: 'SpreadAddresses',
  type: 'boolean',
  description: 'Whether different nodes are to hold its floating addresses.',
};

export function changesAddresses(given: GivenAddresses): boolean {
  return (given.Address ?? given.AddressCommand ?? given.SpreadAddresses) !== undefined;
}

/** See address-owners.ts for `owner`. Problem('AddressTaken' | …), and the Problems of checkAddresses. */
export async function changeMovingAddresses(
  context: AdminContext,
  owner: string,
  { Address: given, AddressCommand: program, SpreadAddresses: isSpread }: GivenAddresses,
): Promise<void> {
  const document = await context.register();
  const called = callOwner(owner);
  const cannot = `Cannot change the addresses of ${called}`;
  const record = addressOwner(document, owner);
  if (record === undefined) throw new Problem('ServerNotFound', `${cannot}: it no longer exists.`);
  const isNone = given?.length === 1 && given[0]?.toLowerCase() === 'none';
  const addresses = isNone ? [] : (given ?? record.addresses ?? []);
  const command =
    program === undefined ? record.addressCommand : program.toLowerCase() === 'none' ? undefined : program;
  if (isSpread === true) mustSpread(document, addresses, `Cannot spread the addresses of ${called}`);
  mustBeFree(document, owner, addresses);
  const own = addressesOfHosts(context);
  await checkAddresses(context, { server: { name: called, record }, addresses, command, own });
  await context.changeRegister((current) => setAddresses(current, owner, { addresses, command, isSpread }));
}

/** Problem('FormatLevelTooLow' | 'TooFewAddresses') */
function mustSpread(document: RegisterDocument, addresses: readonly string[], cannot: string): void {
  mustWriteLevel(document, neededLevel.spreadAddresses, cannot);
  if (canSpread(addresses)) return;
  throw new Problem(
    'TooFewAddresses',
    `${cannot}: that needs two IPv4 or two IPv6 addresses. Give them with -Address, as in 192.0.2.20,192.0.2.21.`,
  );
}

function mustBeFree(document: RegisterDocument, owner: string, addresses: readonly string[]): void {
  const wanted = new Set(addresses.map(bareAddress));
  for (const [name, { addresses: theirs = [] }] of addressOwners(document)) {
    const taken = name === owner ? undefined : theirs.find((each) => wanted.has(bareAddress(each)));
    if (taken === undefined) continue;
    const state = `${callOwner(name)} has it. Use another one, or remove it there with -Address none`;
    throw new Problem('AddressTaken', `Cannot give ${callOwner(owner)} the address ${taken}: ${state}.`);
  }
}

function callOwner(owner: string): string {
  return owner === CLUSTER ? 'the cluster' : owner;
}

/** `192.0.2.20 <mbx01-node1>` */
export function shownAddresses(record: FloatingAddresses): readonly string[] {
  const shares = sharesOf(record);
  const holderOf = (address: string) => shares.find(({ addresses }) => addresses.includes(address))?.holder;
  return (record.addresses ?? []).map((address) => `${address} <${holderOf(address) ?? 'nobody yet'}>`);
}
