/**
 * The OpenID Connect authorization code flow with PKCE. Front ends keep no state of a login: the browser tab holds one
 * secret, from which state, nonce and code verifier are derived. So any front end can finish the login, and a code or
 * a callback URL is useless in another browser.
 */
import type { ClientAuth, Configuration, CustomFetch } from 'openid-client';
import { sha256 } from '../../../base/checksum.ts';
import type { Clock } from '../../../base/clock.ts';
import type { Logger } from '../../../base/logger.ts';
import { isProblem, messageOf, Problem } from '../../../base/problem.ts';
import type { Random } from '../../../base/random.ts';
import type { OpenIdProvider } from '../../../copy-api/sign-in/sign-in-methods.ts';
import type { KnownGroups } from '../../../directory/known-groups.ts';
import { HashScheduler } from '../../../directory/login/hash-scheduler.ts';
import { fetchProvider, type ProviderUser } from '../../../directory/sign-in/provider-links.ts';
import { parseAddress } from '../../../mail/address.ts';
import { isInDomains } from '../../../mail/domains.ts';
import type { WebRequest, WebResponse } from '../../../platform/http-client/web-request.ts';
import type { BrowserPlace } from '../session-routes.ts';
import { selfServiceLimits as limits } from './limits.ts';

export interface OpenIdOptions extends KnownGroups {
  readonly webRequest: (request: WebRequest) => Promise<WebResponse>;
  readonly clock: Clock;
  readonly random: Random;
  readonly logger: Logger;
}

type Library = typeof import('openid-client');
type Step<T> = (library: Library, configuration: Configuration, provider: OpenIdProvider) => Promise<T>;

/** Its methods throw Problem('LoginRefused'), and a temporary one while no storage group responds. */
export class OpenIdClient {
  readonly #options: OpenIdOptions;
  readonly #turns = new HashScheduler(limits.providerLogins);
  #cached: { readonly key: string; readonly untilMs: number; readonly configuration: Configuration } | undefined;

  constructor(options: OpenIdOptions) {
    this.#options = options;
  }

  /** Null if no provider is set. */
  async displayName(): Promise<string | null> {
    return (await fetchProvider(this.#options.finders))?.displayName ?? null;
  }

  start(place: BrowserPlace): Promise<{ url: string; secret: string }> {
    return this.#run(place, async (library, configuration, { claim }) => {
      const secret = this.#options.random.bytes(32).toString('base64url');
      const { expectedState, expectedNonce, pkceCodeVerifier } = checksOf(secret);
      const url = library.buildAuthorizationUrl(configuration, {
        redirect_uri: new URL(place.origin).href,
        scope: claim === 'email' ? 'openid email' : 'openid email profile',
        state: expectedState,
        nonce: expectedNonce,
        code_challenge: await library.calculatePKCECodeChallenge(pkceCodeVerifier),
        code_challenge_method: 'S256',
      });
      return { url: url.href, secret };
    });
  }

