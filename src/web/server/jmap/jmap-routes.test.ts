import assert from 'node:assert/strict';
import { randomBytes } from 'node:crypto';
import { once } from 'node:events';
import { request as httpRequest } from 'node:http';
import { connect } from 'node:net';
import { type TestContext, test } from 'node:test';
import { setImmediate as nextTurn } from 'node:timers/promises';
import { HANG_LIMIT_MS } from '../../../base/testing/hang-limit.ts';
import { coreLimits, jmapLimits } from '../../../jmap/core/limits.ts';
import { CORE } from '../../../jmap/core/method.ts';
import { JmapWorld, type Json } from '../../../jmap/testing/jmap-world.ts';
import { newDelivery } from '../../../store/testing/store-world.ts';
import { openApp } from '../http.ts';
import { addJmapRoutes } from './jmap-routes.ts';
import { httpLimits, requestKinds } from './limits.ts';

const JSON_TYPE = { 'content-type': 'application/json' };
const ECHO = JSON.stringify({ using: [CORE], methodCalls: [['Core/echo', { a: 1 }, 'c']] });

async function serve(t: TestContext) {
  const world = await JmapWorld.start(t);
  const jo = await world.addUser('jo@example.org');
  const { app } = openApp(world.frontOptions);
  const state = {
    isEnabled: true,
    outcome: 'ok' as 'ok' | 'wrong' | 'disabled' | 'unavailable',
    logins: 0,
    revoke: (): void => undefined,
  };
  const traffic = { requests: { answered: 0, refused: 0, failed: 0 }, streams: () => 0 };
  const watch = (end: () => void) => {
    state.revoke = end;
    return () => undefined;
  };
  const authenticate = async () => {
    state.logins += 1;
    return { outcome: state.outcome, ...jo.user, watch };
  };
  addJmapRoutes(app, { ...world.frontOptions, traffic, isEnabled: () => state.isEnabled, authenticate });
  const origin = await app.listen({ host: '127.0.0.1', port: 0 });
  t.after(() => app.close());
  const get = (path: string, headers = {}) => fetch(origin + path, { headers });
  const post = (path: string, body: NonNullable<RequestInit['body']>, headers: Record<string, string> = JSON_TYPE) =>
    fetch(origin + path, { method: 'POST', body, headers, duplex: 'half' });
  /** A request whose body never ends. */
  const begin = (path: string, start: Buffer, headers = {}) => {
    const request = httpRequest(origin + path, { method: 'POST', headers: { ...JSON_TYPE, ...headers } });
    request.on('error', () => undefined).write(start);
    return request;
  };
  return { server: app.server, world, jo, state, traffic, origin, get, post, begin };
}

async function until(isTrue: () => boolean): Promise<void> {
  for (const signal = AbortSignal.timeout(HANG_LIMIT_MS); !isTrue(); await nextTurn()) signal.throwIfAborted();
}

const json = async (response: Promise<Response>): Promise<Json> => (await response).json();

test('JMAP over HTTP: the session: has URLs at the host that was asked, and the state of API responses', async (t) => {
  const { get, post, origin } = await serve(t);
  const { apiUrl, state } = await json(get('/.well-known/jmap'));
  assert.equal(apiUrl, `https://${new URL(origin).host}/jmap/api`);
  assert.deepEqual(await json(post('/jmap/api', ECHO)), {
    methodResponses: [['Core/echo', { a: 1 }, 'c']],
    sessionState: state,
  });
});

test('JMAP over HTTP: refused logins: only wrong credentials get 401, and the page gets no Basic challenge', async (t) => {
  const { get, state, traffic } = await serve(t);
  for (const [outcome, status] of [
    ['unavailable', 503],
    ['disabled', 403],
    ['wrong', 401],
  ] as const) {
    state.outcome = outcome;
    assert.equal((await get('/.well-known/jmap')).status, status);
  }
  assert.deepEqual(traffic.requests, { answered: 0, refused: 2, failed: 1 });
  const challenge = async (headers = {}) =>
    String((await get('/jmap/events', headers)).headers.get('www-authenticate'));
  assert.match(await challenge(), /^Basic /);
  assert.doesNotMatch(await challenge({ authorization: 'Bearer old' }), /Basic/);
  state.isEnabled = false;
  assert.equal((await get('/.well-known/jmap')).status, 404);
});

