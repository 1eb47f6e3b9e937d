/**
 * Passkeys and security keys of administrators, as browsers offer them (WebAuthn). A question is good for one answer
 * and a few minutes; what it was about stays here, so that a page can answer but not change it.
 *
 * A browser ties a key to a site. So that one key opens the console of every host, the site is the accepted domain in
 * which the host's name lies, where there is one. An address is no site: there browsers offer no keys.
 *
 * The counter that some keys have is not kept. To write it down would take a majority of the votes with every login,
 * and an administrator who comes because they are missing must get in.
 */
import { isIP } from 'node:net';
import { domainToASCII } from 'node:url';
import type { AuthenticationResponseJSON, RegistrationResponseJSON } from '@simplewebauthn/server';
import type { Clock } from '../../base/clock.ts';
import { messageOf, Problem } from '../../base/problem.ts';
import type { Random } from '../../base/random.ts';
import { MAX_COMMENT_LENGTH } from '../../cluster/limits.ts';
import type { SecurityKey } from '../../cluster/register/administrators.ts';
import type { BrowserPlace, KeyQuestion } from './session-routes.ts';

const limits = {
  answerMs: 5 * 60_000,
  /** Questions that wait for an answer; the oldest go first. */
  questions: 1_000,
};

/** COSE: EdDSA, ES256, RS256. Others have public keys that are too large for the register. */
const ALGORITHMS = [-8, -7, -257];

export interface KeyOwner {
  readonly name: string;
  /** Of the time of the question. */
  readonly credential: string;
  readonly keys: readonly SecurityKey[];
}

interface Question {
  readonly kind: 'ask' | 'offer';
  readonly name: string;
  readonly credential: string;
  readonly site: string;
  readonly challenge: string;
  readonly untilMs: number;
}

export interface SecurityKeysOptions {
  readonly acceptedDomains: () => readonly string[];
  readonly clock: Clock;
  readonly random: Random;
}

export class SecurityKeys {
  readonly #options: SecurityKeysOptions;
  readonly #questions = new Map<string, Question>();

  constructor(options: SecurityKeysOptions) {
    this.#options = options;
  }

  /** For a login. Problem('KeyRefused'): none of the keys is for this site. */
  async ask(owner: KeyOwner, place: BrowserPlace): Promise<KeyQuestion> {
    const site = this.#siteOf(place);
    const fitting = owner.keys.filter((key) => key.site === site);
    if (fitting.length === 0) {
      const sites = [...new Set(owner.keys.map((key) => key.site))].join(', ');
      throw refused(
        'log in',
        `the keys of this administrator are for ${sites}. Open the console by such a name, or use the token`,
      );
    }
    const { generateAuthenticationOptions } = await import('@simplewebauthn/server');
    const allowCredentials = fitting.map(({ id }) => ({ id }));
    const options = await generateAuthenticationOptions({
      rpID: site,
      allowCredentials,
      userVerification: 'preferred',
    });
    return this.#note('ask', owner, site, options);
  }

  /** For another key. Problem('KeyRefused') */
  async offer(owner: KeyOwner, place: BrowserPlace): Promise<KeyQuestion> {
    const site = this.#siteOf(place);
    const { generateRegistrationOptions } = await import('@simplewebauthn/server');
    const options = await generateRegistrationOptions({
      rpName: 'Holdfast',
      rpID: site,
      userName: owner.name,
      excludeCredentials: owner.keys.filter((key) => key.site === site).map(({ id }) => ({ id })),
      supportedAlgorithmIDs: ALGORITHMS,
    });
    return this.#note('offer', owner, site, options);
  }

