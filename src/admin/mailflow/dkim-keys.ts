/** Creates and shows DKIM keys, which are organisation settings. The private key is never shown. */
import { generateKeyPair, type KeyObject } from 'node:crypto';
import { promisify } from 'node:util';
import { Problem } from '../../base/problem.ts';
import { settingsMethods } from '../../copy-api/mailflow/settings-methods.ts';
import { canonicalDomain } from '../../mail/address.ts';
import {
  type DkimKey,
  dkimLine,
  dkimName,
  dkimText,
  isPublished,
  keysFor,
  type SigningKey,
  signersOf,
} from '../../mail/transit/outgoing/dkim-key.ts';
import type { Column, Row } from '../command.ts';
import type { AdminContext } from '../context.ts';
import { isoTime, quoted } from '../objects.ts';
import { askOrganisation, changeOrganisation } from '../organisation.ts';

const RSA_BITS = 2_048;
/** The length of the raw Ed25519 key, which is the part of its encoding that DNS gets (RFC 8463 4, RFC 8410). */
const ED25519_BYTES = 32;

/** Sorted newest first. */
export async function listKeys(context: AdminContext): Promise<readonly DkimKey[]> {
  const lists = await askOrganisation(context, settingsMethods.dkimKeys);
  const byName = new Map(lists.flat().map((key) => [dkimName(key), key]));
  return [...byName.values()].sort((left, right) => right.createdMs - left.createdMs);
}

/** `selector` chooses among several keys of the domain. Problem('DkimKeyNotFound' | 'NameAmbiguous') */
export async function findKey(context: AdminContext, domain: string, selector: string | undefined): Promise<DkimKey> {
  const all = await listKeys(context);
  const own = all.filter((key) => key.domain === canonicalDomain(domain));
  const found = selector === undefined ? own : own.filter((key) => key.selector === selector.toLowerCase());
  if (found.length === 1 && found[0] !== undefined) return found[0];
  const names = own.map((key) => key.selector).join(', ');
  if (found.length > 1)
    throw new Problem('NameAmbiguous', `Cannot tell which key of ${domain} is meant: give -Selector, one of ${names}.`);
  const which = selector === undefined ? '' : ` ${quoted(selector)}`;
  const next = own.length === 0 ? 'Get-DkimKey lists all.' : `There are: ${names}.`;
  throw new Problem('DkimKeyNotFound', `Cannot find a DKIM key${which} of ${quoted(domain)}: there is none. ${next}`);
}

export async function changeKey(context: AdminContext, key: DkimKey, next: DkimKey | SigningKey | null): Promise<void> {
  const { domain, selector } = key;
  await changeOrganisation(context, settingsMethods.setDkimKey, { domain, selector, key: next });
}

/** The public and the private key, in the formats that DNS and the signer need. */
export async function makeKeyPair(
  algorithm: DkimKey['algorithm'],
): Promise<Pick<SigningKey, 'publicKey' | 'privateKey'>> {
  const make = promisify(generateKeyPair) as unknown as (
    type: string,
    options: object,
  ) => Promise<{ publicKey: KeyObject; privateKey: KeyObject }>;
  const { publicKey, privateKey } = await make(algorithm, algorithm === 'rsa' ? { modulusLength: RSA_BITS } : {});
  const framed = publicKey.export({ type: 'spki', format: 'der' });
  const shown = algorithm === 'rsa' ? framed : framed.subarray(-ED25519_BYTES);
  return {
    publicKey: shown.toString('base64'),
    privateKey: privateKey.export({ type: 'pkcs8', format: 'pem' }).toString(),
  };
}

export const keyColumns: readonly Column[] = [
  { name: 'Domain', type: 'text', description: 'The domain that it signs for.' },
  { name: 'Selector', type: 'text', description: 'Its name in DNS.' },
  { name: 'Algorithm', type: 'text', description: 'rsa or ed25519.' },
  { name: 'Signing', type: 'text', description: 'Auto: once its DNS record is published. Always. Never.' },
  {
    name: 'Published',
    type: 'boolean',
    description: 'Whether its DNS record is published; null if DNS does not respond.',
  },
  { name: 'Signs', type: 'boolean', description: 'Whether mail is signed with it now.' },
  { name: 'WhenCreated', type: 'time', description: 'When it was created.' },
  { name: 'DnsName', type: 'text', description: 'The DNS name of the TXT record.' },
  { name: 'DnsText', type: 'text', description: 'The value of that record.' },
  { name: 'DnsLine', type: 'text', description: 'Both, in zone file format.' },
];

/** Whether each key's DNS record is published; null if DNS does not respond. */
type Published = ReadonlyMap<DkimKey, boolean | null>;

export async function publishedKeys(context: AdminContext, keys: readonly DkimKey[]): Promise<Published> {
  const lookUp = context.internet.dnsAt((await context.register()).internet?.dnsServers?.[0]);
  return new Map(
    await Promise.all(
      keys.map(async (key) => {
        const texts = await lookUp(dkimName(key), 'TXT');
        return [key, texts === undefined ? null : isPublished(key, texts)] as const;
      }),
    ),
  );
}

/** `keys` are the keys of all domains. */
export function keyRows(keys: readonly DkimKey[], published: Published): readonly Row[] {
  return keys.map((key) => {
    const signers = signersOf(keysFor(keys, key.domain), (each) => published.get(each) === true);
    return {
      Domain: key.domain,
      Selector: key.selector,
      Algorithm: key.algorithm,
      Signing: key.signing,
      Published: published.get(key) ?? null,
      Signs: signers.includes(key),
      WhenCreated: isoTime(key.createdMs),
      DnsName: dkimName(key),
      DnsText: dkimText(key),
      DnsLine: dkimLine(key),
    };
  });
}
