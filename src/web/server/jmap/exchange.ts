/** One authenticated JMAP request, as its handler gets it. */
import type { FastifyReply, FastifyRequest } from 'fastify';
import type { Cancel, Clock } from '../../../base/clock.ts';
import { Problem } from '../../../base/problem.ts';
import { coreLimits } from '../../../jmap/core/limits.ts';
import type { JmapUser } from '../../../jmap/core/protocol.ts';
import type { JmapFrontEnd } from '../../../jmap/front/front-end.ts';
import { limitExceeded } from '../../../jmap/front/request.ts';

export interface Exchange {
  readonly request: FastifyRequest;
  readonly reply: FastifyReply;
  readonly user: JmapUser;
  /** Calls `end` when the user's credentials may have been revoked. */
  readonly watch: (end: () => void) => Cancel;
  /** Resolves when the response has been sent, or the client has left. */
  readonly closed: Promise<unknown>;
  readonly front: JmapFrontEnd;
  readonly clock: Clock;
  readonly isEnabled: () => boolean;
}

/** A variable of the URL's path or query. It is empty if absent. Problem('RequestInvalid') */
export function urlVariable({ params, query }: FastifyRequest, name: string): string {
  const value = (params as Record<string, unknown>)[name] ?? (query as Record<string, unknown>)[name] ?? '';
  if (typeof value !== 'string') throw invalidVariable(name, 'given once');
  return value;
}

export function invalidVariable(name: string, expected: string): Problem {
  return new Problem('RequestInvalid', `Cannot read the request: ${name} must be ${expected}.`);
}

/** The connection stays open when the limit is exceeded, so that the client gets the response. */
export async function* bodyOf(
  { raw, headers }: FastifyRequest,
  limit: 'maxSizeRequest' | 'maxSizeUpload',
): AsyncGenerator<Buffer> {
  if (Number(headers['content-length']) > coreLimits[limit]) throw limitExceeded(limit);
  let sizeBytes = 0;
  for await (const piece of raw.iterator({ destroyOnReturn: false }) as AsyncIterable<Buffer>) {
    sizeBytes += piece.length;
    if (sizeBytes > coreLimits[limit]) throw limitExceeded(limit);
    yield piece;
  }
}
