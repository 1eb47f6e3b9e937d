/**
 * HTTP over node:http, with one connection per request. `fetch` would load its parser on the serving thread, and
 * reports every error as "fetch failed".
 */
import http from 'node:http';
import https from 'node:https';
import { Readable } from 'node:stream';
import { BYTES_PER_TURN } from '../../base/async/turns.ts';
import { streamOfPieces } from '../../base/pieces.ts';
import type { HttpPost } from '../../base/wire/http-post.ts';
import { trustedAuthorities } from '../certificates/trusted-authorities.ts';

export const httpPost: HttpPost = async ({ url, path, headers, body, timeoutMs, maxResponseBytes }) => {
  const target = new URL(path, url);
  const fields = Object.entries(headers).map(([name, value]) => [name, onTheWire(value)] as const);
  const request = (target.protocol === 'https:' ? https : http).request(target, {
    method: 'POST',
    agent: false,
    ...(target.protocol === 'https:' && { secureContext: trustedAuthorities() }),
    headers: { ...Object.fromEntries(fields), 'Content-Length': body.sizeBytes },
  });
  const source = Readable.from(streamOfPieces(body, BYTES_PER_TURN), { objectMode: false });
  const { promise: failed, reject: fail } = Promise.withResolvers<never>();
  const timer = setTimeout(() => fail(new Error(`no answer within ${timeoutMs / 1000} seconds`)), timeoutMs);
  const read = async () => {
    const response = await new Promise<http.IncomingMessage>((resolve) => request.once('response', resolve));
    return { status: response.statusCode ?? 0, text: await textOf(response, maxResponseBytes) };
  };
  // If several addresses refuse, Node reports one error without a message.
  request.on('error', (error) => fail(error instanceof AggregateError ? error.errors[0] : error));
  source.on('error', fail).pipe(request);
  try {
    return await Promise.race([read(), failed]);
  } finally {
    clearTimeout(timer);
    source.destroy();
    request.destroy();
  }
};

function onTheWire(text: string): string {
  return Buffer.from(text.replace(/\p{Cc}/gu, ' ')).toString('latin1');
}

async function textOf(response: AsyncIterable<Buffer>, maxBytes: number): Promise<string> {
  const chunks: Buffer[] = [];
  let sizeBytes = 0;
  for await (const chunk of response) {
    sizeBytes += chunk.length;
    if (sizeBytes > maxBytes) throw new Error(`an answer of more than ${maxBytes} bytes`);
    chunks.push(chunk);
  }
  return Buffer.concat(chunks).toString();
}
