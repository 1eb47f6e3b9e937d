/** What providers ask of a send connector: a connection limit, one IP version, and a login by OAuth. */
import { isIP } from 'node:net';
import { z } from 'zod';
import { Problem } from '../../base/problem.ts';
import { parseTokenEndpoint, WORLDWIDE_CLOUD } from '../../mail/oauth/token-endpoints.ts';
import { DEFAULT_MAX_CONNECTIONS, type OAuthClient } from '../../mail/transit/outgoing/send-connector.ts';
import type { Column, Row } from '../command.ts';
import type { AdminContext } from '../context.ts';
import { lineOfText, password, SECRET_FORMAT } from '../parameters/schemas.ts';
import type { ShownConnector } from './connector-list.ts';

const NONE = 'none';
const { loginHost: MICROSOFT_HOST, scope: MICROSOFT_SCOPE } = WORLDWIDE_CLOUD;

const word = lineOfText(1_000).trim().min(1, 'it is empty');

export const optionParameters = {
  MaxOutboundConnections: z
    .int()
    .min(1)
    .max(1_000)
    .describe(
      `The maximum number of connections to each smarthost, from all hubs together; ${DEFAULT_MAX_CONNECTIONS} in a new connector. Microsoft 365 allows 3.`,
    )
    .optional(),
  IPVersion: z
    .enum(['Any', 'IPv4', 'IPv6'])
    .describe('The IP version of connections to smarthosts and MX servers; Any in a new connector.')
    .optional(),
  OAuthTokenEndpoint: word
    .describe('The URL that issues tokens for a login by OAuth (XOAUTH2) in place of a password; none turns OAuth off.')
    .optional(),
  OAuthClientId: word.describe('The ID of the application that is registered with the provider.').optional(),
  OAuthClientSecret: password
    .max(1_000, 'at most 1000 characters')
    .meta({ format: SECRET_FORMAT })
    .describe('The secret of that application.')
    .optional(),
  OAuthScope: word
    .describe(`The scope of the tokens; none: ${MICROSOFT_SCOPE} at ${MICROSOFT_HOST}, and no scope elsewhere.`)
    .optional(),
};

export type GivenOptions = z.infer<z.ZodObject<typeof optionParameters>>;

const ipVersions = { Any: undefined, IPv4: 4, IPv6: 6 } as const;

/** Without a password or client secret, the stored one is kept. */
export type GivenConnector = ShownConnector & { readonly password?: string | null; readonly clientSecret?: string };

/** `connector` with the given options. Defaults are left out. */
export function withOptions(connector: GivenConnector, given: GivenOptions): GivenConnector {
  const { maxConnections: limitBefore, ipVersion: versionBefore, oauth: _, ...rest } = connector;
  const maxConnections = given.MaxOutboundConnections ?? limitBefore ?? DEFAULT_MAX_CONNECTIONS;
  const ipVersion = given.IPVersion === undefined ? versionBefore : ipVersions[given.IPVersion];
  const other = rest.smartHosts.find(({ host }) => ipVersion !== undefined && ![0, ipVersion].includes(isIP(host)));
  if (other !== undefined)
    throw new Problem(
      'ParameterInvalid',
      `Cannot use only IPv${ipVersion}: the smarthost ${other.host} is an address of the other version. Change -SmartHosts or -IPVersion.`,
    );
  const oauth = changedClient(connector, given);
  return {
    ...rest,
    ...(maxConnections !== DEFAULT_MAX_CONNECTIONS && { maxConnections }),
    ...(ipVersion !== undefined && { ipVersion }),
    ...(oauth !== undefined && { oauth, password: null }),
    ...(given.OAuthClientSecret !== undefined && { clientSecret: given.OAuthClientSecret }),
  };
}

/** Whether the connector logs in by OAuth after this change. */
export function usesOAuth({ oauth }: ShownConnector, { OAuthTokenEndpoint: endpoint }: GivenOptions): boolean {
  return endpoint === undefined ? oauth !== undefined : endpoint.toLowerCase() !== NONE;
}

