/** Authenticates the webmail's requests, and retries them through a failover or a new login. */
import { ask, Refusal, type Request, withIdleTimeout } from '../../parts/request.ts';
import { serverErrorText } from '../../parts/texts/server-errors.ts';
import { keepSession, keptSession } from '../../self-service/server.ts';
import { limits } from '../limits.ts';
import { Value } from './observable.ts';
import { isTemporary, JmapError } from './responses.ts';

/** True while the session is known to belong to the user who loaded the page. Requests wait until it is. */
export const isSignedIn = new Value(false);
/** The requests that are being retried or are slow, by their idempotency keys. */
export const delayedRequests = new Value<ReadonlyMap<string, Delay>>(new Map());

type Delay = 'slow' | 'retrying';

export type RequestHeaders = Readonly<Record<string, string>>;

export interface RetryOptions {
  readonly signal?: AbortSignal | undefined;
  /** The default is a new key. Pass one to repeat the same request after this function has given up. */
  readonly idempotencyKey?: string | undefined;
  /** For transfers, which may take long on a healthy connection. */
  readonly mayBeSlow?: boolean;
}

export function sleep(delayMs: number): Promise<void> {
  return new Promise((resolve) => setTimeout(resolve, delayMs));
}

/** Every attempt gets the same idempotency key, so a write takes effect once. */
export async function withRetries<T>(attempt: (headers: RequestHeaders) => Promise<T>, options: RetryOptions = {}) {
  const { signal, idempotencyKey = crypto.randomUUID(), mayBeSlow } = options;
  const deadlineMs = Date.now() + limits.retryWindowMs;
  const timer = mayBeSlow ? undefined : setTimeout(() => reportDelay(idempotencyKey, 'slow'), limits.slowMs);
  try {
    for (let failures = 0; ; failures++) {
      while (!isSignedIn.value || keptSession() === '') await isSignedIn.nextChange();
      signal?.throwIfAborted();
      const token = keptSession();
      try {
        return await attempt({ authorization: `Bearer ${token}`, 'idempotency-key': idempotencyKey });
      } catch (failure) {
        const error = failure instanceof Refusal ? asJmapError(failure) : failure;
        const hasExpired = error instanceof JmapError && error.status === 401;
        if (hasExpired && token === keptSession()) keepSession('');
        if (signal?.aborted || !(hasExpired || (isTemporary(error) && Date.now() < deadlineMs))) throw error;
      }
      clearTimeout(timer);
      reportDelay(idempotencyKey, 'retrying');
      await sleep(Math.min(limits.longestRetryMs, limits.firstRetryMs * 2 ** failures) * (0.5 + Math.random() / 2));
    }
  } finally {
    clearTimeout(timer);
    reportDelay(idempotencyKey, undefined);
  }
}

function reportDelay(key: string, delay: Delay | undefined): void {
  const delays = new Map(delayedRequests.value);
  if (delay) delayedRequests.set(delays.set(key, delay));
  else if (delays.delete(key)) delayedRequests.set(delays);
}

/** Fills in a URL template of the session. The origin is dropped, so that the token goes only to the page's own. */
export function localUrl(template: string, values: Readonly<Record<string, string>> = {}): string {
  const path = template.replace(/^(https?:\/\/[^/]*)?\/*/, '/');
  return path.replace(/\{(\w+)\}/g, (_match, name: string) => encodeURIComponent(values[name] ?? ''));
}

function asJmapError(refusal: Refusal): JmapError {
  const { status, code, message, details } = refusal;
  if (code !== '') return new JmapError({ type: code, description: serverErrorText(refusal) }, status, true);
  const { type = '', limit } = details;
  // Other tabs count against these limits, so a later attempt can succeed.
  const name = limit?.startsWith('maxConcurrent') ? 'serverUnavailable' : type.slice(type.lastIndexOf(':') + 1);
  return new JmapError({ type: name, description: message }, status);
}

/** One attempt of `withRetries`: a POST if there is a body, else a GET. */
export function fetchJson<T>(path: string, request: Request, { signal }: RetryOptions = {}): Promise<T> {
  return withIdleTimeout({ signal, idleMs: limits.attemptMs }, async (ending) => {
    const response = await ask(request.body ? 'POST' : 'GET', path, { ...request, signal: ending });
    return (await response.json()) as T;
  });
}
