/** The records that DNS must have for a domain, as a pure function of the facts, and how a zone file spells them. */
import { isIP } from 'node:net';
import { reverseName } from '../../base/wire/ip-address.ts';
import { dkimName, dkimText, keysFor, textPieces } from '../../mail/transit/outgoing/dkim-key.ts';
import type { Column, Row } from '../command.ts';
import type { InternetFacts, Sender } from './internet-facts.ts';
import type { RecordType } from './internet-probes.ts';
import { mtaStsId } from './public-services.ts';

export type Purpose =
  'Server' | 'MX' | 'SPF' | 'DKIM' | 'DMARC' | 'MTA-STS' | 'TLS-RPT' | 'Clients' | 'Sending host' | 'Reverse DNS';

export interface DnsRecord {
  readonly purpose: Purpose;
  /** Without the final dot. */
  readonly name: string;
  readonly type: RecordType;
  readonly value: string;
  /** Without this record mail does not arrive, or is taken for spam. */
  readonly isRequired: boolean;
}

const TTL_SECONDS = 3_600;

function record(purpose: Purpose, name: string, type: RecordType, value: string, isRequired = true): DnsRecord {
  return { purpose, name, type, value, isRequired };
}

function addressRecord(purpose: Purpose, name: string, address: string): DnsRecord {
  return record(purpose, name, isIP(address) === 6 ? 'AAAA' : 'A', address);
}

/** `domain` is in ASCII. The records of the server itself are the same for every domain. */
export function recordsOf(facts: InternetFacts, domain: string): readonly DnsRecord[] {
  const { fqdn } = facts.settings;
  return [
    ...facts.addresses.map((address) => addressRecord('Server', fqdn, address)),
    record('MX', domain, 'MX', `10 ${fqdn}.`, !facts.relayDomains.includes(domain)),
    ...authenticationRecords(facts, domain),
    ...transportRecords(facts, domain),
    ...clientRecords(facts, domain),
    ...senderRecords(facts),
  ];
}

function spfTerms(senders: readonly Sender[]): readonly string[] {
  return [...new Set(senders.map(({ address }) => `ip${isIP(address)}:${address}`))];
}

/**
 * Uses `~all` instead of `-all`, so that forwarded mail is not refused before its DKIM signature is checked (RFC 7489
 * 10.1).
 */
function authenticationRecords({ senders, keys }: InternetFacts, domain: string): readonly DnsRecord[] {
  const signing = keysFor(keys, domain).filter((key) => key.signing !== 'Never');
  return [
    record('SPF', domain, 'TXT', ['v=spf1', ...spfTerms(senders), '~all'].join(' ')),
    ...signing.map((key) => record('DKIM', dkimName(key), 'TXT', dkimText(key))),
    record('DMARC', `_dmarc.${domain}`, 'TXT', `v=DMARC1; p=quarantine; rua=mailto:postmaster@${domain}`),
  ];
}

/** Our MTA-STS policy names only this server, so it does not suit a domain whose mail may go to another one. */
function transportRecords({ settings, relayDomains }: InternetFacts, domain: string): readonly DnsRecord[] {
  if (relayDomains.includes(domain)) return [];
  return [
    record('MTA-STS', `_mta-sts.${domain}`, 'TXT', `v=STSv1; id=${mtaStsId(settings)}`, false),
    record('MTA-STS', `mta-sts.${domain}`, 'CNAME', `${settings.fqdn}.`, false),
    record('TLS-RPT', `_smtp._tls.${domain}`, 'TXT', `v=TLSRPTv1; rua=mailto:postmaster@${domain}`, false),
  ];
}

