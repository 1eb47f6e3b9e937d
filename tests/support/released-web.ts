/** Compares a cluster with the web.json of a release: what its CalDAV, CardDAV and JMAP clients saw and kept. */
import assert from 'node:assert/strict';
import { once } from 'node:events';
import type { IncomingMessage } from 'node:http';
import { request } from 'node:https';
import { buffer } from 'node:stream/consumers';
import { TOTP } from 'otpauth';
import type { Json } from '../../src/jmap/testing/jmap-world.ts';
import type { Demo } from './demo.ts';
import { sha256Of } from './history.ts';
import { waitFor } from './wait.ts';

export interface ReleasedWeb {
  /** By path, as are the objects. */
  readonly collections: Readonly<Record<string, Collection>>;
  /** By user. */
  readonly emails: Readonly<Record<string, Emails>>;
  readonly totpSecretOfCarl: string;
}

interface Collection {
  readonly login: string;
  readonly objects: Readonly<Record<string, { readonly etag: string; readonly sha256: string }>>;
  readonly syncToken: string;
}

interface Emails {
  readonly list: readonly { readonly id: string }[];
  readonly signatures: readonly string[];
  readonly state: string;
}

export function passwordOf(address: string): string {
  return /^(anna|carl)@/.test(address) ? 'secret1' : 'demo';
}

/** Waits while a failover is in progress. The stored certificates are not verified, because they expire. */
function send(demo: Demo, user: string | undefined, method: string, path: string, body?: string | object) {
  const { address: host, ports } = demo.description;
  const type = typeof body === 'object' ? 'application/json' : 'application/xml';
  const login = user && { authorization: `Basic ${btoa(`${user}:${passwordOf(user)}`)}` };
  const headers = { ...login, 'content-type': type };
  return waitFor(`${method} ${path} is answered`, async () => {
    const options = { host, port: ports.selfService, method, path, headers, rejectUnauthorized: false, agent: false };
    const sent = request(options).end(typeof body === 'object' ? JSON.stringify(body) : body);
    const [response] = (await once(sent, 'response')) as [IncomingMessage];
    const bytes = await buffer(response);
    if (response.statusCode === 503) return undefined;
    return { status: response.statusCode, etag: response.headers.etag, bytes, text: bytes.toString() };
  });
}

/** The paths that have changed since the token. */
async function sync(demo: Demo, user: string, path: string, token: string): Promise<readonly string[] | 'refused'> {
  const parts = `<sync-token>${token}</sync-token><sync-level>1</sync-level><prop><getetag/></prop>`;
  const report = `<sync-collection xmlns="DAV:">${parts}</sync-collection>`;
  const { status, text } = await send(demo, user, 'REPORT', path, report);
  if (status === 403 && text.includes('valid-sync-token')) return 'refused';
  assert.equal(status, 207, text);
  return [...text.matchAll(/href>([^<]+)</g)].map(([, href = '']) => decodeURIComponent(href)).sort();
}

async function assertCollection(demo: Demo, path: string, expected: Collection, maySkip: boolean): Promise<void> {
  const { login, objects, syncToken } = expected;
  assert.deepEqual(await sync(demo, login, path, ''), Object.keys(objects).sort());
  const changed = await sync(demo, login, path, syncToken);
  const meetings: string[] = [];
  for (const [objectPath, object] of Object.entries(objects)) {
    const { etag, bytes, text } = await send(demo, login, 'GET', objectPath);
    // After a restore, all meetings are compared in the background, and an attendee learns the answers of the others.
    const unanswered = Buffer.from(text.replaceAll('PARTSTAT=ACCEPTED', 'PARTSTAT=NEEDS-ACTION'));
    if (maySkip && text !== String(unanswered) && sha256Of(unanswered) === object.sha256) meetings.push(objectPath);
    else assert.deepEqual({ etag, sha256: sha256Of(bytes) }, object, objectPath);
  }
  if (maySkip && changed === 'refused') return;
  assert.ok(changed !== 'refused' && changed.every((each) => meetings.includes(each)), `${path}: ${String(changed)}`);
}

async function assertEmails(demo: Demo, user: string, expected: Emails, maySkip: boolean): Promise<void> {
  const session = JSON.parse((await send(demo, user, 'GET', '/.well-known/jmap')).text);
  const accountId = session.primaryAccounts['urn:ietf:params:jmap:mail'];
  const methodCalls = [
    ['Email/get', { accountId, ids: null, properties: Object.keys(expected.list[0] ?? {}) }, '0'],
    ['Identity/get', { accountId, ids: null }, '1'],
    ['Email/changes', { accountId, sinceState: expected.state }, '2'],
  ];
  const using = Object.keys(session.capabilities);
  const { text } = await send(demo, user, 'POST', new URL(session.apiUrl).pathname, { using, methodCalls });
  const [[, emails], [, identities], [, changes]] = JSON.parse(text).methodResponses;
  const byId = (list: Emails['list']) => new Map(list.map((email) => [email.id, email]));
  assert.deepEqual(byId(emails.list), byId(expected.list), user);
  assert.deepEqual(identities.list.map(({ textSignature }: Json) => textSignature).sort(), expected.signatures, user);
  if (maySkip && changes.type === 'cannotCalculateChanges') return;
  assert.deepEqual([changes.created, changes.updated, changes.destroyed], [[], [], []], JSON.stringify(changes));
}

/** With `maySkip`, UIDs may have skipped ahead, so the server may refuse the clients' states and tokens. */
export async function assertWeb(demo: Demo, { collections, emails }: ReleasedWeb, maySkip: boolean): Promise<void> {
  for (const [path, collection] of Object.entries(collections)) await assertCollection(demo, path, collection, maySkip);
  for (const [user, expected] of Object.entries(emails)) await assertEmails(demo, user, expected, maySkip);
}

/** A subscriber reads the calendar at `path` without a login. */
export async function assertPublished(demo: Demo, path: string): Promise<void> {
  const { status, text } = await send(demo, undefined, 'GET', path);
  assert.equal(status, 200, text);
  assert.match(text, /^BEGIN:VCALENDAR\r\n.*\r\nBEGIN:VEVENT\r\n/s);
}

/** `now` reads the cluster's clock. A code works once, so call this once for each cluster. */
export async function assertSecondFactor(demo: Demo, web: ReleasedWeb, now: () => number): Promise<void> {
  const name = 'carl@example.test';
  const post = async (action: string, body: object) =>
    JSON.parse((await send(demo, name, 'POST', `/my/${action}`, body)).text);
  const { session, pending } = await post('log-in', { name, password: passwordOf(name) });
  assert.deepEqual([session, pending?.next], ['', 'code']);
  const code = new TOTP({ secret: web.totpSecretOfCarl }).generate({ timestamp: now() });
  assert.deepEqual(await post('answer-code', { ticket: pending.ticket, code }), { session: pending.ticket });
}
