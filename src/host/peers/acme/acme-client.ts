/**
 * A client of ACME (RFC 8555) for the challenge http-01. It provisions nothing: the answer to a challenge is its token
 * and the thumbprint of the account's key, so every front end can give it (web/server/public).
 */
import { createHash, createPrivateKey, createPublicKey, generateKeyPairSync, type KeyObject, sign } from 'node:crypto';
import { z } from 'zod';
import { type Clock, sleep } from '../../../base/clock.ts';
import { Problem } from '../../../base/problem.ts';
import { requestKey } from '../../certificates/certificates.ts';
import { type AcmeAnswer, acmeRequest } from './acme-request.ts';

const limits = {
  /** A server may reject any nonce, and sends the next one with that (RFC 8555 6.5). */
  nonceTries: 10,
  firstPollMs: 250,
  longestPollMs: 10_000,
  /** For the validation of all names, and again for the issuance. */
  waitMs: 3 * 60_000,
  shownCharacters: 400,
};

const problemSchema = z.object({ type: z.string().default(''), detail: z.string().default('') });
const directorySchema = z.object({
  newNonce: z.string(),
  newAccount: z.string(),
  newOrder: z.string(),
  meta: z.object({ termsOfService: z.string().optional() }).optional(),
});
const orderSchema = z.object({
  status: z.string(),
  authorizations: z.array(z.string()).max(100),
  finalize: z.string(),
  certificate: z.string().optional(),
  error: problemSchema.optional(),
});
const authorizationSchema = z.object({
  status: z.string(),
  identifier: z.object({ value: z.string() }),
  challenges: z.array(
    z.object({ type: z.string(), url: z.string(), status: z.string(), error: problemSchema.optional() }),
  ),
});

/** Its message is a state, without an action. */
export class AcmeRefusal extends Problem {
  /** How long the authority wants to be left alone; 0: it does not say. */
  readonly retryAfterMs: number;

  constructor(state: string, retryAfterMs = 0) {
    super('AcmeRefused', state.replace(/\p{Cc}+/gu, ' ').slice(0, limits.shownCharacters));
    this.retryAfterMs = retryAfterMs;
  }
}

/** PEM. */
export function newAccountKey(): string {
  const { privateKey } = generateKeyPairSync('ec', { namedCurve: 'P-256' });
  return privateKey.export({ type: 'pkcs8', format: 'pem' }).toString();
}

/** All methods throw AcmeRefusal or Problem('AcmeUnreachable'). One call at a time. */
export class AcmeClient {
  readonly #directoryUrl: string;
  readonly #key: KeyObject;
  readonly #clock: Clock;
  #directory: z.infer<typeof directorySchema> | undefined;
  #account: string | undefined;
  #nonce: string | undefined;

  constructor(directoryUrl: string, accountKey: string, clock: Clock) {
    this.#directoryUrl = directoryUrl;
    this.#key = createPrivateKey(accountKey);
    this.#clock = clock;
  }

  /** RFC 7638: the members in this order. */
  get #publicKey(): object {
    const { crv, kty, x, y } = createPublicKey(this.#key).export({ format: 'jwk' });
    return { crv, kty, x, y };
  }