  /** `query` is that of the URL to which the provider has sent the browser. */
  finish({ query, secret }: { query: string; secret: string }, place: BrowserPlace) {
    return this.#run(place, async (library, configuration, provider) => {
      const [url, checks] = [Object.assign(new URL(place.origin), { search: query }), checksOf(secret)];
      if (url.searchParams.get('state') !== checks.expectedState)
        throw refused(provider, 'the login was not started in this browser tab. Start again');
      const tokens = await library.authorizationCodeGrant(configuration, url, checks);
      const signed: Record<string, unknown> = tokens.claims() ?? {};
      const subject = String(signed['sub']);
      // In the code flow a provider may keep these claims for its UserInfo endpoint (OpenID Connect Core 5.4).
      const isComplete = provider.claim in signed && (provider.claim !== 'email' || 'email_verified' in signed);
      const asks = !isComplete && configuration.serverMetadata().userinfo_endpoint !== undefined;
      const claims = asks ? await library.fetchUserInfo(configuration, tokens.access_token, subject) : signed;
      return { user: userOf(provider, subject, claims), provider };
    });
  }

  async #run<T extends object>({ remoteAddress }: BrowserPlace, step: Step<T>): Promise<T> {
    const { finders, logger } = this.#options;
    const provider = await fetchProvider(finders);
    if (provider === null)
      throw new Problem('LoginRefused', 'Cannot log in: no identity provider is set. Use your password.');
    const library = await import('openid-client');
    try {
      const run = async () => await step(library, await this.#configuration(library, provider), provider);
      const result = await this.#turns.run(remoteAddress, run);
      if (result === undefined) throw refused(provider, 'too many logins are waiting. Try again in a minute');
      return result;
    } catch (error) {
      const reason = reasonOf(error);
      logger.warn({ remoteAddress, issuer: provider.issuer, reason }, 'login: OpenID Connect failed');
      throw isProblem(error) ? error : refused(provider, `${reason}. Try again, or tell your administrator`);
    }
  }

  async #configuration(library: Library, provider: OpenIdProvider): Promise<Configuration> {
    const [key, nowMs] = [JSON.stringify(provider), this.#options.clock.monotonicMs()];
    if (this.#cached?.key === key && nowMs < this.#cached.untilMs) return this.#cached.configuration;
    const authenticate: ClientAuth = (server, ...request) => {
      const takesBasic = server.token_endpoint_auth_methods_supported?.includes('client_secret_basic') ?? true;
      return (takesBasic ? library.ClientSecretBasic : library.ClientSecretPost)(provider.clientSecret)(
        server,
        ...request,
      );
    };
    const issuer = new URL(provider.issuer);
    // Set-OpenIdProvider accepts http only for a provider on the same machine.
    const insecure = issuer.protocol === 'http:' ? [library.allowInsecureRequests] : [];
    const options = { [library.customFetch]: this.#fetch, execute: [library.enableNonRepudiationChecks, ...insecure] };
    const configuration = await library.discovery(issuer, provider.clientId, undefined, authenticate, options);
    // A template such as Entra's `common` would admit the users of every tenant.
    if (URL.parse(configuration.serverMetadata().issuer)?.href !== issuer.href)
      throw new Error('the provider reports another issuer than the one that is set');
    this.#cached = { key, untilMs: nowMs + limits.providerMetadataMs, configuration };
    return configuration;
  }

  readonly #fetch: CustomFetch = async (url, { method, headers, body }) => {
    const form = body instanceof URLSearchParams ? body.toString() : undefined;
    const request = { url, method: method === 'POST' ? method : 'GET', headers, body: form } as const;
    const response = await this.#options.webRequest({ ...request, ...limits.providerRequest });
    const contentType = response.headers['content-type'] ?? '';
    return new Response(response.text, { status: response.status, headers: { 'content-type': contentType } });
  };
}

function checksOf(secret: string) {
  const derive = (purpose: string): string => sha256(Buffer.from(`${purpose} ${secret}`)).toString('base64url');
  return { expectedState: derive('state'), expectedNonce: derive('nonce'), pkceCodeVerifier: derive('verifier') };
}

function userOf(provider: OpenIdProvider, subject: string, claims: Record<string, unknown>): ProviderUser {
  const { issuer, claim, domains } = provider;
  const address = claims[claim];
  if (!/^.{1,255}$/.test(subject)) throw refused(provider, 'it sent an invalid subject. Tell your administrator');
  if (typeof address !== 'string' || parseAddress(address) === undefined)
    throw refused(provider, `it sent no address in the claim ${claim}. Tell your administrator`);
  if (claim === 'email' && String(claims['email_verified']) !== 'true')
    throw refused(provider, `it has not verified the address ${address}. Verify it there`);
  if (!isInDomains(domains, address))
    throw refused(provider, `it is not enabled for the domain of ${address}. Use another account, or your password`);
  return { issuer, subject, address };
}

/** Takes only the OAuth error code or a message, because the library's errors also carry tokens. */
function reasonOf(error: unknown): string {
  const { error: code, cause } = Object(error) as { error?: unknown; cause?: unknown };
  if (typeof code === 'string') return `the provider responded with ${code.slice(0, 100)}`;
  return messageOf(cause instanceof Error ? cause : error).slice(0, 300);
}

function refused({ displayName }: OpenIdProvider, state: string): Problem {
  return new Problem('LoginRefused', `Cannot log in with ${displayName}: ${state}.`);
}
