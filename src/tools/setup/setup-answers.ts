/** What `holdfast setup` needs to know: from flags, from the machine, or by asking at a terminal. */

import { hostname } from 'node:os';
import * as v from 'valibot';
import { z } from 'zod';
import { parseTakeoverTime, TAKEOVER_RANGE } from '../../admin/cluster/takeover-time.ts';
import { adminLimits } from '../../admin/limits.ts';
import { mailAddress } from '../../admin/parameters/schemas.ts';
import { hostNameOf } from '../../admin/parameters/text-forms.ts';
import { administratorIdentity } from '../../admin/security/administrator-parameters.ts';
import { Problem } from '../../base/problem.ts';
import { isLinkLocal, isLoopback, parseIpAddress } from '../../base/wire/ip-address.ts';
import { findRepeated } from '../../cluster/addresses/floating-address.ts';
import { DISK_NAME, SHARE_NAME } from '../../cluster/votes/acceptor-places.ts';
import { canonicalDomain } from '../../mail/address.ts';
import { isInDomains } from '../../mail/domains.ts';
import { hostNameSchema } from '../../platform/config/config.ts';
import { cardAddresses } from '../../platform/network/network-cards.ts';
import { sourceAddresses } from '../../platform/network/source-addresses.ts';
import { HIGHEST_PORT_OFFSET } from '../../service/formation/cluster-specification.ts';
import { usageError, type Values } from './arguments.ts';

export const setupUsage =
  'holdfast setup [--domain DOMAIN] [--name NAME] [--admin USER] [--alert-mail ADDRESS] [--floating-address ADDRESS,...] [--private-address ADDRESS] [--address ADDRESS] [--host HOST] [--data DIR] [--port BASE] [--takeover-time TIME]';

export const answersSchema = z.strictObject({
  domain: z.string(),
  name: z.string(),
  /** A mail address in the domain. */
  admin: z.string(),
  /** An outside address for alerts, if one was given. */
  alertMail: z.string().exactOptional(),
  host: z.string(),
  address: z.string(),
  /** Separated by commas; '' if there is none. */
  floatingAddress: z.string(),
  privateAddress: z.string(),
  basePort: z.number(),
  /** If absent, the default applies. */
  takeoverMs: z.number().exactOptional(),
});
export type SetupAnswers = z.infer<typeof answersSchema>;

export type Ask = (question: string) => Promise<string>;

interface Question {
  readonly flag: string;
  /** The prompt. If absent, the user is not asked. */
  readonly text?: string | undefined;
  readonly byDefault?: string | undefined;
  /** Parses the answer. Returns undefined if it is not what `wanted` describes. */
  readonly read: (text: string) => string | undefined;
  readonly wanted: string;
}

const NONE = 'none';
const MAX_TRIES = 5;

/** `ask` is undefined if there is no terminal. Problem('ArgumentInvalid') */
export async function gatherAnswers(values: Values, ask: Ask | undefined): Promise<SetupAnswers> {
  const answer = (question: Question): Promise<string> => answerTo(question, values, ask);
  const domain = await answer({
    flag: 'domain',
    text: 'Mail domain',
    read: (text) => hostNameOf(text) && canonicalDomain(text),
    wanted: 'a domain such as example.org',
  });
  const name = await answer({
    flag: 'name',
    text: 'Public name of the mail server',
    byDefault: `mail.${domain}`,
    read: hostNameOf,
    wanted: `a host name such as mail.${domain}`,
  });
  const admin = await answer({
    flag: 'admin',
    text: 'First administrator, who also gets a mailbox',
    read: (text) => administratorIn(domain, text),
    wanted: `a user name such as anna, or an address in ${domain}`,
  });
  const host = await answer(hostQuestion(name, domain));
  const basePort = Number(await answer({ flag: 'port', byDefault: '0', read: basePortIn, wanted: 'a port base' }));
  const machine = { host, basePort, ...takeoverIn(values), ...(await gatherAddresses(answer)) };
  const alertMail = await answer({
    flag: 'alert-mail',
    text: `Mail address outside ${domain} for alerts, which you can read during an outage`,
    byDefault: NONE,
    read: (text) => (text === NONE ? '' : outsideAddressIn(domain, text)),
    wanted: `a mail address outside ${domain}, or ${NONE}`,
  });
  return { domain, name, admin, ...machine, ...(alertMail !== '' && { alertMail }) };
}

/** Problem('ArgumentInvalid') */
export function takeoverIn({ 'takeover-time': text }: Values): Pick<SetupAnswers, 'takeoverMs'> {
  if (text === undefined) return {};
  const takeoverMs = parseTakeoverTime(String(text));
  if (takeoverMs !== undefined) return { takeoverMs };
  throw usageError(`--takeover-time must be a time of ${TAKEOVER_RANGE}, such as 30s`, setupUsage);
}

