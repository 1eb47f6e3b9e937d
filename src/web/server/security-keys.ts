/**
 * Passkeys and security keys (WebAuthn). A challenge is valid for one response and a few minutes, and its context stays
 * on the server, where a page cannot change it. An administrator's key is a second factor. A user's passkey is the only
 * factor, so it must identify its owner, and its device must have checked a PIN or a fingerprint.
 *
 * A browser binds a key to a site. So that one key opens every host's console, the site is the accepted domain that
 * contains the host's name, if there is one. Browsers offer no keys at an IP address.
 *
 * Signature counters are not stored. That would need a quorum for every login, and an administrator must be able to log
 * in when the quorum is lost.
 */

import { isIP } from 'node:net';
import { domainToASCII } from 'node:url';
import type { AuthenticationResponseJSON, RegistrationResponseJSON } from '@simplewebauthn/server';
import type { Clock } from '../../base/clock.ts';
import { messageOf, Problem } from '../../base/problem.ts';
import type { Random } from '../../base/random.ts';
import { type SharedMap, type SharingOptions, unshared } from '../../base/shared/shared-state.ts';
import { MINUTE_MS } from '../../base/units.ts';
import { MAX_COMMENT_LENGTH } from '../../cluster/limits.ts';
import type { SecurityKey } from '../../cluster/register/document-records.ts';
import type { BrowserPlace, KeyChallenge } from './session-routes.ts';

const limits = {
  answerMs: 5 * MINUTE_MS,
  /** Pending challenges. The oldest are evicted first. */
  questions: 5_000,
  /** Per name, so that one client cannot evict the challenges of others. */
  questionsOfName: 20,
};

/** COSE: EdDSA, ES256, RS256. Others have public keys that are too large for the register. */
const ALGORITHMS = [-8, -7, -257];

type Key = Pick<SecurityKey, 'id' | 'publicKey' | 'site'>;

export interface KeyOwner {
  readonly name: string;
  /** The credential at the time of the challenge. */
  readonly credential: string;
  readonly keys: readonly Key[];
  /** For a passkey: the user handle, by which it identifies its owner at a login. */
  readonly handle?: Uint8Array;
}

interface Question {
  readonly kind: 'ask' | 'offer';
  readonly name: string;
  readonly credential: string;
  readonly site: string;
  readonly challenge: string;
  readonly standsAlone: boolean;
  readonly untilMs: number;
}

export interface SecurityKeysOptions extends SharingOptions {
  readonly acceptedDomains: () => readonly string[];
  readonly clock: Clock;
  readonly random: Random;
}

export class SecurityKeys {
  readonly #options: SecurityKeysOptions;
  readonly #questions: SharedMap<Question>;
  /** The tickets of each name, oldest first. Some may have been used. */
  readonly #tickets: SharedMap<readonly string[]>;

  constructor(options: SecurityKeysOptions) {
    const { sharedState = unshared } = options;
    this.#options = options;
    this.#questions = sharedState.map('challenges', limits.questions);
    this.#tickets = sharedState.map('tickets', limits.questions);
  }