/** RFC 6186, 5804 1.8, 6764, 8620 2.2 and 8314 5.1: TLS from the first byte is preferred, and IMAP to POP3. */
function clientRecords({ settings: { fqdn }, ports, hasJmap, hasDav }: InternetFacts, domain: string): DnsRecord[] {
  const davServices = hasDav && ports.selfService !== undefined ? ['_caldavs', '_carddavs'] : [];
  const services = [
    ['_imaps', 0, ports.imaps],
    ['_pop3s', 10, ports.pop3s],
    ['_jmap', 0, hasJmap ? ports.selfService : undefined],
    ...davServices.map((service) => [service, 0, ports.selfService] as const),
    ['_sieve', 0, ports.sieve],
    ['_submissions', 0, ports.submissions],
    ['_submission', 10, ports.submission],
    ['_autodiscover', 0, ports.apiTls],
  ] as const;
  return [
    ...['autoconfig', 'autodiscover'].map((label) =>
      record('Clients', `${label}.${domain}`, 'CNAME', `${fqdn}.`, false),
    ),
    ...services.flatMap(([service, priority, port]) =>
      port === undefined
        ? []
        : record('Clients', `${service}._tcp.${domain}`, 'SRV', `${priority} 1 ${port} ${fqdn}.`, false),
    ),
    ...davServices.map((service) => record('Clients', `${service}._tcp.${domain}`, 'TXT', 'path=/dav/', false)),
  ];
}

/**
 * Receivers check SPF for the name in the greeting too, and for a bounce only that (RFC 7208 2.3, 2.4). A name may have
 * one SPF record, so an accepted domain keeps its own. Behind NAT the public name need not lead to the senders.
 */
function senderRecords({ senders, settings, acceptedDomains }: InternetFacts): readonly DnsRecord[] {
  const named = senders.filter(({ name }) => name !== settings.fqdn);
  const greetings = [...Map.groupBy(senders, ({ name }) => name)].filter(([name]) => !acceptedDomains.includes(name));
  const spfOf = (name: string, own: readonly Sender[]): string =>
    ['v=spf1', ...(name === settings.fqdn ? spfTerms(own) : []), 'a', '-all'].join(' ');
  return [
    ...named.map(({ name, address }) => addressRecord('Sending host', name, address)),
    ...greetings.map(([name, own]) => record('Sending host', name, 'TXT', spfOf(name, own), false)),
    ...senders.map(({ name, address }) => record('Reverse DNS', reverseName(address), 'PTR', `${name}.`)),
  ];
}

export function zoneLine({ name, type, value }: DnsRecord): string {
  return `${name}. ${TTL_SECONDS} IN ${type} ${type === 'TXT' ? textPieces(value) : value}`;
}

/** The lines to add to the zone of `domain`. A name server refuses records of other zones, so those become comments. */
export function zoneFile(domain: string, records: readonly DnsRecord[]): readonly string[] {
  const isInZone = ({ name }: DnsRecord): boolean => `.${name}`.endsWith(`.${domain}`);
  const part = (title: string, own: readonly DnsRecord[], before: string): string[] =>
    own.length === 0 ? [] : [`; ${title}`, ...own.map((each) => before + zoneLine(each))];
  const { pointers = [], others = [] } = Object.groupBy(
    records.filter((each) => !isInZone(each)),
    ({ type }) => (type === 'PTR' ? 'pointers' : 'others'),
  );
  return [
    ...part(`Mail for ${domain}`, records.filter(isInZone), ''),
    ...part('These belong in the zone of another domain:', others, '; '),
    ...part('Reverse DNS is set by the provider of the addresses:', pointers, '; '),
  ];
}

export const recordColumns: readonly Column[] = [
  { name: 'Domain', type: 'text', description: 'The accepted domain, in its DNS form.' },
  { name: 'Purpose', type: 'text', description: 'What the record or port is for.' },
  { name: 'Name', type: 'text', description: 'The name of the record.' },
  { name: 'Type', type: 'text', description: 'A, AAAA, CNAME, MX, TXT, SRV or PTR.' },
  { name: 'Value', type: 'text', description: 'The required value.' },
  { name: 'Required', type: 'boolean', description: 'Whether mail depends on it.' },
];

export function recordRow(domain: string, each: { readonly [K in keyof DnsRecord]: string | boolean }): Row {
  const { purpose, name, type, value, isRequired } = each;
  return { Domain: domain, Purpose: purpose, Name: name, Type: type, Value: value, Required: isRequired };
}
