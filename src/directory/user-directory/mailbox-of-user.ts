/**
 * Finds the mailbox of a directory user: the one bound to the user's identity, or else the first that has one of the
 * addresses and no other owner, which is then bound. Otherwise the first mail or login creates one, without a local
 * password. The mailbox also learns the user's aliases (directory-aliases.ts).
 */
import { isProblem, type Problem, temporaryProblem } from '../../base/problem.ts';
import { call } from '../../base/wire/method.ts';
import type { CopyFinder } from '../../copy-api/client/copy-finder.ts';
import { tryActive } from '../../copy-api/client/try-active.ts';
import { directoryLimits } from '../../copy-api/limits.ts';
import { claimMethods } from '../../copy-api/recipients/claim-methods.ts';
import { recipientMethods } from '../../copy-api/recipients/recipient-methods.ts';
import { canonicalAddress } from '../../mail/address.ts';
import { askAllGroups, type KnownGroups } from '../known-groups.ts';
import { askForMailbox, type FoundMailbox, listing } from '../locator.ts';
import { belongsToAnother, entryNow, ownerNow } from './address-reassignment.ts';
import { addressesHere, changedAliases, recordAliases } from './directory-aliases.ts';
import { domainCapacity, type LimitedDomains } from './domain-capacity.ts';
import { askForHolders, changeIdentity, type FoundHolder, type Holders } from './identity-requests.ts';
import type { DirectoryUser, UserDirectory } from './user-directory.ts';

export interface MailboxOfUserParts extends KnownGroups, LimitedDomains {
  readonly purpose: 'mail' | 'login';
  /** The user reads mail elsewhere, and gets no new mailbox. */
  readonly isElsewhere?: boolean;
  readonly people: UserDirectory;
  readonly acceptedDomains: readonly string[];
  /** Looks the address up in the cached lists, without a request to a copy. */
  readonly recall?: (address: string) => FoundMailbox | undefined;
}

/**
 * `wanted`: the address that led to the user. `unknown`: the user has no address in our domains, or reads mail
 * elsewhere. `undecided`: no copy can respond now. Problem('DirectoryAmbiguous' | 'DirectoryAway' | 'DomainFull')
 */
export async function mailboxOfUser(
  parts: MailboxOfUserParts,
  person: DirectoryUser,
  wanted: string,
): Promise<FoundMailbox | 'unknown' | 'undecided'> {
  const addresses = addressesHere(parts, person);
  if (addresses.length === 0) return 'unknown';
  const request = { identity: person.identity ?? null, addresses };
  const waitMs = recalled(parts, addresses) === undefined ? directoryLimits.lookupWaitMs : 0;
  const isBoundToHim = ({ identity }: FoundHolder): boolean => identity === person.identity;
  const isNew = (response: Holders) => response.isWhole && response.own === undefined;
  const ask = async () => {
    // Nearly every mailbox has its user's primary address.
    const listed = listing(parts.finders, addresses);
    const near = listed.length < parts.finders.length ? await askForHolders(listed, request, waitMs) : undefined;
    const isHis = near?.own !== undefined && near.holders.some(isBoundToHim);
    return isHis ? near : await askForHolders(parts.finders, request, waitMs);
  };
  const isByAddress = person.login === 'never' || (person.identity === undefined && parts.purpose === 'mail');
  const found = isByAddress ? undefined : await askAllGroups(parts, ask, isNew);
  if (found === 'undecided') return found;
  const mailbox = await (found === undefined
    ? mailboxByAddress(parts, person, { addresses, wanted })
    : mailboxByIdentity(parts, person, { addresses, wanted }, found));
  if (typeof mailbox === 'object') await updateAliases(parts, person, mailbox, found?.holders ?? []);
  return mailbox;
}

/** `holders` usually contains the mailbox, so checking an up-to-date record costs no request. */
async function updateAliases(
  parts: MailboxOfUserParts,
  person: DirectoryUser,
  mailbox: FoundMailbox,
  holders: readonly FoundHolder[],
): Promise<void> {
  const { finder, address } = mailbox;
  const isIt = (each: FoundHolder) =>
    each.finder === finder && canonicalAddress(each.address) === canonicalAddress(address);
  const found = holders.some(isIt)
    ? { holders }
    : await askForHolders([finder], { identity: null, addresses: [address] }, 0);
  const recorded = found.holders.find(isIt)?.aliases;
  if (changedAliases(parts, person, recorded) === undefined) return;
  // Only a fresh response counts: hosts that have cached different ones would keep undoing each other's record.
  const fresh = (await entryNow(parts.people, person.addresses[0] ?? ''))?.person;
  const aliases = fresh?.id === person.id ? changedAliases(parts, fresh, recorded) : undefined;
  if (aliases !== undefined) await recordAliases(parts.finders, mailbox, aliases);
}