  /** Creates a challenge for a login. Problem('KeyRefused') if none of the keys is for this site. */
  async ask(owner: KeyOwner, place: BrowserPlace): Promise<KeyChallenge> {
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

  /** Creates a challenge for a login by passkey alone. `from`: the client's network. Problem('KeyRefused') */
  async askAnybody(from: string, place: BrowserPlace): Promise<KeyChallenge> {
    const site = this.#siteOf(place);
    const { generateAuthenticationOptions } = await import('@simplewebauthn/server');
    const options = await generateAuthenticationOptions({ rpID: site, userVerification: 'required' });
    return this.#note('ask', { name: from, credential: '' }, site, options, true);
  }

  /** Creates a challenge for registering another key. Problem('KeyRefused') */
  async offer(owner: KeyOwner, place: BrowserPlace): Promise<KeyChallenge> {
    const site = this.#siteOf(place);
    const { generateRegistrationOptions } = await import('@simplewebauthn/server');
    const options = await generateRegistrationOptions({
      rpName: 'Holdfast',
      rpID: site,
      userName: owner.name,
      excludeCredentials: owner.keys.filter((key) => key.site === site).map(({ id }) => ({ id })),
      supportedAlgorithmIDs: ALGORITHMS,
      ...(owner.handle && {
        userID: new Uint8Array(owner.handle),
        authenticatorSelection: { residentKey: 'required', userVerification: 'required' },
      }),
    });
    return this.#note('offer', owner, site, options, owner.handle !== undefined);
  }

  /** Returns the ticket's challenge, which can be used only once. Problem('KeyRefused') */
  take(ticket: string, kind: Question['kind']): Question {
    const request = this.#questions.get(ticket);
    // A sibling process may have read it too, but only one deletes it.
    const isFirst = request !== undefined && this.#questions.delete(ticket);
    if (isFirst && request.kind === kind && this.#options.clock.monotonicMs() < request.untilMs) return request;
    throw refused('use the key', 'the challenge has expired. Start again');
  }

  /** Returns the key among `keys` that has signed the response. Problem('KeyRefused') */
  async check<K extends Key>(
    asked: Question,
    keys: readonly K[],
    response: object,
    { origin }: BrowserPlace,
  ): Promise<K> {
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
        requireUserVerification: asked.standsAlone,
      }),
    );
    if (!verified) throw refused('log in', 'the signature is not valid');
    return key;
  }

  /** Verifies a new key, and returns the data to store. Problem('KeyRefused') */
  async register(asked: Question, response: object, { origin }: BrowserPlace): Promise<Key> {
    const { verifyRegistrationResponse } = await import('@simplewebauthn/server');
    const { verified, registrationInfo } = await orRefused(() =>
      verifyRegistrationResponse({
        response: response as unknown as RegistrationResponseJSON,
        expectedChallenge: asked.challenge,
        expectedOrigin: origin,
        expectedRPID: asked.site,
        requireUserVerification: asked.standsAlone,
        supportedAlgorithmIDs: ALGORITHMS,
      }),
    );
    if (!verified) throw refused('register the key', 'its response is not valid');
    const { id, publicKey: bytes } = registrationInfo.credential;
    const publicKey = Buffer.from(bytes).toString('base64url');
    if (Math.max(id.length, publicKey.length) > MAX_COMMENT_LENGTH) throw refused('register the key', 'it is too long');
    return { id, publicKey, site: asked.site };
  }

  #note(
    kind: Question['kind'],
    { name, credential }: Pick<KeyOwner, 'name' | 'credential'>,
    site: string,
    options: { readonly challenge: string },
    standsAlone = false,
  ): KeyChallenge {
    const { clock, random } = this.#options;
    const ticket = random.bytes(16).toString('base64url');
    const untilMs = clock.monotonicMs() + limits.answerMs;
    const own = [...(this.#tickets.get(name) ?? []).filter((each) => this.#questions.has(each)), ticket];
    for (const oldest of own.slice(0, -limits.questionsOfName)) this.#questions.delete(oldest);
    this.#tickets.set(name, own.slice(-limits.questionsOfName));
    this.#questions.set(ticket, { kind, name, credential, site, challenge: options.challenge, standsAlone, untilMs });
    return { ticket, options };
  }

  #siteOf({ origin }: BrowserPlace): string {
    const host = URL.parse(origin)?.hostname ?? '';
    if (host !== '' && isIP(host.replace(/^\[|\]$/g, '')) === 0) return siteOf(host, this.#options.acceptedDomains());
    throw refused('use a key', 'browsers do not support keys at an IP address. Open this page by host name');
  }
}

/** The accepted domain that contains the host's name, or else the name itself. */
export function siteOf(host: string, acceptedDomains: readonly string[]): string {
  const above = acceptedDomains.map(domainToASCII).filter((domain) => host.endsWith(`.${domain}`));
  return above.toSorted((left, right) => left.length - right.length)[0] ?? host;
}

/** The library throws for any fault in a response, and responses are untrusted. */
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
