/** A TLS proxy in front of an S3 server. It fails one request in ten, in each of the ways that providers do. */
import { writeFileSync } from 'node:fs';
import http from 'node:http';
import https from 'node:https';
import { join } from 'node:path';
import { buffer } from 'node:stream/consumers';
import type { TestContext } from 'node:test';
import { SeededRandom } from '../../src/base/random.ts';
import { createAuthority, issueCertificate } from '../../src/platform/certificates/certificates.ts';
import { listenOnLoopback, tunnelProxy } from '../../src/platform/http-client/testing/tunnel-proxy.ts';

/** No resolver knows it, so only the CONNECT proxy leads there. */
const NAME = 's3.example.test';

interface ServerResult {
  readonly status: number;
  readonly headers: http.IncomingHttpHeaders;
  readonly body: Buffer;
}

/** `forward` has the server carry out the request. */
type Fault = (response: http.ServerResponse, forward: () => Promise<ServerResult>) => unknown;

function refusal(status: number, code: string): Fault {
  return (response) => response.writeHead(status).end(`<Error><Code>${code}</Code></Error>`);
}

const FAULTS: readonly Fault[] = [
  refusal(503, 'SlowDown'),
  async (response, forward) => {
    await forward();
    response.destroy();
  },
  async (response, forward) => {
    const { status, headers, body } = await forward();
    response.writeHead(status, headers).write(body.subarray(0, body.length >> 1), () => response.destroy());
  },
  refusal(500, 'InternalError'),
  (response) => response.writeHead(502).end('<html><h1>502 Bad Gateway</h1></html>'),
  (response) => response.destroy(),
  refusal(429, 'TooManyRequests'),
  refusal(400, 'RequestTimeout'),
  refusal(409, 'ConditionalRequestConflict'),
];

export interface FailingProxy {
  readonly endpoint: string;
  /** With it, a process trusts the proxy's certificate and reaches it through a CONNECT proxy. */
  readonly env: NodeJS.ProcessEnv;
  /** Whether each kind of fault has occurred. */
  hasFailedInEveryWay(): boolean;
}

/** `folder` gets the certificate of the authority. */
export async function failingProxy(t: TestContext, upstream: string, folder: string): Promise<FailingProxy> {
  const authority = await createAuthority('provider', crypto.randomUUID(), Date.now());
  const subject = { name: 'server', role: 'clients', alternativeNames: [NAME] } as const;
  const { certificate: cert, key } = await issueCertificate(authority, subject, Date.now());
  const authorityFile = join(folder, 'provider.pem');
  writeFileSync(authorityFile, authority.certificate);
  const random = new SeededRandom(Number(process.env['HOLDFAST_SEED'] ?? 1));
  let [requests, faults, failing] = [0, 0, 0];
  const serve = async (request: http.IncomingMessage, response: http.ServerResponse): Promise<void> => {
    const body = await buffer(request);
    const forward = () => ask(upstream, request, body);
    if (requests % 10 === 0) failing = requests + random.below(10);
    if (requests++ === failing) return void (await FAULTS[faults++ % FAULTS.length]?.(response, forward));
    const result = await forward();
    response.writeHead(result.status, result.headers).end(result.body);
  };
  const server = https.createServer({ cert, key }, (request, response) => {
    serve(request, response).catch(() => response.destroy());
  });
  const endpoint = `https://${NAME}:${await listenOnLoopback(t, server)}`;
  const proxy = `http://${(await tunnelProxy(t)).address}`;
  const env = { SSL_CERT_FILE: authorityFile, https_proxy: '', HTTPS_PROXY: proxy, no_proxy: '', NO_PROXY: '' };
  return { endpoint, env, hasFailedInEveryWay: () => faults >= FAULTS.length };
}

/** The Host header stays, since it is signed. */
async function ask(upstream: string, request: http.IncomingMessage, body: Buffer): Promise<ServerResult> {
  const { expect: _expect, ...headers } = request.headers;
  const incoming = await new Promise<http.IncomingMessage>((resolve, reject) => {
    const options = { method: request.method, path: request.url, headers, agent: false };
    http.request(upstream, options, resolve).on('error', reject).end(body);
  });
  return { status: incoming.statusCode ?? 502, headers: incoming.headers, body: await buffer(incoming) };
}
