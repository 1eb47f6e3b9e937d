/** Limits the concurrent HTTP requests of each user, and of all users together. */
import { Problem, temporaryProblem } from '../../../base/problem.ts';
import { limitExceeded } from '../../../jmap/front/request.ts';
import { type RequestKind, requestKinds } from './limits.ts';

export class RequestSlots {
  /** By kind, and by kind and user. */
  readonly #counts = new Map<string, number>();

  async run<T>(kind: RequestKind, userGuid: string, work: () => Promise<T>): Promise<T> {
    const { perUser, total } = requestKinds[kind];
    const userKey = `${kind} ${userGuid}`;
    if (this.count(userKey) >= perUser) throw tooMany(kind);
    if (this.count(kind) >= total)
      throw temporaryProblem('Busy', `Cannot accept a request: ${total} ${kind} requests are open.`);
    this.#add([kind, userKey], 1);
    try {
      return await work();
    } finally {
      this.#add([kind, userKey], -1);
    }
  }

  count(key: string): number {
    return this.#counts.get(key) ?? 0;
  }

  #add(keys: readonly string[], step: number): void {
    for (const key of keys) {
      const count = this.count(key) + step;
      if (count === 0) this.#counts.delete(key);
      else this.#counts.set(key, count);
    }
  }
}

function tooMany(kind: RequestKind): Error {
  if (kind === 'api') return limitExceeded('maxConcurrentRequests');
  if (kind === 'upload') return limitExceeded('maxConcurrentUpload');
  const state = `you have ${requestKinds[kind].perUser} ${kind} requests open`;
  return new Problem('TooManyRequests', `Cannot accept the request: ${state}. Try again when one has ended.`);
}