async function mailboxByIdentity(
  parts: MailboxOfUserParts,
  person: DirectoryUser,
  { addresses, wanted }: Names,
  found: Holders,
): Promise<FoundMailbox | 'unknown' | 'undecided'> {
  const holders = await withoutFormerOwners(parts, person, found.holders);
  const taken = new Set(
    holders.filter((each) => belongsToAnother(each, person.identity)).map(({ address }) => address),
  );
  const his = { addresses: addresses.filter((address) => !taken.has(address)), wanted };
  if (found.own !== undefined) return underHisName(parts, person, { ...found, own: found.own, holders });
  // The user's mailbox may be in the storage group that does not respond. Mail is still accepted during a failover.
  if (!found.isWhole) return recalled(parts, his.addresses) ?? 'undecided';
  if (his.addresses.length === 0) throw anothers(person, addresses[0] ?? '');
  return bindFirst(
    parts,
    person,
    his,
    holders.find(({ address }) => !taken.has(address)),
  );
}

interface Names {
  /** The user's addresses in our domains; at least one. */
  readonly addresses: readonly string[];
  readonly wanted: string;
}

/** Removes the user's addresses from their former owners, and returns the holders that remain. */
async function withoutFormerOwners(
  { people }: MailboxOfUserParts,
  { identity }: DirectoryUser,
  holders: readonly FoundHolder[],
): Promise<readonly FoundHolder[]> {
  const left: FoundHolder[] = [];
  for (const holder of holders) {
    const isLost =
      identity !== undefined &&
      belongsToAnother(holder, identity) &&
      (await ownerNow(people, holder.address)) === identity;
    if (!isLost || !(await changeIdentity('release', holder, holder.identity ?? ''))) left.push(holder);
  }
  return left;
}

/** A mailbox that has none of its user's addresses any more gets the first free one. */
async function underHisName(
  parts: MailboxOfUserParts,
  person: DirectoryUser,
  { own, holders, isWhole }: Holders & { readonly own: FoundMailbox },
): Promise<FoundMailbox> {
  const { identity = '' } = person;
  const address = addressesHere(parts, person).find((each) => !holders.some((holder) => holder.address === each));
  if (!isWhole || address === undefined || holders.some((holder) => holder.identity === identity)) return own;
  if ((await ownerNow(parts.people, address)) !== identity) return own;
  const renamed = { finder: own.finder, address };
  const within = await domainCapacity(parts, renamed);
  if (within === 'undecided') return own;
  const rename = () => changeIdentity('rename', renamed, identity, within);
  return (await whileClaimed(parts.finders, renamed, rename)) === true ? renamed : own;
}

/** For a user without a bound mailbox. `holder`: the first mailbox with one of the user's addresses. */
async function bindFirst(
  parts: MailboxOfUserParts,
  person: DirectoryUser,
  { addresses: [primary = ''], wanted }: Names,
  holder: FoundHolder | undefined,
): Promise<FoundMailbox | 'unknown' | 'undecided'> {
  const { identity } = person;
  if (holder === undefined && parts.isElsewhere === true) return 'unknown';
  await mustBeHis(parts, person, holder?.address ?? primary, wanted);
  // A remembered login must neither open nor create a mailbox at an address that has passed to a newcomer.
  if (parts.purpose === 'login' && identity !== undefined) {
    const owner = await ownerNow(parts.people, holder?.address ?? primary);
    if (owner !== undefined && owner !== identity) return 'unknown';
  }
  const found = holder ?? (await makeMailbox(parts, primary, person.displayName));
  if (found === 'undecided') return found;
  const mailbox = { finder: found.finder, address: found.address };
  if (identity === undefined || holder?.isLocal === true) return mailbox;
  // Binding an existing mailbox is permanent, so it needs a fresh response from the directory.
  if (holder !== undefined && (await ownerNow(parts.people, holder.address)) !== identity) return mailbox;
  return (await changeIdentity('bind', mailbox, identity)) ? mailbox : 'undecided';
}

function anothers({ id, identity }: DirectoryUser, address: string): Problem {
  const next =
    identity === undefined
      ? 'Let -User read objectGUID or entryUUID.'
      : 'Test-LdapDirectory shows who has the address.';
  return temporaryProblem(
    'DirectoryAmbiguous',
    `Cannot give ${id} the mailbox ${address}: it belongs to another user. ${next}`,
  );
}

