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
import type { SharingOptions } from '../../../base/shared/shared-state.ts';
import type { WebRequest, WebResponse } from '../../../base/wire/web-request.ts';
import type { OpenIdProvider } from '../../../copy-api/accounts/sign-in-methods.ts';
import type { KnownGroups } from '../../../directory/known-groups.ts';
import { HashScheduler } from '../../../directory/login/hash-scheduler.ts';
import { fetchProvider } from '../../../directory/sign-in/provider-links.ts';
import type { BrowserPlace } from '../session-routes.ts';
import { selfServiceLimits as limits } from './limits.ts';
import { type Claims, isGoogle, needsUserInfo, refused, userOf, withUserInfo } from './provider-claims.ts';

export interface OpenIdOptions extends KnownGroups, SharingOptions {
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
  readonly #turns: HashScheduler;
  #cached: { readonly key: string; readonly untilMs: number; readonly configuration: Configuration } | undefined;

  constructor(options: OpenIdOptions) {
    this.#options = options;
    this.#turns = new HashScheduler(limits.providerLogins, options.sharedState?.counts('provider logins'));
  }

  /** Null if no provider is set. */
  async displayName(): Promise<string | null> {
    return (await fetchProvider(this.#options.finders))?.displayName ?? null;
  }

  /** `isFresh`: the provider is asked to authenticate the user again. */
  start(place: BrowserPlace, isFresh: boolean): Promise<{ url: string; secret: string }> {
    return this.#run(place, async (library, configuration, provider) => {
      const secret = this.#options.random.bytes(32).toString('base64url');
      const { expectedState, expectedNonce, pkceCodeVerifier } = checksOf(secret);
      const url = library.buildAuthorizationUrl(configuration, {
        redirect_uri: new URL(place.origin).href,
        scope: provider.claim === 'email' ? 'openid email' : 'openid email profile',
        state: expectedState,
        nonce: expectedNonce,
        code_challenge: await library.calculatePKCECodeChallenge(pkceCodeVerifier),
        code_challenge_method: 'S256',
        ...ageParameters(provider, isFresh),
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
      const signed: Claims = tokens.claims() ?? {};
      const asks = needsUserInfo(provider, signed) && configuration.serverMetadata().userinfo_endpoint !== undefined;
      const userInfo = () =>
        library.fetchUserInfo(configuration, tokens.access_token, String(signed['sub'])).catch((error: unknown) => {
          if (!(provider.claim in signed)) throw error;
          // ADFS may refuse its own token there. The user is then told what the ID token lacks.
          this.#options.logger.warn({ reason: reasonOf(error) }, 'login: the OpenID provider sent no UserInfo');
          return {};
        });
      const claims = asks ? withUserInfo(provider, signed, await userInfo()) : signed;
      // Only the ID token tells the time of this login.
      const user = userOf(provider, { ...claims, auth_time: signed['auth_time'] }, this.#options.clock.wallMs());
      return { user, provider };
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
    const authenticate: ClientAuth = (server, client, body, headers) => {
      const takesBasic = server.token_endpoint_auth_methods_supported?.includes('client_secret_basic') ?? true;
      if (takesBasic) headers.set('authorization', basicCredentials(provider));
      else library.ClientSecretPost(provider.clientSecret)(server, client, body, headers);
    };
    const issuer = new URL(provider.issuer);
    // Set-OpenIdProvider accepts http only for a provider on the same machine.
    const insecure = issuer.protocol === 'http:' ? [library.allowInsecureRequests] : [];
    const options = { [library.customFetch]: this.#fetch, execute: [library.enableNonRepudiationChecks, ...insecure] };
    const configuration = await library.discovery(issuer, provider.clientId, undefined, authenticate, options);
    // A template such as Entra's `common` would admit the users of every tenant.
    if (URL.parse(configuration.serverMetadata().issuer)?.href !== issuer.href)
      throw new Error('the issuer that the provider reports differs from the configured one');
    this.#cached = { key, untilMs: nowMs + limits.providerMetadataMs, configuration };
    return configuration;
  }

  readonly #fetch: CustomFetch = async (url, { method, headers, body }) => {
    const form = body instanceof URLSearchParams ? body.toString() : undefined;
    const verb = method === 'POST' ? method : 'GET';
    const request: WebRequest = { url, method: verb, headers, body: form, ...limits.providerRequest };
    const first = await this.#options.webRequest(request);
    const again = withoutBasic(request, first);
    const response = again === undefined ? first : await this.#options.webRequest(again);
    const contentType = response.headers['content-type'] ?? '';
    return new Response(response.text, { status: response.status, headers: { 'content-type': contentType } });
  };
}

function checksOf(secret: string) {
  const derive = (purpose: string): string => sha256(Buffer.from(`${purpose} ${secret}`)).toString('base64url');
  return { expectedState: derive('state'), expectedNonce: derive('nonce'), pkceCodeVerifier: derive('verifier') };
}

/** Google cannot be made to authenticate a user again. It reports the last time, and only on request. */
function ageParameters(provider: OpenIdProvider, isFresh: boolean): Record<string, string> {
  const { usual, fresh } = limits.providerLoginAgeSeconds;
  if (!isFresh) return { max_age: String(usual) };
  const claims = JSON.stringify({ id_token: { auth_time: { essential: true } } });
  return { max_age: String(fresh), ...(isGoogle(provider) ? { claims } : { prompt: 'login' }) };
}

/** RFC 6749 2.3.1. The library also escapes `-`, `_` and `.`, and Google does not unescape them. */
function basicCredentials({ clientId, clientSecret }: OpenIdProvider): string {
  return `Basic ${btoa([clientId, clientSecret].map(encodeURIComponent).join(':'))}`;
}

/** The same request with the credentials in its body, if the provider may have failed to unescape them. */
function withoutBasic(request: WebRequest, { status, text }: WebResponse): WebRequest | undefined {
  const { authorization = '', ...headers } = request.headers ?? {};
  if (!authorization.startsWith('Basic ') || !(status === 401 || text.includes('"invalid_client"'))) return undefined;
  const [id, secret] = atob(authorization.slice('Basic '.length)).split(':');
  if (!`${id}${secret}`.includes('%') || typeof request.body !== 'string') return undefined;
  return { ...request, headers, body: `${request.body}&client_id=${id}&client_secret=${secret}` };
}

/** Takes only the OAuth error code or a message, because the library's errors also carry tokens. */
function reasonOf(error: unknown): string {
  const { error: code, cause } = Object(error) as { error?: unknown; cause?: unknown };
  if (typeof code === 'string') return `the provider responded with ${code.slice(0, 100)}`;
  return messageOf(cause instanceof Error ? cause : error).slice(0, 300);
}
