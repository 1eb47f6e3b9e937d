/**
 * Holds what DNS answers against a wanted record. It goes by the meaning and not by the letter: an SPF record with
 * further senders or a stricter DMARC policy passes.
 */
import { AddressSet } from '../../base/wire/address-set.ts';
import { dkimName, isPublished } from '../../mail/transit/dkim-key.ts';
import type { DnsRecord } from './dns-records.ts';
import type { InternetFacts } from './internet-facts.ts';
import type { DnsLookup, RecordType } from './internet-probes.ts';

export interface Finding {
  /** `harmless`: it differs, and may be meant so · `harmful`: it stops mail, even if the record is optional. */
  readonly kind: 'missing' | 'wrong' | 'harmless' | 'harmful' | 'unknown';
  readonly state: string;
  /** Absent: to publish the wanted record. */
  readonly next?: string;
}

export interface DnsView {
  readonly facts: InternetFacts;
  readonly domain: string;
  readonly lookUp: DnsLookup;
  readonly spfResults: (addresses: readonly string[]) => Promise<readonly string[]>;
}

/** Ends the check of one record. */
class NoAnswer extends Error {}

type Ask = (name: string, type: RecordType) => Promise<readonly string[]>;
type Look = DnsView & { readonly ask: Ask };

const MISSING: Finding = { kind: 'missing', state: 'the record is missing' };
const SHOWN_CHARACTERS = 200;

/** Undefined: DNS has it. */
export async function checkRecord(wanted: DnsRecord, view: DnsView): Promise<Finding | undefined> {
  const ask: Ask = async (name, type) => (await view.lookUp(name, type)) ?? Promise.reject(new NoAnswer(name));
  try {
    return await checks[wanted.type](wanted, { ...view, ask });
  } catch (error) {
    if (!(error instanceof NoAnswer)) throw error;
    const next = 'Check the name servers of the domain and the resolver of this host, then test again';
    return { kind: 'unknown', state: `DNS does not answer for ${error.message}`, next };
  }
}

const checks: Readonly<Record<RecordType, (wanted: DnsRecord, look: Look) => Promise<Finding | undefined>>> = {
  A: checkAddress,
  AAAA: checkAddress,
  CNAME: checkAlias,
  MX: checkExchangers,
  TXT: checkText,
  SRV: (wanted, look) => checkAmong(wanted, look, (value) => value.split(' ').slice(2).join(' ')),
  PTR: (wanted, look) => checkAmong(wanted, look, (value) => value),
};

function has(values: readonly string[]): string {
  return `DNS has ${values.join(', ').slice(0, SHOWN_CHARACTERS)}`;
}

async function checkAmong({ name, type, value }: DnsRecord, { ask }: Look, meaning: (value: string) => string) {
  const found = await ask(name, type);
  if (found.length === 0) return MISSING;
  return found.map(meaning).includes(meaning(value)) ? undefined : ({ kind: 'wrong', state: has(found) } as const);
}

async function addressesAt(name: string, ask: Ask): Promise<readonly string[]> {
  return (await Promise.all([ask(name, 'A'), ask(name, 'AAAA')])).flat();
}

/** An address too many is as bad as one too few: clients and certificate authorities try it. */
async function checkAddress({ purpose, name, value }: DnsRecord, { ask, facts }: Look): Promise<Finding | undefined> {
  const found = await addressesAt(name, ask);
  if (found.length === 0) return MISSING;
  const strangers = (ours: readonly string[]) => found.filter((address) => !new AddressSet(ours).has(address));
  if (new AddressSet(found).has(value)) {
    const others = purpose === 'Server' ? strangers(facts.addresses) : [];
    if (others.length === 0) return undefined;
    const next = 'Remove that record, or list all addresses in Set-InternetConfig -PublicAddresses';
    return { kind: 'wrong', state: `${has(others)} too, which is not an address of this server`, next };
  }
  const { publicAddresses, sendingAddresses } = facts.settings;
  if (![...publicAddresses, ...sendingAddresses].includes(value) || strangers(facts.ownAddresses).length > 0)
    return { kind: 'wrong', state: has(found) };
  const next = 'Name a resolver that has the public view with Set-InternetConfig -DnsServers';
  return { kind: 'unknown', state: `${has(found)}, an internal address: this is split DNS`, next };
}

