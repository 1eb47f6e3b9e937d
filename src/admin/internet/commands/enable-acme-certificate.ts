/** Enable-AcmeCertificate: certificates of a public authority for every front end, renewed automatically. */
import { z } from 'zod';
import { Problem } from '../../../base/problem.ts';
import { declareCommand } from '../../command.ts';
import { flag, lineOfText, mailAddress } from '../../parameters/schemas.ts';
import { acmeColumns, acmeHost, acmeRow } from '../acme-certificates.ts';
import { namedInternetOf } from '../internet-facts.ts';
import { internetMethods } from '../internet-methods.ts';

const LETS_ENCRYPT = 'https://acme-v02.api.letsencrypt.org/directory';

export const enableAcmeCertificate = declareCommand({
  name: 'Enable-AcmeCertificate',
  synopsis: "Gets TLS certificates from Let's Encrypt or another ACME authority, and renews them automatically.",
  description:
    'Gets a certificate for the public name, and one for the MTA-STS and autoconfig names of each domain. DNS must point to the cluster, and port 80 must be open. They replace the certificate in tls-clients on every front end. Run it again to retry at once after a failure.',
  parameters: () =>
    z.strictObject({
      AcceptTerms: flag("Accepts the authority's terms of service. Without it, the command shows where they are."),
      Directory: lineOfText(500)
        .refine((text) => URL.parse(text)?.protocol === 'https:', 'an https:// URL is expected')
        .describe(`The ACME directory of the authority. Default: the one in use, at first ${LETS_ENCRYPT}.`)
        .optional(),
      Contact: mailAddress.describe('The address at which the authority may reach you.').optional(),
      Renew: flag('Also replaces certificates that are not due, with new keys.'),
      NewAccount: flag('Opens an account with a new key, and deactivates the present one. For a stolen key.'),
    }),
  permission: 'Server Administrator',
  change: { asks: false, describe: () => 'Get certificates by ACME, and renew them automatically' },
  columns: acmeColumns,
  examples: [{ line: 'Enable-AcmeCertificate -AcceptTerms', what: "Gets the certificates from Let's Encrypt." }],
  handler: async (context, given) => {
    const document = await context.register();
    const { acme, fqdn } = namedInternetOf(document, 'Cannot get certificates');
    const directory = given.Directory ?? acme?.directory ?? LETS_ENCRYPT;
    const acceptsTerms = given.AcceptTerms || directory === acme?.directory;
    const order = {
      directory,
      contact: given.Contact ?? acme?.contact ?? '',
      acceptsTerms,
      renews: given.Renew,
      ...(given.NewAccount && { replacesAccount: true }),
    };
    const onProgress = (line: string): void => context.reportProgress(line);
    const states = await context.askHost(acmeHost(document), internetMethods.enableAcme, order, onProgress);
    const [own, ...others] = states;
    if (own?.fault) {
      const next = 'ACME is enabled and retries by itself; the present certificate stays in use';
      throw new Problem('AcmeFailed', `Cannot get a certificate for ${fqdn}: ${own.fault}. ${next}.`);
    }
    for (const { name, fault } of others) if (fault !== null) context.reportProgress(`Warning: ${name}: ${fault}`);
    return states.map(acmeRow);
  },
});
