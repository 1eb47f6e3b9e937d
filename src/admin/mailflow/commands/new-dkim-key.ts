/** New-DkimKey: creates a signing key for a domain. */
import { z } from 'zod';
import { Problem } from '../../../base/problem.ts';
import { canonicalDomain } from '../../../mail/address.ts';
import { dkimAlgorithms } from '../../../mail/transit/outgoing/dkim-key.ts';
import { declareCommand } from '../../command.ts';
import type { AdminContext } from '../../context.ts';
import { changeKey, keyColumns, keyRows, listKeys, makeKeyPair } from '../dkim-keys.ts';
import { keyDomain, keySelector } from '../mailflow-parameters.ts';

export const newDkimKey = declareCommand({
  name: 'New-DkimKey',
  synopsis: "Creates a DKIM key to sign a domain's mail.",
  description:
    'Prints the DNS record to publish. Signing starts automatically once the record is visible; until then the previous key is used, or mail is sent unsigned. To rotate a key, create a new one, and remove the old one a week after the new one starts signing.',
  parameters: () =>
    z.strictObject({
      Domain: keyDomain,
      Selector: keySelector.optional().describe('The name of the key in DNS. Default: derived from the date.'),
      Algorithm: z
        .enum(dkimAlgorithms)
        .default('rsa')
        .describe('rsa is supported everywhere; ed25519 is shorter, and suits a second key.'),
    }),
  positional: ['Domain'],
  aliases: { DomainName: 'Domain', Identity: 'Domain' },
  permission: 'Server Administrator',
  change: { asks: false, describe: ({ Domain: domain }) => `Create a DKIM key for ${domain}` },
  columns: keyColumns,
  table: ['Domain', 'Selector', 'Algorithm', 'Signs'],
  defaultFormat: 'List',
  examples: [{ line: 'New-DkimKey example.org', what: 'Creates a key and prints its DNS record.' }],
  handler: async (context, { Domain: given, Selector: selector, Algorithm: algorithm }) => {
    const domain = canonicalDomain(given);
    refuseForeign(context, domain);
    const keys = await listKeys(context);
    const taken = keys.filter((key) => key.domain === domain).map((key) => key.selector);
    const name = selector?.toLowerCase() ?? freeSelector(taken, new Date());
    if (taken.includes(name))
      throw new Problem(
        'DkimKeyExists',
        `Cannot create key ${name} of ${domain}: it exists. Choose another -Selector.`,
      );
    const key = { domain, selector: name, algorithm, signing: 'Auto', createdMs: Date.now() } as const;
    const { publicKey, privateKey } = await makeKeyPair(algorithm);
    const made = { ...key, publicKey };
    await changeKey(context, made, { ...made, privateKey });
    return keyRows([made], new Map([[made, false]]));
  },
});

/** A key may also belong to a parent of an accepted domain, since it signs for its subdomains too. */
function refuseForeign({ acceptedDomains }: AdminContext, domain: string): void {
  const isOurs = acceptedDomains.map(canonicalDomain).some((own) => own === domain || own.endsWith(`.${domain}`));
  if (isOurs) return;
  throw new Problem(
    'DomainNotAccepted',
    `Cannot create a DKIM key for ${domain}: it is not an accepted domain. Accepted: ${acceptedDomains.join(', ')}.`,
  );
}

function freeSelector(taken: readonly string[], now: Date): string {
  const day = `s${now.toISOString().slice(0, 10).replaceAll('-', '')}`;
  for (let count = 1; ; count++) {
    const selector = count === 1 ? day : `${day}-${count}`;
    if (!taken.includes(selector)) return selector;
  }
}
