/** Set-OpenIdProvider: lets users log in to the web page through an identity provider. */
import { z } from 'zod';
import { neededLevel } from '../../../base/format-levels.ts';
import { Problem } from '../../../base/problem.ts';
import { mustWriteLevel } from '../../../cluster/register/format-level.ts';
import { signInMethods } from '../../../copy-api/sign-in/sign-in-methods.ts';
import { canonicalDomain } from '../../../mail/address.ts';
import { declareCommand } from '../../command.ts';
import { quoted } from '../../objects.ts';
import { changeOrganisation } from '../../organisation.ts';
import { name, password, SECRET_FORMAT } from '../../schemas.ts';
import { nothingGiven } from '../../setting-parameters.ts';
import { storedProvider } from '../sign-in/provider.ts';

const CANNOT = 'Cannot set the OpenID provider';
const MAX_DOMAINS = 100;

export const setOpenIdProvider = declareCommand({
  name: 'Set-OpenIdProvider',
  synopsis: 'Sets the OpenID Connect provider for single sign-on to the web page.',
  description:
    "Adds a button to the users' login page. First register the page at the provider as a confidential client, with the page's URL as the redirect URI, such as https://mail.example.org:444/. A user's first login links the mailbox with that primary address to the account at the provider. Omitted settings are unchanged.",
  parameters: () =>
    z.strictObject({
      Issuer: name("The provider's issuer URL, without /.well-known/openid-configuration.").optional(),
      ClientId: name('The ID under which the page is registered at the provider.').optional(),
      ClientSecret: password.meta({ format: SECRET_FORMAT }).describe('The secret of that client.').optional(),
      Domains: z
        .array(name('An accepted domain.'))
        .min(1, 'it is empty')
        .max(MAX_DOMAINS, `at most ${MAX_DOMAINS}`)
        .describe('The accepted domains whose users the provider may log in, comma-separated.')
        .optional(),
      DisplayName: name("The name on the login button. Default: the issuer's host name.").optional(),
      AddressClaim: name(
        "The claim with the user's address. Default: email, which must be verified. Name another only if users cannot edit it.",
      ).optional(),
      TrustSecondFactor: z
        .boolean()
        .describe('true: the provider enforces a second factor, so its users are not asked for a code here.')
        .optional(),
    }),
  permission: 'Server Administrator',
  change: { asks: false, describe: () => 'Change the settings of the OpenID provider' },
  examples: [
    {
      line: 'Set-OpenIdProvider -Issuer https://id.example.test/realms/staff -ClientId mail -Domains example.test -ClientSecret',
      what: 'Sets the provider, and prompts for the secret.',
    },
  ],
  handler: async (context, given) => {
    if (Object.values(given).every((each) => each === undefined))
      throw nothingGiven(CANNOT, 'See Get-Help Set-OpenIdProvider');
    mustWriteLevel(await context.register(), neededLevel.signIn, CANNOT);
    const before = await storedProvider(context);
    const {
      Issuer: issuer = before?.issuer,
      ClientId: clientId = before?.clientId,
      ClientSecret: clientSecret,
    } = given;
    const domains = given.Domains?.map((domain) => acceptedDomain(domain, context.acceptedDomains)) ?? before?.domains;
    if (issuer === undefined || clientId === undefined || domains === undefined)
      throw invalid('none is set yet. Give -Issuer, -ClientId, -ClientSecret and -Domains');
    const { href, hostname } = issuerUrl(issuer);
    // A stored secret goes to no other server than the one that it was entered for.
    if (href !== before?.issuer && clientSecret === undefined)
      throw invalid(`the secret for ${href} is missing. Add -ClientSecret, which prompts for it`);
    const provider = {
      issuer: href,
      clientId,
      clientSecret,
      domains: [...new Set(domains)],
      displayName: given.DisplayName ?? before?.displayName ?? hostname,
      claim: given.AddressClaim ?? before?.claim ?? 'email',
      trustsSecondFactor: given.TrustSecondFactor ?? before?.trustsSecondFactor ?? false,
    };
    await changeOrganisation(context, signInMethods.setProvider, { provider });
    if (before !== undefined && href !== before.issuer)
      context.reportProgress(
        'Warning: the issuer has changed, so the next login links each mailbox by its address again',
      );
  },
});

function issuerUrl(text: string): URL {
  const url = URL.parse(text);
  const isLocal = url?.protocol === 'http:' && /^(localhost|127(\.\d+){3}|\[::1\])$/.test(url.hostname);
  const isPlain = url !== null && url.href === url.origin + url.pathname && !url.pathname.includes('/.well-known/');
  if (isPlain && (url.protocol === 'https:' || isLocal)) return url;
  throw invalid(`${quoted(text)} is not an issuer URL. Write it like https://id.example.org/realms/staff`);
}

function acceptedDomain(text: string, accepted: readonly string[]): string {
  const domain = canonicalDomain(text);
  if (accepted.map(canonicalDomain).includes(domain)) return domain;
  throw invalid(`${quoted(text)} is not an accepted domain. See Get-AcceptedDomain`);
}

function invalid(state: string): Problem {
  return new Problem('ParameterInvalid', `${CANNOT}: ${state}.`);
}