async function mailboxByAddress(
  parts: MailboxOfUserParts,
  person: DirectoryUser,
  { addresses, wanted }: Names,
): Promise<FoundMailbox | 'unknown' | 'undecided'> {
  const [primary = ''] = addresses;
  const ask = () => askForMailbox(parts.finders, addresses, directoryLimits.lookupWaitMs);
  const found = recalled(parts, addresses) ?? (await askAllGroups(parts, ask, (response) => response === 'unknown'));
  if (typeof found === 'object') {
    await mustBeHis(parts, person, found.address, wanted);
    return found;
  }
  if (found === 'undecided' || parts.isElsewhere === true) return found;
  await mustBeHis(parts, person, primary, wanted);
  return makeMailbox(parts, primary, person.displayName);
}

function recalled({ recall }: MailboxOfUserParts, addresses: readonly string[]): FoundMailbox | undefined {
  for (const address of addresses) {
    const found = recall?.(address);
    if (found !== undefined) return found;
  }
  return undefined;
}

/**
 * If two entries claim one address by mistake, neither gets into the other's mailbox. Mail to a user's primary address
 * skips this check, or a group of a thousand would cost as many requests.
 */
async function mustBeHis(
  { people, purpose }: MailboxOfUserParts,
  person: DirectoryUser,
  address: string,
  wanted: string,
): Promise<void> {
  const certain = purpose === 'mail' ? [wanted, person.addresses[0] ?? ''] : [wanted];
  if (certain.some((each) => canonicalAddress(each) === canonicalAddress(address))) return;
  const owner = await people.resolve(address);
  if (owner?.kind === 'person' && owner.person.id === person.id) return;
  throw temporaryProblem(
    'DirectoryAmbiguous',
    `Cannot determine whose mailbox ${address} is: ${person.id} has the address, and so has another entry of the directory. Remove it from one of them.`,
  );
}

/**
 * Creates the mailbox, after all storage groups have reported that they do not have it. Two hubs may do so at once.
 * Both choose the same storage group, where the second finds that it exists.
 */
async function makeMailbox(
  parts: MailboxOfUserParts,
  address: string,
  displayName: string,
): Promise<FoundMailbox | 'undecided'> {
  const place = await chooseStorageGroup(parts, address);
  if (place === 'undecided') return place;
  if (place.isMade) return place.mailbox;
  const { finder } = place.mailbox;
  const copy = finder.active();
  if (copy === undefined) return 'undecided';
  const name = displayName.slice(0, directoryLimits.maxDisplayNameCharacters);
  const within = await domainCapacity(parts, { finder, address });
  if (within === 'undecided') return within;
  return whileClaimed(parts.finders, place.mailbox, async () => {
    try {
      await call(copy.rpc, recipientMethods.createMailbox, { address, displayName: name, credential: null, ...within });
    } catch (error) {
      if (!isProblem(error) || error.code === 'DomainFull') throw error;
      if (error.code !== 'MailboxExists') return 'undecided';
    }
    return { finder, address };
  });
}

/**
 * Runs `write` while this front end holds the claim for the address (store/recipients/address-claims.ts). `undecided`:
 * a recipient of another storage group has or claims the address, or a copy does not respond.
 */
async function whileClaimed<T>(
  finders: readonly CopyFinder[],
  { finder, address }: FoundMailbox,
  write: () => Promise<T>,
): Promise<T | 'undecided'> {
  if (finders.length === 1) return await write();
  const claim = { addresses: [address], storageGroup: finder.storageGroup };
  const responses = await Promise.all(finders.map((each) => tryActive(each, claimMethods.claim, claim)));
  try {
    const isFree = responses.every((uses, index) =>
      uses?.every(({ state }) => state === 'left' || (state === 'taken' && finders[index] === finder)),
    );
    return isFree ? await write() : 'undecided';
  } finally {
    const holders = finders.filter((_finder, index) => responses[index] !== undefined);
    await Promise.all(holders.map((each) => tryActive(each, claimMethods.release, claim)));
  }
}

/**
 * Chooses the storage group of a new mailbox. All front ends must reach the same choice. `isMade`: another front end
 * has created the mailbox meanwhile. The host logs why it cannot choose.
 */
async function chooseStorageGroup(
  { finders, place }: KnownGroups,
  address: string,
): Promise<{ readonly mailbox: FoundMailbox; readonly isMade: boolean } | 'undecided'> {
  let chosen: string | undefined;
  try {
    chosen = await place?.(address);
  } catch (error) {
    if (!isProblem(error)) throw error;
    return 'undecided';
  }
  const finder = chosen === undefined ? finders[0] : finders.find((each) => each.storageGroup === chosen);
  // The choice may have taken as long as a failover, in which an earlier claim for the address was forgotten.
  const found = chosen === undefined ? 'unknown' : await askForMailbox(finders, [address], 0);
  if (typeof found === 'object') return { mailbox: found, isMade: true };
  return finder === undefined || found === 'undecided' ? 'undecided' : { mailbox: { finder, address }, isMade: false };
}