async function gatherAddresses(answer: (question: Question) => Promise<string>) {
  const cards = cardAddresses()
    .map((card) => card.address)
    .filter((each) => !isOwnOnly(each));
  const ip = { read: (text: string) => parseIpAddress(text) && text, wanted: 'an IP address' };
  const optional = { ...ip, byDefault: NONE, read: (text: string) => (text === NONE ? '' : ip.read(text)) };
  const v4 = cards.filter((each) => !each.includes(':'));
  const found = v4.length === 1 ? v4[0] : (await sourceAddresses()).find((each) => cards.includes(each));
  const text = found === undefined ? `Address of this machine (it has ${cards.join(', ') || NONE})` : undefined;
  const address = await answer({ ...ip, flag: 'address', text, byDefault: found });
  const floatingAddress = await answer({
    flag: 'floating-address',
    text: `Floating addresses: free ones in the subnet of ${address}. With two, each node holds one`,
    byDefault: NONE,
    read: (text) => (text === NONE ? '' : addressListIn(text)),
    wanted: `an IP address, or up to ${adminLimits.movingAddresses} different ones separated by commas`,
  });
  const others = v4.filter((each) => each !== address).join(', ');
  const privateAddress = await answer({
    ...optional,
    flag: 'private-address',
    text: others === '' ? undefined : `Address on a second network between the nodes (this machine has ${others})`,
  });
  return { address, floatingAddress, privateAddress };
}

function addressListIn(text: string): string | undefined {
  const list = text.split(/[\s,]+/);
  const isValid = list.length <= adminLimits.movingAddresses && list.every((each) => parseIpAddress(each));
  return isValid && findRepeated(list) === undefined ? list.join(',') : undefined;
}

export function floatingAddressesOf({ floatingAddress }: SetupAnswers): readonly string[] {
  return floatingAddress === '' ? [] : floatingAddress.split(',');
}

/** Whether other machines cannot reach the address, or it is likely to change. */
export function isOwnOnly(address: string): boolean {
  const ip = parseIpAddress(address);
  return ip === undefined || isLoopback(ip) || isLinkLocal(ip);
}

/**
 * A host greets other servers by its name in the domain, which must differ from the public name, since that moves
 * between hosts.
 */
function hostQuestion(name: string, domain: string): Question {
  const isPublic = (host: string): boolean => hostNameOf(`${host}.${domain}`) === name;
  const isFit = (host: string): boolean =>
    v.is(hostNameSchema, host) && !isPublic(host) && !['localhost', SHARE_NAME, DISK_NAME].includes(host);
  const own = hostname().replace(/\..*$/, '');
  return {
    flag: 'host',
    byDefault: [own, `${own}1`, 'node1'].find(isFit),
    read: (text) => (isFit(text) ? text : undefined),
    wanted: 'a name of letters, digits and hyphens other than that of the mail server',
  };
}

function administratorIn(domain: string, text: string): string | undefined {
  const [user = '', given = domain, ...rest] = text.split('@');
  const address = `${user}@${domain}`;
  const isValid = mailAddress.safeParse(address).success && administratorIdentity.safeParse(user).success;
  return isValid && rest.length === 0 && canonicalDomain(given) === domain ? address : undefined;
}

function outsideAddressIn(domain: string, text: string): string | undefined {
  return mailAddress.safeParse(text).data === text && !isInDomains([domain], text) ? text : undefined;
}

function basePortIn(text: string): string | undefined {
  return /^\d+$/.test(text) && Number(text) + HIGHEST_PORT_OFFSET < 65_000 ? text : undefined;
}

async function answerTo(question: Question, values: Values, ask: Ask | undefined): Promise<string> {
  const { flag, text, byDefault, read, wanted } = question;
  if (values[flag] === undefined && ask !== undefined && text !== undefined) return await asked(question, ask);
  const given = values[flag] ?? byDefault;
  const answer = given === undefined ? undefined : read(String(given).trim());
  if (answer !== undefined) return answer;
  throw usageError(given === undefined ? `--${flag} is missing` : `--${flag} must be ${wanted}`, setupUsage);
}

async function asked({ flag, text, byDefault, read, wanted }: Question, ask: Ask): Promise<string> {
  const offer = byDefault === undefined ? '' : ` [${byDefault}]`;
  for (let tries = 0; tries < MAX_TRIES; tries++) {
    const typed = await ask(tries === 0 ? `${text}${offer}: ` : `Type ${wanted}${offer}: `);
    const answer = read(typed.trim() || (byDefault ?? ''));
    if (answer !== undefined) return answer;
  }
  throw new Problem('ArgumentInvalid', `Cannot set up: --${flag} must be ${wanted}. Nothing was changed.`);
}
