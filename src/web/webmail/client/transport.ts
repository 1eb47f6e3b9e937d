/** The page's connection (connection.ts), with the browser's clock and the session of the user who loaded the page. */
import { ask, type Request } from '../../parts/request.ts';
import { keepSession, keptSession } from '../../self-service/server.ts';
import { Connection, type RetryOptions } from './connection.ts';
import { Value } from './observable.ts';

/** True while the session is known to belong to the user who loaded the page. Requests wait until it is. */
export const isSignedIn = new Value(false);

export const connection = new Connection({
  clock: {
    wallMs: () => Date.now(),
    after(delayMs, fire) {
      const timer = setTimeout(fire, delayMs);
      return () => clearTimeout(timer);
    },
  },
  random: Math.random,
  async token() {
    while (!isSignedIn.value || keptSession() === '') await isSignedIn.nextChange();
    return keptSession();
  },
  onExpired: (token) => token === keptSession() && keepSession(''),
});

/** Fills in a URL template of the session. The origin is dropped, so that the token goes only to the page's own. */
export function localUrl(template: string, values: Readonly<Record<string, string>> = {}): string {
  const path = template.replace(/^(https?:\/\/[^/]*)?\/*/, '/');
  return path.replace(/\{(\w+)\}/g, (_match, name: string) => encodeURIComponent(values[name] ?? ''));
}

/** One attempt of `withRetries`: a POST if there is a body, else a GET. */
export function fetchJson<T>(path: string, request: Request, options: RetryOptions = {}): Promise<T> {
  return connection.attempt(options, async (signal) => {
    const response = await ask(request.body ? 'POST' : 'GET', path, { ...request, signal });
    return (await response.json()) as T;
  });
}
