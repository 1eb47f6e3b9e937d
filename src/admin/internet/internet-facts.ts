/** The facts from which the domains' DNS records are derived: the public name, addresses, connectors and keys. */
import { isIP } from 'node:net';
import { domainToASCII } from 'node:url';
import { Problem } from '../../base/problem.ts';
import { isPrivateRange, parseIpAddress } from '../../base/wire/ip-address.ts';
import { bareAddress } from '../../cluster/addresses/floating-address.ts';
import type { RegisterDocument } from '../../cluster/register/register-document.ts';
import type { DkimKey } from '../../mail/transit/outgoing/dkim-key.ts';
import { defaultInternetSettings, type InternetSettings } from '../../settings/internet-settings.ts';
import { withOpenPorts } from '../../settings/switched-protocols.ts';
import type { AdminContext, ConfiguredHost } from '../context.ts';
import { domainRefused, knownDomain } from '../domains/accepted-domains.ts';
import { orUndefinedOnProblem } from '../each-storage-group.ts';
import { listConnectors } from '../mailflow/connector-list.ts';
import { listKeys } from '../mailflow/dkim-keys.ts';
import { internetMethods } from './internet-methods.ts';
import { type PublicPorts, publicPorts } from './public-services.ts';

/** A machine as other mail servers see it. */
export interface Sender {
  /** The name in its SMTP greeting. */
  readonly name: string;
  readonly address: string;
  /** Its host does not answer, and may send from another address. */
  readonly isGuessed?: boolean;
}

export interface InternetFacts {
  readonly settings: InternetSettings;
  /** The addresses of the public name. */
  readonly addresses: readonly string[];
  /** The hosts' own addresses and the floating ones, which an internal DNS server may return. */
  readonly ownAddresses: readonly string[];
  readonly ports: PublicPorts;
  /** The self-service port serves JMAP. */
  readonly hasJmap?: boolean;
  /** The self-service port serves CalDAV and CardDAV. */
  readonly hasDav?: boolean;
  /** Empty when all mail leaves by smarthosts. */
  readonly senders: readonly Sender[];
  readonly hasSmartHosts: boolean;
  readonly keys: readonly DkimKey[];
  /** In ASCII. */
  readonly acceptedDomains: readonly string[];
  /** In ASCII. Their MX records may lead to another server. */
  readonly relayDomains: readonly string[];
}

export function internetOf({ internet }: RegisterDocument): InternetSettings {
  return { ...defaultInternetSettings, ...internet };
}

/** Problem('FqdnMissing') */
export function namedInternetOf(document: RegisterDocument, cannot: string): InternetSettings {
  const settings = internetOf(document);
  if (settings.fqdn !== '') return settings;
  const next = 'Set it with Set-InternetConfig -Fqdn mail.example.org';
  throw new Problem('FqdnMissing', `${cannot}: the mail server has no public name yet. ${next}.`);
}

/** The given domain, or all accepted domains, in ASCII. Problem('DomainRefused') */
export function chosenDomains(context: AdminContext, given: string | undefined, verb: string): readonly string[] {
  if (given === undefined) return context.acceptedDomains.map(asciiDomain);
  const known = knownDomain(context, given);
  if (known !== undefined) return [asciiDomain(known)];
  throw domainRefused(given, verb, 'it is not an accepted domain. Add-AcceptedDomain adds it');
}

export function asciiDomain(domain: string): string {
  return (domainToASCII(domain) || domain).replace(/\.$/, '');
}