function changedClient(connector: GivenConnector, given: GivenOptions): OAuthClient | undefined {
  const { oauth: before, user, password: secret } = connector;
  const { OAuthTokenEndpoint: endpoint, OAuthClientId: id, OAuthClientSecret: clientSecret, OAuthScope: scope } = given;
  if (!usesOAuth(connector, given) || (user === null && before !== undefined && endpoint === undefined)) {
    if ((id ?? clientSecret ?? (scope?.toLowerCase() === NONE ? undefined : scope)) !== undefined)
      throw incomplete('it is off. Add -OAuthTokenEndpoint');
    if (before !== undefined && user !== null && !secret)
      throw incomplete('without it the login needs a password. Add -Password, or -AuthenticationCredential none');
    return undefined;
  }
  const tokenEndpoint = readEndpoint(endpoint ?? before?.tokenEndpoint ?? '');
  const clientId = id ?? before?.clientId;
  if (user === null) throw incomplete('the sending mailbox is missing. Add -AuthenticationCredential');
  if (secret) throw incomplete('it uses no password. Give -OAuthClientSecret, or -OAuthTokenEndpoint none');
  if (clientId === undefined) throw incomplete('the application ID is missing. Add -OAuthClientId');
  // A stored secret goes to no other server than the one that it was entered for.
  if (clientSecret === undefined && (before === undefined || new URL(before.tokenEndpoint).host !== tokenEndpoint.host))
    throw incomplete(`the secret for ${tokenEndpoint.host} is missing. Add -OAuthClientSecret, which prompts for it`);
  const chosen = scope?.toLowerCase() === NONE ? undefined : (scope ?? before?.scope);
  const usual = tokenEndpoint.host === MICROSOFT_HOST ? MICROSOFT_SCOPE : null;
  return { tokenEndpoint: tokenEndpoint.href, clientId, scope: chosen ?? usual };
}

/** The text is not repeated: it may contain a password. */
function readEndpoint(text: string): URL {
  const url = parseTokenEndpoint(text);
  if (url !== undefined) return url;
  throw incomplete(
    `-OAuthTokenEndpoint is not an https URL without a login. Write https://${MICROSOFT_HOST}/TENANT/oauth2/v2.0/token`,
  );
}

function incomplete(state: string): Problem {
  return new Problem('ParameterInvalid', `Cannot set OAuth for the send connector: ${state}.`);
}

/** Warns of a limit that the hubs cannot keep. */
export function checkOptions(context: AdminContext, { maxConnections, smartHosts }: ShownConnector): void {
  if (maxConnections === undefined) return;
  const hubs = context.configuration.hosts.filter(({ roles }) => roles.includes('hub')).length;
  if (smartHosts.length === 0)
    context.reportProgress('Warning: -MaxOutboundConnections applies to smarthosts, and this connector has none.');
  else if (maxConnections < hubs)
    context.reportProgress(`Warning: each of the ${hubs} hubs may open one connection, which exceeds the limit.`);
}

export const optionColumns: readonly Column[] = [
  { name: 'MaxOutboundConnections', type: 'number', description: 'To each smarthost, from all hubs together.' },
  { name: 'IPVersion', type: 'text', description: 'Any, IPv4 or IPv6.' },
  { name: 'OAuthTokenEndpoint', type: 'text', description: 'The URL that issues tokens; null: no OAuth.' },
  { name: 'OAuthClientId', type: 'text', description: 'The ID of the application. Its secret is never shown.' },
  { name: 'OAuthScope', type: 'text', description: 'The scope of the tokens.' },
];

export function optionRow({ maxConnections = DEFAULT_MAX_CONNECTIONS, ipVersion, oauth }: ShownConnector): Row {
  return {
    MaxOutboundConnections: maxConnections,
    IPVersion: ipVersion === undefined ? 'Any' : `IPv${ipVersion}`,
    OAuthTokenEndpoint: oauth?.tokenEndpoint ?? null,
    OAuthClientId: oauth?.clientId ?? null,
    OAuthScope: oauth?.scope ?? null,
  };
}
