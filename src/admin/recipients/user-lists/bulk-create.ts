/**
 * Creates many mailboxes. The whole list is validated first. Existing mailboxes only gain the addresses that they lack,
 * so a list can be run again after a failure or with new users.
 */

import { abbreviatedList, isProblem, Problem } from '../../../base/problem.ts';
import { directoryLimits } from '../../../copy-api/limits.ts';
import { recipientMethods } from '../../../copy-api/recipients/recipient-methods.ts';
import { canonicalAddress, canonicalDomain } from '../../../mail/address.ts';
import { MAX_ALIASES } from '../../../mail/limits.ts';
import { domainOf } from '../../../mail/transit/outgoing/outgoing.ts';
import type { AdminContext } from '../../context.ts';
import { askEach } from '../../each-storage-group.ts';
import { type CapacityField, mustAllFit } from '../../hosting/domain-use.ts';
import { findStorageGroup, type StorageGroup, storageGroupsOf } from '../../objects.ts';
import { claimIfPossible, type Place, planPlaces } from '../../placement/place-mailboxes.ts';
import { addressTaken, cachedIn } from '../addresses/cached-addresses.ts';
import { withAddresses } from '../addresses/claimed-addresses.ts';
import { applyChange } from '../change-mailbox.ts';
import { groupsIn } from '../groups.ts';
import { mailboxesAmong } from '../mailbox-lists.ts';
import { setLimits } from '../mailbox-rows.ts';
import {
  addressesOf,
  createMailbox,
  type FoundMailbox,
  type ListedMailbox,
  mailboxesIn,
  mayLogIn,
} from '../mailboxes.ts';
import { refuseShortPasswords, updatePasswords, warnOfOpenAccounts } from './import-passwords.ts';
import { type ListedUser, refuseUserList, type UserList } from './user-list.ts';

/** Each password hash occupies a processor. */
const AT_ONCE = 4;

interface Plan extends Place {
  readonly person: ListedUser;
  /** Set if the mailbox already exists. */
  readonly known: ListedMailbox | undefined;
  /** Further addresses that are missing. */
  readonly added: readonly string[];
}

/**
 * Returns the mailboxes that were created or changed. Throws Problem('ListInvalid'), or the error that stopped it, with
 * how far it got.
 */
export async function makeMailboxes(
  context: AdminContext,
  { people, unused, notes }: UserList,
  { storageGroup, updatesPasswords }: { storageGroup: string | undefined; updatesPasswords: boolean },
): Promise<readonly FoundMailbox[]> {
  if (context.caller.domains !== undefined && people.some((person) => person.storageGroup !== undefined))
    refuseUserList(['your role may not choose storage groups, so remove the column StorageGroup']);
  const plans = await planOf(context, people, storageGroup);
  await refuseShortPasswords(context, updatesPasswords ? plans : plans.filter(({ known }) => known === undefined));
  const needed = plans.filter(({ known, added }) => known === undefined || added.length > 0);
  const roomOf = await mustAllFit(
    context,
    plans.flatMap(({ known, person }) => (known === undefined ? person : [])),
  );
  if (unused.length > 0) context.reportProgress(`Not used: the columns ${unused.join(', ')}`);
  for (const note of notes) context.reportProgress(`Warning: ${note}`);
  warnOfOpenAccounts(context, plans);
  const kept = plans.filter(hasOtherLimits).map(({ person }) => person.address);
  if (kept.length > 0)
    context.reportProgress(
      `Not used: the quota of ${abbreviatedList(kept, 1)}, whose mailbox already exists. Set-Mailbox changes it`,
    );
  const made: FoundMailbox[] = [];
  const make = (plan: Plan) => carryOut(context, plan, roomOf(plan.group, plan.person.address));
  try {
    for (let first = 0; first < needed.length; first += directoryLimits.claimsAtOnce) {
      if (first > 0) context.reportProgress(`${made.length} of ${needed.length} mailboxes`);
      const some = await claimIfPossible(context, needed.slice(first, first + directoryLimits.claimsAtOnce));
      for (const [, same] of Map.groupBy(some, ({ group }) => group.name))
        await withAddresses(context, { group: same[0]!.group, needed: same.flatMap(newAddressesOf) }, async () => {
          for (let start = 0; start < same.length; start += AT_ONCE)
            made.push(...(await Promise.all(same.slice(start, start + AT_ONCE).map(make))));
        });
    }
  } catch (error) {
    if (!isProblem(error)) throw error;
    const state = `${made.length} of ${needed.length} mailboxes exist. Run the command again to continue`;
    throw new Problem(error.code, `${error.message} ${state}.`, { temporary: error.temporary, cause: error });
  }
  if (updatesPasswords) await updatePasswords(context, plans);
  const there = people.length - needed.length;
  if (there > 0) context.reportProgress(`${there} of ${people.length} already existed`);
  const places = new Map(plans.map(({ known, address }, place) => [known?.address ?? address, place]));
  return made.sort((one, other) => (places.get(one.mailbox.address) ?? 0) - (places.get(other.mailbox.address) ?? 0));
}

function newAddressesOf({ known, address, added }: Plan): readonly string[] {
  return known === undefined ? [address, ...added] : added;
}

