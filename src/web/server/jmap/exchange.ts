/** One authenticated JMAP request, as its handler gets it. */
import type { FastifyRequest } from 'fastify';
import { Problem } from '../../../base/problem.ts';
import { coreLimits } from '../../../jmap/core/limits.ts';
import type { JmapFrontEnd } from '../../../jmap/front/front-end.ts';
import { limitExceeded } from '../../../jmap/front/request.ts';
import type { EventWriters } from './event-writers.ts';
import { boundedBody, type UserRequest } from './user-requests.ts';

export interface Exchange extends UserRequest {
  readonly front: JmapFrontEnd;
  readonly writers: EventWriters;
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

export function bodyOf(request: FastifyRequest, limit: 'maxSizeRequest' | 'maxSizeUpload'): AsyncGenerator<Buffer> {
  return boundedBody(request, coreLimits[limit], () => limitExceeded(limit));
}
