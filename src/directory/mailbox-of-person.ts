/**
 * The mailbox of somebody whom a directory of people knows. It is the first one that has any of his addresses: so
 * people may get new names there. Whoever has none gets one, with his first mail or his first login. It has no
 * password of its own: the directory goes on checking that.
 */
import { sha256 } from '../base/checksum.ts';
import { isProblem, Problem } from '../base/problem.ts';
import { canonicalAddress, canonicalDomain, parseAddress } from '../mail/address.ts';
import { askForMailbox, type FoundMailbox } from './address-question.ts';
import type { CopyFinder } from './copy-finder.ts';
import { copyMethods, encodeBody } from './copy-protocol.ts';
import { askAllGroups, type KnownGroups } from './known-groups.ts';
import { directoryLimits } from './limits.ts';
import type { PeopleDirectory, Person } from './people-directory.ts';

export interface MailboxOfPersonParts extends KnownGroups {
  readonly purpose: 'mail' | 'login';
  readonly people: PeopleDirectory;
  readonly acceptedDomains: readonly string[];
  /** What is known without asking a copy, if anything is. */
  readonly recall?: (address: string) => FoundMailbox | undefined;
}

/**
 * `wanted`: the address that led to the person. `unknown`: none of his addresses is in a domain of ours; `undecided`:
 * no copy can say it now. Problem('DirectoryAmbiguous' | 'DirectoryAway')
 */
export async function mailboxOfPerson(
  parts: MailboxOfPersonParts,
  person: Person,
  wanted: string,
): Promise<FoundMailbox | 'unknown' | 'undecided'> {
  const addresses = addressesHere(parts, person);
  const [primary] = addresses;
  if (primary === undefined) return 'unknown';
  const ask = () => askForMailbox(parts.finders, addresses, directoryLimits.lookupWaitMs);
  const found = recalled(parts, addresses) ?? (await askAllGroups(parts, ask, (answer) => answer === 'unknown'));
  if (typeof found === 'object') {
    await mustBeHis(parts, person, found.address, wanted);
    return found;
  }
  if (found === 'undecided') return found;
  await mustBeHis(parts, person, primary, wanted);
  return makeMailbox(parts.finders, primary, person.displayName);
}

function addressesHere({ acceptedDomains }: MailboxOfPersonParts, { addresses }: Person): readonly string[] {
  const ours = new Set(acceptedDomains.map(canonicalDomain));
  return addresses.filter((address) => ours.has(canonicalDomain(parseAddress(address)?.domain ?? '')));
}

function recalled({ recall }: MailboxOfPersonParts, addresses: readonly string[]): FoundMailbox | undefined {
  for (const address of addresses) {
    const found = recall?.(address);
    if (found !== undefined) return found;
  }
  return undefined;
}

/**
 * Two entries may claim one address by mistake: then neither gets into the other's mailbox. Mail to somebody's primary
 * address is for him without a question, or a group of a thousand would cost as many.
 */
async function mustBeHis(
  { people, purpose }: MailboxOfPersonParts,
  person: Person,
  address: string,
  wanted: string,
): Promise<void> {
  const certain = purpose === 'mail' ? [wanted, person.addresses[0] ?? ''] : [wanted];
  if (certain.some((each) => canonicalAddress(each) === canonicalAddress(address))) return;
  const owner = await people.resolve(address);
  if (owner?.kind === 'person' && owner.person.id === person.id) return;
  throw new Problem(
    'DirectoryAmbiguous',
    `Cannot say whose mailbox ${address} is: ${person.id} has the address, and so has another entry of the directory. Take it from one of them.`,
    { temporary: true },
  );
}

/**
 * Two hubs may do it at once. Both take the same storage group, and there the second one finds it made. `unknown` was
 * the answer of all storage groups before.
 */
async function makeMailbox(
  finders: readonly CopyFinder[],
  address: string,
  displayName: string,
): Promise<FoundMailbox | 'undecided'> {
  const sorted = finders.toSorted((left, right) => (left.storageGroup < right.storageGroup ? -1 : 1));
  const place = sha256(Buffer.from(canonicalAddress(address))).readUInt32BE() % Math.max(1, sorted.length);
  const finder = sorted[place];
  const copy = finder?.active();
  if (finder === undefined || copy === undefined) return 'undecided';
  const name = displayName.slice(0, directoryLimits.maxDisplayNameCharacters);
  const question = encodeBody({ address, displayName: name, credential: null });
  try {
    await copy.rpc.ask(copyMethods.createMailbox, question, directoryLimits.askTimeoutMs);
  } catch (error) {
    if (!isProblem(error)) throw error;
    if (error.code !== 'MailboxExists') return 'undecided';
  }
  return { finder, address };
}
