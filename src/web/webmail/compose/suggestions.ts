/** Completes addresses from the user's mail (recipients, then senders), contacts and the global address list. */
import { useEffect, useRef } from 'preact/hooks';
import { cacheOf } from '../client/accounts.ts';
import { ownAccountId, request } from '../client/jmap.ts';
import { useObserved, Value } from '../client/observable.ts';
import type { Email, EmailAddress, GetResponse } from '../client/types.ts';
import type { Group } from '../collections/groups.ts';
import { useAddressListMatches, useContactMatches, useGroupMatches } from '../collections/people.ts';
import { isValidAddress, matchAddresses, uniqueAddresses } from './draft/addresses.ts';
import { composeLimits } from './draft/limits.ts';

const FIELDS = { sent: ['to', 'cc', 'bcc'], inbox: ['from'] } as const;
const known = new Value<readonly EmailAddress[]>([]);
let hasRecent = false;

export function rememberAddresses(addresses: readonly EmailAddress[]): void {
  known.set(uniqueAddresses([...addresses.filter(({ name }) => name), ...known.value, ...addresses]));
}

async function addressesIn(role: keyof typeof FIELDS, text: string): Promise<EmailAddress[]> {
  const [accountId, properties] = [ownAccountId(), FIELDS[role]];
  const inMailbox = cacheOf(accountId).withRole(role)?.id;
  if (inMailbox === undefined) return [];
  const filter = { inMailbox, ...(text !== '' && { [properties[0]]: text }) };
  const limit = text === '' ? composeLimits.recentEmails : composeLimits.searchedEmails;
  const responses = await request([
    ['Email/query', { accountId, filter, limit, sort: [{ property: 'receivedAt', isAscending: false }] }, 'ids'],
    ['Email/get', { accountId, properties, '#ids': { resultOf: 'ids', name: 'Email/query', path: '/ids' } }, 'emails'],
  ]);
  const { list } = responses.get<GetResponse<Email>>('emails');
  return list.flatMap((email) => properties.flatMap((name) => email[name] ?? []));
}

async function load(text: string): Promise<void> {
  const found = (await Promise.all([addressesIn('sent', text), addressesIn('inbox', text)])).flat();
  const usable = found.filter((address) => isValidAddress(address) && !/^(do-?not|no)-?reply/i.test(address.email));
  known.set(uniqueAddresses([...known.value, ...usable]));
}

/** Results are appended, so the highlighted suggestion never changes just before a key press. */
export function useRecipientSuggestions(typed: string, chosen: readonly EmailAddress[]): (EmailAddress | Group)[] {
  const order = useRef<string[]>([]);
  const groups = useGroupMatches(typed).filter(({ addresses }) => uniqueAddresses(addresses, chosen).length > 0);
  const found = new Map([...groups, ...useSuggestions(typed, chosen)].map((each) => [suggestionKey(each), each]));
  order.current = [...new Set([...order.current.filter((key) => found.has(key)), ...found.keys()])];
  return order.current.map((key) => found.get(key)!);
}

export function suggestionKey(suggestion: EmailAddress | Group): string {
  return 'email' in suggestion ? suggestion.email : `${suggestion.label} ${suggestion.addresses[0]?.email}`;
}

function useSuggestions(typed: string, chosen: readonly EmailAddress[]): EmailAddress[] {
  const shown = useRef<EmailAddress[]>([]);
  const colleagues = useAddressListMatches(typed).map(({ name, address: email }) => ({
    name: name === email ? null : name,
    email,
  }));
  const people = [...useContactMatches(typed).filter(isValidAddress), ...colleagues];
  const matches = matchAddresses([...shown.current, ...useMailMatches(typed, chosen), ...people], typed);
  shown.current = uniqueAddresses(matches, chosen).slice(0, composeLimits.suggestions);
  return shown.current;
}

function useMailMatches(typed: string, chosen: readonly EmailAddress[]): EmailAddress[] {
  const matches = uniqueAddresses(matchAddresses(useObserved(known).value, typed), chosen);
  useEffect(() => {
    if (typed !== '' && !hasRecent) load('').catch(console.warn);
    hasRecent ||= typed !== '';
    if (typed.length < 3 || typed.length > composeLimits.addressCharacters || matches.length > 0) return undefined;
    const timer = setTimeout(() => void load(typed).catch(console.warn), composeLimits.searchDelayMs);
    return () => clearTimeout(timer);
  }, [typed]);
  return matches.slice(0, composeLimits.suggestions);
}
