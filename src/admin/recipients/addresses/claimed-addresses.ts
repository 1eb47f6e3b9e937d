/** A command gives addresses to a recipient only while it has claimed them (store/recipients/address-claims.ts). */
import { isProblem, Problem, temporaryProblem } from '../../../base/problem.ts';
import { servedFromHome } from '../../../cluster/register/configuration/organisation.ts';
import { claimMethods } from '../../../copy-api/recipients/claim-methods.ts';
import { canonicalDomain } from '../../../mail/address.ts';
import { domainOf } from '../../../mail/transit/outgoing/outgoing.ts';
import type { AddressUse, Claim } from '../../../store/recipients/address-claims.ts';
import type { AdminContext } from '../../context.ts';
import { askEach } from '../../each-storage-group.ts';
import { type StorageGroup, storageGroupsOf } from '../../objects.ts';
import { addressTaken, addressUnsure, cachedIn } from './cached-addresses.ts';

export interface WantedAddresses {
  readonly group: StorageGroup;
  readonly needed: readonly string[];
  /** The command continues without any of these addresses that it cannot claim. */
  readonly optional?: readonly string[];
}

interface Survey {
  readonly uses: (AddressUse & { readonly group: StorageGroup })[];
  readonly silent: { readonly group: StorageGroup; readonly problem: Problem }[];
  /** The storage groups that hold the claim. */
  readonly holders: StorageGroup[];
}

/**
 * Runs `write`, which is given the optional addresses that are free. The copy of `group` itself refuses a needed
 * address that one of its own recipients has. Problem('AddressTaken' | 'AddressUnsure' | 'DomainNotAccepted')
 */
export async function withAddresses<T>(
  context: AdminContext,
  { group, needed, optional = [] }: WantedAddresses,
  write: (free: readonly string[]) => Promise<T>,
): Promise<T> {
  const foreign = needed.find((address) => !isAccepted(context, address));
  if (foreign !== undefined) throw notAccepted(foreign, context.acceptedDomains);
  const possible = optional.filter((address) => isAccepted(context, address));
  const claim = { addresses: [...needed, ...possible], storageGroup: group.name };
  if (claim.addresses.length === 0) return await write([]);
  const survey: Survey = { uses: [], silent: [], holders: [] };
  try {
    await claimEverywhere(context, claim, needed, survey);
    const obstacles = await obstaclesOf(context, claim, survey);
    for (const address of needed) if (obstacles.has(address)) throw obstacles.get(address);
    const isTaken = (address: string) => survey.uses.some((use) => use.address === address && use.state === 'taken');
    const free = possible.filter((address) => !obstacles.has(address) && !isTaken(address));
    for (const { address, state, group: at } of survey.uses)
      if (state === 'arriving' && !obstacles.has(address))
        await context.askActiveCopy(at.name, claimMethods.stopExpecting, { address });
    return await write(free).catch((error: unknown) => {
      // The write may still be applied, so the claims are left to expire.
      if (isProblem(error, 'TimedOut') || isProblem(error, 'ChannelClosed')) survey.holders.length = 0;
      throw error;
    });
  } finally {
    await askEach(survey.holders, ({ name }) => context.askActiveCopy(name, claimMethods.release, claim));
  }
}

/** Every command claims in the same storage group first and stops if it loses, so one of two rivals succeeds. */
async function claimEverywhere(context: AdminContext, claim: Claim, needed: readonly string[], survey: Survey) {
  const document = await context.register();
  const [first] = servedFromHome(document);
  const groups = storageGroupsOf(document);
  for (const some of [groups.filter(({ name }) => name === first), groups.filter(({ name }) => name !== first)]) {
    const { silent } = await askEach(some, (group) => claimAt(context, group, claim, survey));
    survey.silent.push(...silent);
    const lost = survey.uses.find(({ address, state }) => state === 'claimed' && needed.includes(address));
    if (lost !== undefined) throw beingTaken(lost.address);
  }
}

async function claimAt(context: AdminContext, group: StorageGroup, claim: Claim, survey: Survey): Promise<void> {
  const uses = await context.askActiveCopy(group.name, claimMethods.claim, claim);
  survey.holders.push(group);
  survey.uses.push(...uses.map((use) => ({ ...use, group })));
}

/** For each unavailable address, the reason why. */
async function obstaclesOf(context: AdminContext, claim: Claim, survey: Survey): Promise<Map<string, Problem>> {
  const obstacles = new Map<string, Problem>();
  for (const use of survey.uses) {
    const obstacle = obstacleOf(use, claim, survey);
    if (obstacle !== undefined && (use.state === 'taken' || !obstacles.has(use.address)))
      obstacles.set(use.address, obstacle);
  }
  for (const each of survey.silent) {
    if (claim.addresses.every((address) => obstacles.has(address))) break;
    // The write would wait for the same copy, and must not follow a claim that it has missed.
    if (each.group.name === claim.storageGroup) throw each.problem;
    for (const address of await cachedIn(context, each, claim.addresses))
      obstacles.set(address, addressTaken(address, each.group));
  }
  return obstacles;
}

/** A mailbox is between two storage groups if the source has let it go and the target still expects it. */
function obstacleOf(use: Survey['uses'][number], claim: Claim, { uses, silent }: Survey): Problem | undefined {
  const { address, state, group, guid, storageGroup: other } = use;
  if (state === 'taken') return group.name === claim.storageGroup ? undefined : addressTaken(address, group);
  if (state === 'claimed') return beingTaken(address);
  const unheard = silent.find((each) => each.group.name === other);
  if (unheard !== undefined) return addressUnsure(address, unheard, 'a mailbox with that address was being moved');
  if (state === 'left') return undefined;
  const atSource = uses.find((each) => each.address === address && each.group.name === other);
  if (atSource?.state === 'taken') return addressTaken(address, atSource.group);
  const hasLeft = atSource?.state === 'left' && atSource.guid === guid && atSource.storageGroup === group.name;
  if (!hasLeft) return undefined;
  return new Problem(
    'AddressTaken',
    `Cannot use ${address}: a mailbox that is being moved to ${group.identity} has it.`,
  );
}

function beingTaken(address: string): Problem {
  const state = 'it is currently being assigned to a recipient in another storage group';
  return temporaryProblem(
    'AddressTaken',
    `Cannot use ${address}: ${state}. If that fails, it is free within two minutes.`,
  );
}

function isAccepted({ acceptedDomains }: AdminContext, address: string): boolean {
  return acceptedDomains.some((each) => canonicalDomain(each) === domainOf(address));
}

/** The error for an address outside the accepted domains, whose mail would never be routed here. */
function notAccepted(address: string, accepted: readonly string[]): Problem {
  return new Problem(
    'DomainNotAccepted',
    `Cannot use ${address}: ${domainOf(address)} is not an accepted domain. Accepted: ${accepted.join(', ')}.`,
  );
}
