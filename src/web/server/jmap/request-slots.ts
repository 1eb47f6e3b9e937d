/** Limits the concurrent HTTP requests of each user, and of all users together. */
import { Problem, temporaryProblem } from '../../../base/problem.ts';
import type { Counts } from '../../../base/shared/counts.ts';
import { type SharingOptions, unshared } from '../../../base/shared/shared-state.ts';
import { limitExceeded } from '../../../jmap/front/request.ts';
import { type RequestKind, requestKinds } from './limits.ts';

export class RequestSlots {
  /** By kind, and by kind and user. */
  readonly #counts: Counts;

  constructor({ sharedState = unshared }: SharingOptions) {
    this.#counts = sharedState.counts('requests');
  }

  async run<T>(kind: RequestKind, userGuid: string, work: () => Promise<T>): Promise<T> {
    const { perUser, total } = requestKinds[kind];
    const userKey = `${kind} ${userGuid}`;
    if (!this.#counts.take(userKey, perUser)) throw tooMany(kind);
    if (!this.#counts.take(kind, total)) {
      this.#counts.release(userKey);
      throw temporaryProblem('Busy', `Cannot accept a request: ${total} ${kind} requests are open.`);
    }
    try {
      return await work();
    } finally {
      this.#counts.release(kind, userKey);
    }
  }

  /** In this process. */
  count(kind: RequestKind): number {
    return this.#counts.own(kind);
  }
}

function tooMany(kind: RequestKind): Error {
  if (kind === 'api') return limitExceeded('maxConcurrentRequests');
  if (kind === 'upload') return limitExceeded('maxConcurrentUpload');
  const state = `you have ${requestKinds[kind].perUser} ${kind} requests open`;
  return new Problem('TooManyRequests', `Cannot accept the request: ${state}. Try again when one has ended.`);
}