test('JMAP over HTTP: requests past the announced limits: get the limit error, and free their slots', async (t) => {
  const { post, begin, jo, state, traffic } = await serve(t);
  const uploadPath = `/jmap/upload/${jo.accountId}`;
  const wrongType = await post('/jmap/api', ECHO, { 'content-type': 'text/plain' });
  assert.match(`${wrongType.headers.get('content-type')} ${await wrongType.text()}`, /problem\+json.*error:notJSON/);
  const chunked = ReadableStream.from([Buffer.alloc(coreLimits.maxSizeRequest + 1)]);
  assert.partialDeepStrictEqual(await json(post('/jmap/api', chunked)), { status: 400, limit: 'maxSizeRequest' });
  const huge = begin(uploadPath, Buffer.alloc(1), { 'content-length': coreLimits.maxSizeUpload + 1 });
  assert.equal(await new Promise((resolve) => huge.once('response', ({ statusCode }) => resolve(statusCode))), 413);
  for (const [path, limit] of [
    ['/jmap/api', 'maxConcurrentRequests'],
    [uploadPath, 'maxConcurrentUpload'],
  ] as const) {
    state.logins = 0;
    const open = Array.from({ length: coreLimits[limit] }, () => begin(path, Buffer.alloc(1)));
    await until(() => state.logins === open.length);
    assert.partialDeepStrictEqual(await json(post(path, ECHO)), { status: 429, limit });
    for (const request of open) request.destroy();
    for (const signal = AbortSignal.timeout(HANG_LIMIT_MS); !(await post(path, ECHO)).ok;) signal.throwIfAborted();
  }
  assert.equal(traffic.requests.failed, 0);
});

test("JMAP over HTTP: slow bodies: only an accepted upload outlasts the port's timeout, up to its own", async (t) => {
  const { begin, jo, state, server } = await serve(t);
  const [path, start] = [`/jmap/upload/${jo.accountId}`, Buffer.alloc(1)];
  const cutOff = (at: string) => new Promise((resolve) => begin(at, start).once('close', resolve));
  const upload = begin(path, start);
  await until(() => state.logins === 1);
  t.mock.property(httpLimits, 'uploadMs', 1);
  await cutOff(path);
  const api = once(begin('/jmap/api', start), 'response');
  await until(() => state.logins === 3);
  Object.assign(server, { headersTimeout: 1, requestTimeout: 1 });
  assert.equal((await api)[0].statusCode, 408);
  assert.equal((await once(upload.end(), 'response'))[0].statusCode, 200);
});

test('JMAP over HTTP: a response that cannot be sent yet: keeps its slot', async (t) => {
  const { post, server, traffic } = await serve(t);
  t.mock.property(requestKinds.api as { perUser: number }, 'perUser', 1);
  server.once('connection', (socket) => t.mock.method(socket, 'write', () => false));
  post('/jmap/api', ECHO).catch(() => undefined);
  await until(() => traffic.requests.answered === 1);
  assert.equal((await post('/jmap/api', ECHO)).status, 429);
});

test('JMAP over HTTP: a client leaves with pipelined requests: no slot stays taken', async (t) => {
  const { origin, traffic } = await serve(t);
  const socket = connect(Number(new URL(origin).port), '127.0.0.1');
  socket.write('GET /jmap/events HTTP/1.1\r\nHost: a\r\n\r\n'.repeat(2));
  await once(socket, 'data');
  socket.destroy();
  await until(() => traffic.streams() === 0);
});

