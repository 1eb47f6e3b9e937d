/** The parameters of Import-Mailbox by which one registered application logs in to all mailboxes of a server. */
import type { z } from 'zod';
import { Problem } from '../../../base/problem.ts';
import type { ClientCredentials } from '../../../mail/oauth/access-tokens.ts';
import { MICROSOFT_CLOUDS, MICROSOFT_IMAP_HOST, parseTokenEndpoint } from '../../../mail/oauth/token-endpoints.ts';
import { lineOfText, password, SECRET_FORMAT } from '../../parameters/schemas.ts';

const CHARACTERS = 1_000;
const word = lineOfText(CHARACTERS).trim().min(1, 'it is empty');

export const applicationParameters = {
  TenantId: word
    .regex(/^[a-z\d][a-z\d.-]*$/i, 'a GUID or a domain name is expected')
    .describe(
      `Instead of -Password: the Microsoft 365 tenant whose application logs in to every mailbox. -From defaults to imaps://${MICROSOFT_IMAP_HOST}.`,
    )
    .optional(),
  OAuthClientId: word.describe('The ID of that application.').optional(),
  OAuthClientSecret: password
    .max(CHARACTERS, `at most ${CHARACTERS} characters`)
    .meta({ format: SECRET_FORMAT })
    .describe('The secret of that application.')
    .optional(),
  OAuthTokenEndpoint: word
    .describe('Instead of -TenantId: the URL that issues the tokens, for another cloud or provider.')
    .optional(),
  OAuthScope: word
    .describe("The scope of the tokens. Default: that of Microsoft's cloud in -From, and none elsewhere.")
    .optional(),
};

type Given = z.infer<z.ZodObject<typeof applicationParameters>> & {
  readonly Password?: string | undefined;
  readonly OAuthToken?: string | undefined;
};

export interface ApplicationLogin {
  /** The value of -From. */
  readonly server: string;
  readonly credentials: ClientCredentials;
}

/** Undefined if its parameters are not given. Problem('ParameterInvalid') */
export function applicationLogin(from: string | undefined, given: Given): ApplicationLogin | undefined {
  const { TenantId: tenant, OAuthTokenEndpoint: endpoint, OAuthScope: scope } = given;
  const { OAuthClientId: clientId, OAuthClientSecret: clientSecret } = given;
  if ((tenant ?? endpoint ?? clientId ?? clientSecret ?? scope) === undefined) return undefined;
  if ((tenant === undefined) === (endpoint === undefined))
    throw invalid('give either -TenantId or -OAuthTokenEndpoint');
  if (clientId === undefined || clientSecret === undefined)
    throw invalid('give -OAuthClientId and -OAuthClientSecret, which prompts for the secret');
  if ((given.Password ?? given.OAuthToken) !== undefined) throw invalid('it takes no -Password or -OAuthToken');
  const server = from ?? (tenant === undefined ? '' : `imaps://${MICROSOFT_IMAP_HOST}`);
  const host = imapHostOf(server);
  if (host === undefined) throw invalid('-From must be imaps:// and a server name');
  const cloud = MICROSOFT_CLOUDS.get(host);
  // The token opens every mailbox of the tenant, so a mistyped server must not receive it.
  if (endpoint === undefined && cloud === undefined)
    throw invalid(`with -TenantId, the server must be one of ${[...MICROSOFT_CLOUDS.keys()].join(', ')}`);
  const url = parseTokenEndpoint(endpoint ?? `https://${cloud?.loginHost}/${tenant}/oauth2/v2.0/token`);
  if (url === undefined) throw invalid('-OAuthTokenEndpoint is not an https URL without a login');
  const credentials = { tokenEndpoint: url.href, clientId, clientSecret, scope: scope ?? cloud?.scope ?? null };
  return { server, credentials };
}

/** A list can name other servers, which must not receive the application's tokens. */
export function credentialsFor(login: ApplicationLogin | undefined, from = ''): ClientCredentials | undefined {
  return login !== undefined && imapHostOf(from) === imapHostOf(login.server) ? login.credentials : undefined;
}

function imapHostOf(from: string): string | undefined {
  return (/^imaps?:/i.test(from) && URL.parse(from)?.hostname.toLowerCase()) || undefined;
}

function invalid(state: string): Problem {
  const message = `Cannot import with an application's login: ${state}. Get-Help Import-Mailbox says more.`;
  return new Problem('ParameterInvalid', message);
}
