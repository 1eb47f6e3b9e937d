/** One request to an ACME server. By node:https: `fetch` takes no list of authorities, and hides why it has failed. */
import { request as httpsRequest } from 'node:https';
import { messageOf, Problem } from '../../../base/problem.ts';
import { trustedAuthorities } from '../../certificates/trusted-authorities.ts';

const TIMEOUT_MS = 30_000;
/** A chain of certificates has a few thousand. */
const MAX_ANSWER_BYTES = 256 * 1024;

export interface AcmeAnswer {
  readonly status: number;
  readonly text: string;
  readonly nonce: string | undefined;
  readonly location: string | undefined;
  /** As the header has it: seconds, or a date. */
  readonly retryAfter: string | undefined;
}

/** A GET without `body`. Problem('AcmeUnreachable') */
export async function acmeRequest(url: string, body?: string): Promise<AcmeAnswer> {
  const signal = AbortSignal.timeout(TIMEOUT_MS);
  try {
    return await exchange(url, body, signal);
  } catch (cause) {
    const first = cause instanceof AggregateError ? cause.errors[0] : cause;
    const state = signal.aborted
      ? `no answer within ${TIMEOUT_MS / 1_000} s`
      : messageOf(first).replace(/; if the root CA.*/, '');
    throw new Problem('AcmeUnreachable', `${url} cannot be reached (${state})`, { temporary: true, cause });
  }
}

function exchange(url: string, body: string | undefined, signal: AbortSignal): Promise<AcmeAnswer> {
  // RFC 8555 6.1 demands the User-Agent.
  const headers = { 'user-agent': 'holdfast', ...(body !== undefined && { 'content-type': 'application/jose+json' }) };
  const method = body === undefined ? 'GET' : 'POST';
  const options = { method, headers, signal, agent: false, secureContext: trustedAuthorities() };
  return new Promise((resolve, reject) => {
    const request = httpsRequest(url, options, (response) => {
      const { 'replay-nonce': nonce, location, 'retry-after': retryAfter } = response.headers;
      let text = '';
      response.setEncoding('utf8').on('error', reject);
      response.on('data', (piece: string) => {
        text += piece;
        if (text.length > MAX_ANSWER_BYTES) request.destroy(new Error('its answer is too long'));
      });
      response.on('end', () =>
        resolve({ status: response.statusCode ?? 0, text, nonce: nonce?.toString(), location, retryAfter }),
      );
    });
    request.on('error', reject).end(body);
  });
}
