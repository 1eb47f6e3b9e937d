/**
 * The login routes. `POST /api/v1/session` takes a name and password and returns a session, which is used like the
 * token. An administrator with a security key first gets a challenge. `LoginService` checks passwords and keys.
 */
import type { FastifyInstance, FastifyRequest } from 'fastify';
import * as v from 'valibot';
import { adminLimits } from '../../admin/limits.ts';
import { Problem } from '../../base/problem.ts';
import type { ApiCaller, NewSession } from './sessions.ts';

/** The site at which the browser has opened the page. Keys are bound to a site. */
export interface BrowserPlace {
  /** The value of the Origin header. */
  readonly origin: string;
  readonly remoteAddress: string;
}

/** The password was correct, and a security key is required. `options` are for the browser (WebAuthn). */
export interface KeyChallenge {
  readonly ticket: string;
  readonly options: object;
}

export interface NamedKey {
  readonly title: string;
  readonly site: string;
  readonly addedMs: number;
}

/** All throw Problems: 'LoginRefused', 'LoginThrottled', 'KeyRefused', 'Busy'. */
export interface LoginService {
  /** Undefined if the session is unknown or has ended. */
  callerOf(session: string): ApiCaller | undefined;
  logIn(
    given: { readonly name: string; readonly password: string },
    place: BrowserPlace,
  ): Promise<NewSession | KeyChallenge>;
  /** `response`: the browser's response to the challenge's options. */
  answerKey(given: { readonly ticket: string; readonly response: object }, place: BrowserPlace): Promise<NewSession>;
  logOut(session: string): void;
  keysOf(name: string): readonly NamedKey[];
  newKey(name: string, place: BrowserPlace): Promise<KeyChallenge>;
  addKey(
    given: { readonly ticket: string; readonly title: string; readonly response: object },
    place: BrowserPlace,
  ): Promise<void>;
}

/** These need no token, because their callers are about to authenticate. */
export const loginPaths: readonly string[] = ['/api/v1/session', '/api/v1/session/key'];

/** Marks a route that reveals nothing about other domains. Callers bound to domains can use no other (http.ts). */
export const forDomains = { config: { isForDomains: true } };

const text = v.pipe(v.string(), v.maxCodePoints(adminLimits.passwordCharacters));
const response = v.record(v.string(), v.unknown());
const loginSchema = v.strictObject({ name: text, password: text });
const answerSchema = v.strictObject({ ticket: text, response });
const newKeySchema = v.strictObject({
  ticket: text,
  response,
  title: v.pipe(v.string(), v.trim(), v.minLength(1), v.maxCodePoints(adminLimits.nameCharacters)),
});

export function addSessionRoutes(
  app: FastifyInstance,
  logins: LoginService,
  {
    callerOf,
    shownBy,
  }: { callerOf: (request: FastifyRequest) => ApiCaller; shownBy: (request: FastifyRequest) => string },
): void {
  const nameOf = (request: FastifyRequest): string => {
    const { name } = callerOf(request);
    if (name !== null) return name;
    throw new Problem(
      'KeyRefused',
      'Cannot register a key: the cluster token belongs to no administrator. Log in by name first.',
    );
  };
  app.post('/api/v1/session', async (request) => logins.logIn(read(loginSchema, request), placeOf(request)));
  app.post('/api/v1/session/key', async (request) => logins.answerKey(read(answerSchema, request), placeOf(request)));
  app.get('/api/v1/session', forDomains, async (request) => {
    const { name, permission, domains } = callerOf(request);
    return { name, permission, domains, keys: name === null ? [] : logins.keysOf(name) };
  });
  app.delete('/api/v1/session', forDomains, async (request) => {
    logins.logOut(shownBy(request));
    return {};
  });
  app.post('/api/v1/session/new-key', forDomains, async (request) => logins.newKey(nameOf(request), placeOf(request)));
  app.put('/api/v1/session/new-key', forDomains, async (request) => {
    nameOf(request);
    await logins.addKey(read(newKeySchema, request), placeOf(request));
    return {};
  });
}

export function placeOf({ headers, protocol, ip }: FastifyRequest): BrowserPlace {
  return { origin: headers.origin ?? `${protocol}://${headers.host}`, remoteAddress: ip };
}

function read<T>(schema: v.GenericSchema<unknown, T>, { body }: FastifyRequest): T {
  const result = v.safeParse(schema, body);
  if (result.success) return result.output;
  // The error does not echo the input, which may be a password.
  const at = v.getDotPath(result.issues[0]) ?? '';
  throw new Problem('RequestInvalid', `Cannot read the request: ${at === '' ? 'its body' : at} is missing or wrong`);
}