/** Problem('FqdnMissing' | 'NotActive' | 'NoQuorum') */
export async function gatherInternetFacts(context: AdminContext, cannot: string): Promise<InternetFacts> {
  const document = await context.register();
  const settings = namedInternetOf(document, cannot);
  const floating = Object.values(document.clusteredMailboxServers).flatMap(({ addresses = [] }) => addresses);
  const { hosts } = context.configuration;
  const frontEnds = hosts.filter(({ roles }) => roles.includes('hub') || roles.includes('access'));
  const inside = floating.length > 0 ? floating.map(bareAddress) : await addressesOf(context, frontEnds);
  const connectors = (await listConnectors(context)).filter(({ isEnabled }) => isEnabled);
  const direct = connectors.filter(({ smartHosts }) => smartHosts.length === 0);
  const hasSmartHosts = connectors.length > direct.length;
  const greeting = direct.find(({ fqdn }) => fqdn !== null)?.fqdn ?? undefined;
  const senders = hasSmartHosts && direct.length === 0 ? [] : await sendersOf(context, settings, greeting);
  const isUsed = ({ address }: Sender): boolean =>
    direct.length === 0 || direct.some(({ ipVersion }) => ipVersion === undefined || ipVersion === isIP(address));
  return {
    settings,
    addresses: settings.publicAddresses.length > 0 ? settings.publicAddresses : inside,
    ownAddresses: [...inside, ...hosts.map(({ address }) => address)],
    ports: publicPorts(settings, withOpenPorts(context.internet.ports, document)),
    hasJmap: document.selfService?.isJmapEnabled === true,
    hasDav: document.selfService?.isDavEnabled === true,
    senders: senders.filter(isUsed),
    hasSmartHosts,
    keys: await listKeys(context),
    acceptedDomains: context.acceptedDomains.map(asciiDomain),
    relayDomains: (document.transport?.relayDomains ?? []).map(asciiDomain),
  };
}

/** Resolves the hosts' addresses, since a host may be configured by a name. */
async function addressesOf(context: AdminContext, hosts: readonly ConfiguredHost[]): Promise<readonly string[]> {
  const lookUp = context.internet.dnsAt(undefined);
  const each = hosts.map(async ({ address }) => (parseIpAddress(address) ? address : await lookUp(address, 'A')));
  return (await Promise.all(each)).flatMap((found) => found ?? []);
}

async function sendersOf(
  context: AdminContext,
  { sendingAddresses, fqdn }: InternetSettings,
  greeting: string | undefined,
): Promise<readonly Sender[]> {
  if (sendingAddresses.length > 0) return sendingAddresses.map((address) => ({ name: greeting ?? fqdn, address }));
  const hubs = context.configuration.hosts.filter(({ roles }) => roles.includes('hub'));
  const each = hubs.map(async (hub): Promise<readonly Sender[]> => {
    const name = (greeting ?? `${hub.name}.${asciiDomain(context.acceptedDomains[0] ?? '')}`).toLowerCase();
    const told = await orUndefinedOnProblem(context.askHost(hub.name, internetMethods.sourceAddresses, undefined));
    const addresses = told?.length ? told : await addressesOf(context, [hub]);
    return addresses.map((address) => ({ name, address, isGuessed: told === undefined }));
  });
  return (await Promise.all(each)).flat();
}

/** Why the records that follow from these facts may not be the right ones. */
export function doubtsAbout({ settings, addresses, senders, hasSmartHosts }: InternetFacts): readonly string[] {
  const isPrivate = (address: string): boolean => {
    const ip = parseIpAddress(address);
    return ip !== undefined && isPrivateRange(ip);
  };
  const behindNat = (all: readonly string[], parameter: string): string | undefined =>
    all.some(isPrivate)
      ? `${all.filter(isPrivate).join(', ')} cannot be reached from the internet. Behind NAT, run Set-InternetConfig -${parameter}`
      : undefined;
  const misnamed = senders.find(({ name, address }) => name === settings.fqdn && !addresses.includes(address));
  const guessed = senders.find(({ isGuessed }) => isGuessed);
  return [
    behindNat(addresses, 'PublicAddresses'),
    behindNat([...new Set(senders.map(({ address }) => address))], 'SendingAddresses'),
    misnamed &&
      `mail from ${misnamed.address} greets as ${misnamed.name}, which has other addresses. Choose another name with Set-SendConnector -Fqdn`,
    guessed && `the hub at ${guessed.address} does not answer, and may send from other addresses too`,
    hasSmartHosts ? 'mail leaves by a smarthost. Add the include: of its provider to the SPF record' : undefined,
  ].filter((doubt) => doubt !== undefined);
}