/** Address records that lead to this server do as well. */
async function checkAlias({ name, value }: DnsRecord, { ask, facts }: Look): Promise<Finding | undefined> {
  const aliases = await ask(name, 'CNAME');
  if (aliases.includes(value)) return undefined;
  const found = await addressesAt(name, ask);
  if (found.length + aliases.length === 0) return MISSING;
  const ours = new AddressSet(facts.addresses);
  if (found.length > 0 && found.every((address) => ours.has(address))) return undefined;
  return { kind: 'wrong', state: has(aliases.length > 0 ? aliases : found) };
}

async function checkExchangers({ name, value }: DnsRecord, { ask }: Look): Promise<Finding | undefined> {
  const found = await ask(name, 'MX');
  if (found.length === 0) return MISSING;
  const [own] = found.filter((each) => targetOf(each) === targetOf(value));
  if (own === undefined) return { kind: 'wrong', state: has(found) };
  const rivals = found.filter((each) => each !== own && Number.parseInt(each, 10) <= Number.parseInt(own, 10));
  if (rivals.length === 0) return undefined;
  const next = 'Remove that record, unless the server forwards mail to this one';
  return { kind: 'harmless', state: `${has(rivals)} too, so mail also goes there`, next };
}

function targetOf(exchanger: string): string {
  return exchanger.slice(exchanger.indexOf(' ') + 1);
}

async function checkText(wanted: DnsRecord, look: Look): Promise<Finding | undefined> {
  const { purpose, name, value } = wanted;
  const texts = await look.ask(name, 'TXT');
  if (purpose === 'DKIM') {
    if (look.facts.keys.some((key) => dkimName(key) === name && isPublished(key, texts))) return undefined;
    return texts.length === 0 ? MISSING : { kind: 'wrong', state: 'DNS has another key, or a part of this one' };
  }
  const found = texts.filter((text) => versionOf(text) === versionOf(value));
  const [text, second] = found;
  if (text === undefined) return MISSING;
  if (second !== undefined) {
    const state = `there are ${found.length} ${versionOf(value)} records, and receivers then use none`;
    return { kind: 'wrong', state, next: `Merge them into one, such as "${value}"` };
  }
  if (purpose === 'MTA-STS') return await checkPolicy(text, wanted, look);
  if (purpose === 'SPF') return text === value ? checkSmartHost(look) : await checkSpf(text, look);
  const isValid = purpose !== 'DMARC' || /;\s*p\s*=\s*(none|quarantine|reject)\s*(;|$)/i.test(text);
  return isValid ? undefined : { kind: 'wrong', state: `${has([`"${text}"`])}, which names no policy` };
}

function versionOf(text: string): string {
  return /^v=\w*/i.exec(text)?.[0].toLowerCase() ?? '';
}

/** Of the record as we print it. Only its provider knows from which addresses a smarthost sends. */
function checkSmartHost({ facts }: Look): Finding | undefined {
  const next = 'Add the include: or the addresses that its provider names';
  return facts.hasSmartHosts ? { kind: 'harmless', state: 'the record does not cover the smarthost', next } : undefined;
}

async function checkSpf(text: string, { facts, spfResults }: Look): Promise<Finding | undefined> {
  const addresses = [...new Set(facts.senders.filter(({ isGuessed }) => !isGuessed).map(({ address }) => address))];
  const results = addresses.length === 0 ? [] : await spfResults(addresses);
  const index = addresses.findIndex((_, each) => !results[each]?.startsWith('pass'));
  if (index === -1) return undefined;
  const result = results[index] ?? 'temperror';
  const state = `${has([`"${text}"`])}, and mail from ${addresses[index]} gets ${result}`;
  return result.startsWith('temperror') ? { kind: 'unknown', state, next: 'Test again' } : { kind: 'wrong', state };
}

async function checkPolicy(text: string, { value }: DnsRecord, look: Look): Promise<Finding | undefined> {
  const { fqdn, mtaStsMode } = look.facts.settings;
  const exchangers = await look.ask(look.domain, 'MX');
  if (mtaStsMode === 'Enforce' && exchangers.length > 0 && !exchangers.map(targetOf).includes(`${fqdn}.`)) {
    const next = 'Correct the MX record, or run Set-InternetConfig -MtaStsMode None and publish the new id';
    return { kind: 'harmful', state: `the policy allows only ${fqdn}, and no MX record names it`, next };
  }
  if (text.replace(/\s|;$/g, '') === value.replaceAll(' ', '')) return undefined;
  return { kind: 'wrong', state: `${has([`"${text}"`])}, so senders may keep an old policy` };
}