  get thumbprint(): string {
    return createHash('sha256').update(JSON.stringify(this.#publicKey)).digest('base64url');
  }

  /** Their URL; undefined: the authority has none. */
  async termsOfService(): Promise<string | undefined> {
    return (await this.#urls()).meta?.termsOfService;
  }

  /** Makes the account, or finds it by its key, and accepts the terms. `contact`: a mail address, or ''. */
  async register(contact: string): Promise<void> {
    const contacts = contact === '' ? [] : [`mailto:${contact}`];
    const payload = { termsOfServiceAgreed: true, contact: contacts };
    this.#account = undefined;
    const { status, location } = await this.#post((await this.#urls()).newAccount, payload);
    if (location === undefined) throw new AcmeRefusal('the authority has named no account');
    this.#account = location;
    // An account that exists keeps its contact (RFC 8555 7.3.1).
    if (status === 200 && contact !== '') await this.#post(location, { contact: contacts });
  }

  /** After `register`. Both PEM: the chain, and a new key. */
  async obtain(names: readonly string[]): Promise<{ readonly certificate: string; readonly key: string }> {
    const identifiers = names.map((value) => ({ type: 'dns', value }));
    const made = await this.#post((await this.#urls()).newOrder, { identifiers });
    const { authorizations, finalize } = read(orderSchema, made);
    const url = made.location ?? '';
    for (const authorization of authorizations) await this.#accept(authorization);
    const validated = await this.#poll(url, 'pending');
    if (validated.status === 'invalid') throw await this.#whyInvalid(validated);
    const { key, proof } = await requestKey(names);
    const csr = Buffer.from(proof.replace(/-----.*?-----/g, ''), 'base64').toString('base64url');
    await this.#post(finalize, { csr });
    const issued = await this.#poll(url, 'processing');
    if (issued.certificate === undefined) throw await this.#whyInvalid(issued);
    return { certificate: (await this.#post(issued.certificate)).text, key };
  }

  /** One from an earlier order may still be valid. */
  async #accept(url: string): Promise<void> {
    const { status, identifier, challenges } = read(authorizationSchema, await this.#post(url));
    if (status !== 'pending') return;
    const challenge = challenges.find(({ type }) => type === 'http-01');
    if (challenge === undefined)
      throw new AcmeRefusal(`the authority offers no HTTP challenge for ${identifier.value}`);
    if (challenge.status === 'pending') await this.#post(challenge.url, {});
  }

  async #poll(url: string, whileStatus: string): Promise<z.infer<typeof orderSchema>> {
    const endMs = this.#clock.monotonicMs() + limits.waitMs;
    for (let pauseMs = limits.firstPollMs; this.#clock.monotonicMs() < endMs; pauseMs *= 2) {
      const answer = await this.#post(url);
      const order = read(orderSchema, answer);
      if (order.status !== whileStatus) return order;
      await sleep(this.#clock, Math.min(Math.max(pauseMs, this.#retryAfterMs(answer)), limits.longestPollMs));
    }
    throw new AcmeRefusal(`the order is still ${whileStatus} after ${limits.waitMs / 1_000} s`);
  }

  async #whyInvalid({ authorizations, status, error }: z.infer<typeof orderSchema>): Promise<AcmeRefusal> {
    for (const url of authorizations) {
      const { identifier, challenges } = read(authorizationSchema, await this.#post(url));
      const detail = challenges.find((each) => each.error !== undefined)?.error?.detail;
      if (detail !== undefined)
        return new AcmeRefusal(`the authority could not validate ${identifier.value} on port 80 (${detail})`);
    }
    return new AcmeRefusal(`the order is ${status} (${error?.detail ?? 'no reason is given'})`);
  }

  async #urls(): Promise<z.infer<typeof directorySchema>> {
    this.#directory ??= read(directorySchema, await acmeRequest(this.#directoryUrl));
    return this.#directory;
  }

  /** Without a payload it only reads (RFC 8555 6.3). */
  async #post(url: string, payload?: object): Promise<AcmeAnswer> {
    for (let tries = 1; ; tries++) {
      const nonce = this.#nonce ?? (await acmeRequest((await this.#urls()).newNonce)).nonce;
      this.#nonce = undefined;
      const answer = await acmeRequest(url, this.#signed(url, nonce, payload));
      this.#nonce = answer.nonce;
      if (answer.status < 300) return answer;
      const { type = '', detail = `HTTP ${answer.status}` } = problemSchema.safeParse(jsonOf(answer)).data ?? {};
      if (type.endsWith(':badNonce') && tries < limits.nonceTries) continue;
      const what = type.endsWith(':rateLimited') ? "the authority's rate limit is reached" : 'the authority refuses';
      throw new AcmeRefusal(`${what} (${detail})`, this.#retryAfterMs(answer));
    }
  }

  #signed(url: string, nonce: string | undefined, content: object | undefined): string {
    const encoded = (value: object): string => Buffer.from(JSON.stringify(value)).toString('base64url');
    const signer = this.#account === undefined ? { jwk: this.#publicKey } : { kid: this.#account };
    const [header, payload] = [encoded({ alg: 'ES256', ...signer, nonce, url }), content ? encoded(content) : ''];
    const signature = sign('sha256', Buffer.from(`${header}.${payload}`), {
      key: this.#key,
      dsaEncoding: 'ieee-p1363',
    });
    return JSON.stringify({ protected: header, payload, signature: signature.toString('base64url') });
  }

  #retryAfterMs({ retryAfter = '0' }: AcmeAnswer): number {
    const ms = /^\d+$/.test(retryAfter) ? Number(retryAfter) * 1_000 : Date.parse(retryAfter) - this.#clock.wallMs();
    return Math.max(0, ms || 0);
  }
}

function jsonOf({ text }: AcmeAnswer): unknown {
  try {
    return JSON.parse(text);
  } catch {
    return undefined;
  }
}

function read<T>(schema: z.ZodType<T>, answer: AcmeAnswer): T {
  const { data } = schema.safeParse(jsonOf(answer));
  if (data !== undefined) return data;
  throw new AcmeRefusal(`the server's answer (HTTP ${answer.status}) is not ACME. Check the URL of the directory`);
}