test('JMAP over HTTP: an aborted upload: leaves nothing', async (t) => {
  const { begin, jo, world } = await serve(t);
  const storedRows = () =>
    world.groups[0].database.connection.prepare('SELECT 1 FROM upload_chunk UNION ALL SELECT 1 FROM upload').all()
      .length;
  const request = begin(`/jmap/upload/${jo.accountId}`, Buffer.alloc(jmapLimits.chunkBytes + 1));
  await until(() => storedRows() > 0);
  request.destroy();
  await until(() => storedRows() === 0);
});

test('JMAP over HTTP: a download: has the uploaded bytes, and no browser would run it', async (t) => {
  const { get, post, jo } = await serve(t);
  const bytes = randomBytes(jmapLimits.chunkBytes + 7);
  const { blobId, ...rest } = await json(post(`/jmap/upload/${jo.accountId}`, bytes, { 'content-type': 'text/html' }));
  assert.deepEqual(rest, { accountId: jo.accountId, size: bytes.length, type: 'text/html' });
  const path = `/jmap/download/${jo.accountId}/${blobId}/${encodeURIComponent(`ä"\r\n${'x'.repeat(200)}`)}`;
  const response = await get(`${path}?type=text/html`);
  assert.ok(bytes.equals(Buffer.from(await response.arrayBuffer())));
  assert.partialDeepStrictEqual(Object.fromEntries(response.headers), {
    'content-type': 'text/html',
    'x-content-type-options': 'nosniff',
  });
  assert.match(
    String(response.headers.get('content-disposition')),
    /^attachment; filename="_{4}x+"; .*''%C3%A4%22%0D%0Ax+$/,
  );
  assert.match(String(response.headers.get('content-security-policy')), /^sandbox;/);
  for (const refused of [
    get(`${path}?type=text/javascript`, { 'sec-fetch-dest': 'script' }),
    get(`${path}?type=a/b%0D%0Ax:y`),
  ])
    assert.equal((await (await refused).blob()).type, 'application/octet-stream');
  assert.equal((await get(`/jmap/download/${jo.accountId}/U0/a`)).status, 404);
  assert.equal((await json(post(`/jmap/upload/${jo.accountId}`, Buffer.alloc(0), {}))).size, 0);
});

test('JMAP over HTTP: events: honour types, closeafter, Last-Event-ID and ping, and end on revocation', async (t) => {
  const { get, jo, state, traffic } = await serve(t);
  const path = '/jmap/events?types=Email&closeafter=state&ping=';
  const awaitEvent = async (response: Response): Promise<string> => {
    const [, id = '', data = ''] = /^event: state\nid: (.*)\ndata: (.*)\n\n/m.exec(await response.text()) ?? [];
    const { '@type': type, changed } = JSON.parse(data);
    assert.deepEqual([type, Object.keys(changed[jo.accountId])], ['StateChange', ['Email']]);
    return id;
  };
  const waiting = await get(`${path}0`);
  await jo.store.deliver(newDelivery(1, [jo.user.address]));
  const firstId = await awaitEvent(waiting);
  await jo.store.deliver(newDelivery(2, [jo.user.address]));
  const secondId = await awaitEvent(await get(`${path}0`, { 'last-event-id': firstId }));
  let text = '';
  for await (const piece of (await get(`${path}1`, { 'last-event-id': secondId })).body ?? []) {
    text += Buffer.from(piece).toString();
    if (text.includes('ping')) state.revoke();
  }
  assert.match(text, /^(:\n\n|event: ping\ndata: \{"interval":1\}\n\n){2,}$/);
  await until(() => traffic.streams() === 0);
  assert.equal((await get(`${path}-1`)).status, 400);
});

test('JMAP over HTTP: events: the copy is first to report that JMAP is off: the response ends properly', async (t) => {
  const { get, jo } = await serve(t);
  const response = await get('/jmap/events');
  await jo.store.recipients.change(jo.mailbox.id, { settings: { isJmapEnabled: false } });
  assert.match(await response.text(), /^(:\n\n)+$/);
});