  /** The question that is answered; each once. Problem('KeyRefused') */
  take(ticket: string, kind: Question['kind']): Question {
    const question = this.#questions.get(ticket);
    this.#questions.delete(ticket);
    if (question?.kind === kind && this.#options.clock.monotonicMs() < question.untilMs) return question;
    throw refused('use the key', 'it was asked for too long ago. Begin again');
  }

  /** Resolves when one of `keys` has answered. Problem('KeyRefused') */
  async check(
    asked: Question,
    keys: readonly SecurityKey[],
    response: object,
    { origin }: BrowserPlace,
  ): Promise<void> {
    const { verifyAuthenticationResponse } = await import('@simplewebauthn/server');
    const key = keys.find(({ id, site }) => site === asked.site && 'id' in response && response.id === id);
    if (key === undefined) throw refused('log in', 'this key is not registered');
    const credential = { id: key.id, publicKey: new Uint8Array(Buffer.from(key.publicKey, 'base64url')), counter: 0 };
    const { verified } = await orRefused(() =>
      verifyAuthenticationResponse({
        response: response as unknown as AuthenticationResponseJSON,
        expectedChallenge: asked.challenge,
        expectedOrigin: origin,
        expectedRPID: asked.site,
        credential,
        requireUserVerification: false,
      }),
    );
    if (!verified) throw refused('log in', 'the key has not signed what it was asked to');
  }

  /** What is to be kept of a new key. Problem('KeyRefused') */
  async register(
    asked: Question,
    response: object,
    { origin }: BrowserPlace,
  ): Promise<Pick<SecurityKey, 'id' | 'publicKey' | 'site'>> {
    const { verifyRegistrationResponse } = await import('@simplewebauthn/server');
    const { verified, registrationInfo } = await orRefused(() =>
      verifyRegistrationResponse({
        response: response as unknown as RegistrationResponseJSON,
        expectedChallenge: asked.challenge,
        expectedOrigin: origin,
        expectedRPID: asked.site,
        requireUserVerification: false,
        supportedAlgorithmIDs: ALGORITHMS,
      }),
    );
    if (!verified) throw refused('register the key', 'it has not signed what it was asked to');
    const { id, publicKey: bytes } = registrationInfo.credential;
    const publicKey = Buffer.from(bytes).toString('base64url');
    if (Math.max(id.length, publicKey.length) > MAX_COMMENT_LENGTH) throw refused('register the key', 'it is too long');
    return { id, publicKey, site: asked.site };
  }

  #note(
    kind: Question['kind'],
    { name, credential }: KeyOwner,
    site: string,
    options: { readonly challenge: string },
  ): KeyQuestion {
    const { clock, random } = this.#options;
    const ticket = random.bytes(16).toString('base64url');
    const untilMs = clock.monotonicMs() + limits.answerMs;
    this.#questions.set(ticket, { kind, name, credential, site, challenge: options.challenge, untilMs });
    for (const oldest of this.#questions.keys()) {
      if (this.#questions.size <= limits.questions) break;
      this.#questions.delete(oldest);
    }
    return { ticket, options };
  }

  #siteOf({ origin }: BrowserPlace): string {
    const host = URL.parse(origin)?.hostname ?? '';
    if (host !== '' && isIP(host.replace(/^\[|\]$/g, '')) === 0) return siteOf(host, this.#options.acceptedDomains());
    throw refused('use a key', 'browsers offer none at an address. Open the console by the name of a host');
  }
}

/** The accepted domain that the host's name lies in, or the name itself. */
export function siteOf(host: string, acceptedDomains: readonly string[]): string {
  const above = acceptedDomains.map(domainToASCII).filter((domain) => host.endsWith(`.${domain}`));
  return above.toSorted((left, right) => left.length - right.length)[0] ?? host;
}

/** The library throws for whatever is wrong with an answer, and an answer comes from anywhere. */
async function orRefused<T>(check: () => Promise<T>): Promise<T> {
  try {
    return await check();
  } catch (error) {
    throw refused('use the key', messageOf(error));
  }
}

function refused(action: string, state: string): Problem {
  return new Problem('KeyRefused', `Cannot ${action}: ${state}.`);
}
