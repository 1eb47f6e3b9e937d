/**
 * OAuth access tokens for smarthosts and imports, by the client credentials grant (RFC 6749 4.4). A token is kept in
 * memory until shortly before it expires, and connections that need one at the same time share one request.
 */

import * as v from 'valibot';
import type { Clock } from '../../base/clock.ts';
import { messageOf } from '../../base/problem.ts';
import type { SendWebRequest, WebResponse } from '../../base/wire/web-request.ts';
import type { OAuthClient } from '../transit/outgoing/send-connector.ts';
import { accessTokenLimits as limits } from './limits.ts';

export class TokenError extends Error {
  /** The same request would fail again. Otherwise the server was unreachable, busy or failing. */
  readonly isRefusal: boolean;
  /** 0 if the server has not asked for a pause. */
  readonly retryAfterMs: number;

  constructor(message: string, response: WebResponse | undefined) {
    super(message);
    this.isRefusal = response !== undefined && response.status < 500 && ![408, 429].includes(response.status);
    this.retryAfterMs = (Number(response?.headers['retry-after']) || 0) * 1_000;
  }
}

export interface ClientCredentials extends OAuthClient {
  readonly clientSecret: string;
}

export interface AccessToken {
  readonly value: string;
  /** By the monotonic clock. */
  readonly usableUntilMs: number;
}

interface Entry {
  readonly request: Promise<AccessToken>;
  /** Absent while the request is under way. */
  token?: AccessToken;
}

const granted = v.object({
  access_token: v.pipe(v.string(), v.regex(/^[\x21-\x7e]+$/)),
  // Microsoft's older endpoint sends the number as a string.
  expires_in: v.optional(v.unknown()),
});
const refused = v.object({ error: v.string(), error_description: v.optional(v.string()) });

export class AccessTokens {
  readonly #request: SendWebRequest;
  readonly #clock: Pick<Clock, 'monotonicMs'>;
  readonly #entries = new Map<string, Entry>();

  constructor(request: SendWebRequest, clock: Pick<Clock, 'monotonicMs'>) {
    this.#request = request;
    this.#clock = clock;
  }

  /** `rejected`: a token that was not accepted. Rejects with a TokenError that quotes the token server. */
  get(credentials: ClientCredentials, rejected?: AccessToken): Promise<AccessToken> {
    const nowMs = this.#clock.monotonicMs();
    for (const [key, { token }] of this.#entries)
      if (token !== undefined && (token === rejected || token.usableUntilMs <= nowMs)) this.#entries.delete(key);
    const key = JSON.stringify(credentials);
    const known = this.#entries.get(key);
    if (known !== undefined) return known.request;
    const entry: Entry = { request: this.#fetch(credentials) };
    this.#entries.set(key, entry);
    entry.request.then(
      (token) => Object.assign(entry, { token }),
      () => this.#entries.delete(key),
    );
    return entry.request;
  }

  async #fetch({ tokenEndpoint: url, clientId, clientSecret, scope }: ClientCredentials): Promise<AccessToken> {
    const form = { grant_type: 'client_credentials', client_id: clientId, client_secret: clientSecret };
    const body = new URLSearchParams({ ...form, ...(scope !== null && { scope }) }).toString();
    const headers = { 'content-type': 'application/x-www-form-urlencoded', accept: 'application/json' };
    const { timeoutMs, maxResponseBytes } = limits;
    const askedMs = this.#clock.monotonicMs();
    let received: WebResponse | undefined;
    try {
      received = await this.#request({ url, method: 'POST', headers, body, timeoutMs, maxResponseBytes });
      const { status, text } = received;
      const response = v.safeParse(granted, jsonOf(text));
      if (status !== 200 || !response.success) throw new Error(refusalOf(status, text));
      return { value: response.output.access_token, usableUntilMs: askedMs + usableMs(response.output.expires_in) };
    } catch (error) {
      const encoded = new URLSearchParams({ s: clientSecret }).toString().slice('s='.length);
      const reason = withoutSecrets(messageOf(error), [clientSecret, encoded, encodeURIComponent(clientSecret)]);
      const quoted = reason.slice(0, limits.maxQuotedCharacters);
      throw new TokenError(`no OAuth token from ${new URL(url).host}: ${quoted}`, received);
    }
  }
}

/** Another server's text ends up in logs and bounces, and some servers echo what they were sent. */
export function withoutSecrets(text: string, secrets: readonly string[]): string {
  const hidden = secrets.filter(Boolean).reduce((rest, secret) => rest.replaceAll(secret, '[secret]'), text);
  return hidden.replace(/[\s\p{Cc}]+/gu, ' ');
}

function usableMs(expiresIn: unknown): number {
  const lifeMs = Number(expiresIn) > 0 ? Number(expiresIn) * 1_000 : limits.assumedLifeMs;
  return Math.min(lifeMs - Math.min(limits.renewBeforeMs, lifeMs / 2), limits.maxLifeMs);
}

/** An unreadable success response is not quoted, because it may contain a token. */
function refusalOf(status: number, text: string): string {
  const refusal = v.safeParse(refused, jsonOf(text));
  if (refusal.success) return `HTTP ${status} ${refusal.output.error} ${refusal.output.error_description ?? ''}`.trim();
  return status < 300 ? `HTTP ${status} without an access_token` : `HTTP ${status} ${text}`.trim();
}

function jsonOf(text: string): unknown {
  try {
    return JSON.parse(text);
  } catch {
    return undefined;
  }
}