/** Problem('ListInvalid') */
async function planOf(
  context: AdminContext,
  people: readonly ListedUser[],
  storageGroup: string | undefined,
): Promise<readonly Plan[]> {
  const document = await context.register();
  const { answers, silent } = await askEach(storageGroupsOf(document), async (group) => {
    return { groups: await groupsIn(context, [group]), mailboxes: await mailboxesIn(context, [group]) };
  });
  const wanted = people.flatMap(({ address, others }) => [address, ...others]);
  for (const each of silent) {
    const [taken] = await cachedIn(context, each, wanted);
    if (taken !== undefined) throw addressTaken(taken, each.group);
  }
  const distributionGroups = answers.flatMap(({ groups }) => groups);
  const owners = ownersOf([...answers.flatMap(({ mailboxes }) => mailboxes), ...distributionGroups]);
  const accepted = new Set(context.acceptedDomains.map(canonicalDomain));
  const faults: string[] = [];
  const plans = people.flatMap((person) => {
    const { address, others, line } = person;
    const owner = owners.get(canonicalAddress(address));
    const isGroup = distributionGroups.some((group) => group === owner);
    const fault =
      foreignOf([address, ...others], accepted) ?? (isGroup ? `${address} is a group` : takenOf(others, owners, owner));
    if (fault !== undefined) faults.push(`line ${line}: ${fault}`);
    const added = others.filter((other) => !owners.has(canonicalAddress(other)));
    if ((owner?.mailbox.otherAddresses?.length ?? 0) + added.length > MAX_ALIASES)
      faults.push(`line ${line}: a mailbox may have at most ${MAX_ALIASES} aliases`);
    try {
      const named = person.storageGroup ?? storageGroup;
      const group = owner?.group ?? (named === undefined ? undefined : findStorageGroup(document, named));
      return [{ person, address, group, known: owner?.mailbox, added }];
    } catch (error) {
      if (!isProblem(error)) throw error;
      faults.push(`line ${line}: ${error.message.replace(/\.$/, '')}`);
      return [];
    }
  });
  refuseUserList(faults);
  await refuseHiddenOwners(
    context,
    wanted.filter((each) => !owners.has(canonicalAddress(each))),
  );
  const fresh = plans.filter(({ known }) => known === undefined);
  const places = new Map((await planPlaces(context, document, fresh)).map((place, index) => [fresh[index], place]));
  return plans.map((plan) => ({ ...plan, ...(places.get(plan) ?? { group: plan.group!, isChosen: false }) }));
}

/**
 * A domain administrator's lists lack the recipients of other domains, which may have an alias in hers. A silent
 * storage group was checked by the hubs' caches. Problem('ListInvalid')
 */
async function refuseHiddenOwners(context: AdminContext, addresses: readonly string[]): Promise<void> {
  if (context.caller.domains === undefined) return;
  const { answers } = await askEach(storageGroupsOf(await context.register()), async (group) => {
    const taken: string[] = [];
    for (const address of addresses) if ((await mayLogIn(context, group, address)) !== undefined) taken.push(address);
    return taken;
  });
  refuseUserList(answers.flat().map((address) => `${address} is in use`));
}

function hasOtherLimits({ person: { limits }, known }: Plan): boolean {
  const quota = known?.quota;
  if (quota === undefined || limits === undefined) return false;
  return Object.entries(limits).some(([name, value]) => value !== quota[name as keyof typeof limits]);
}

type Owners = ReadonlyMap<string, FoundMailbox>;

/** Maps every address to its owner. */
function ownersOf(all: readonly FoundMailbox[]): Owners {
  return new Map(
    all.flatMap((found) => addressesOf(found.mailbox).map((each) => [canonicalAddress(each), found] as const)),
  );
}

function foreignOf(addresses: readonly string[], accepted: ReadonlySet<string>): string | undefined {
  const foreign = addresses.find((each) => !accepted.has(domainOf(each)));
  return foreign && `the domain of ${foreign} is not an accepted one`;
}

function takenOf(others: readonly string[], owners: Owners, self: FoundMailbox | undefined): string | undefined {
  for (const other of others) {
    const owner = owners.get(canonicalAddress(other));
    if (owner !== undefined && owner !== self) return `${other} belongs to ${owner.mailbox.address}`;
  }
  return undefined;
}

async function carryOut(
  context: AdminContext,
  { person, group, known, added }: Plan,
  within: CapacityField,
): Promise<FoundMailbox> {
  const mailbox = known ?? (await makeOne(context, group, person, within));
  const { address, otherAddresses = [] } = mailbox;
  if (added.length > 0)
    await context.askActiveCopy(group.name, recipientMethods.renameMailbox, { address, change: { added } });
  return { group, mailbox: { ...mailbox, otherAddresses: [...otherAddresses, ...added] } };
}

async function makeOne(
  context: AdminContext,
  group: StorageGroup,
  { address, displayName, password, isLocked, limits }: ListedUser,
  within: CapacityField,
): Promise<ListedMailbox> {
  const credential = password === undefined ? null : await context.loginCredential(password);
  const listed = { ...within, quotaBytes: limits?.storageBytes };
  // A locked user gets the password together with the lock, so that an interruption leaves no open account.
  const first = { address, displayName, credential: isLocked ? null : credential };
  const mailbox = await createMailbox(context, group, first, listed);
  if (limits !== undefined) await setLimits(context, group, { address, limits }, within);
  if (!isLocked) return mailbox;
  await applyChange(context, { group, mailbox }, { lock: { address, isLocked }, credential: { address, credential } });
  const found = await mailboxesAmong(context, group, [mailbox.guid]);
  return found.find(({ guid }) => guid === mailbox.guid) ?? mailbox;
}
