/** Calls the server's JSON actions with the retries and the errors of the webmail's other requests. */
import type { ActionName, InputOf, OutputOf } from '../../self-service/server.ts';
import { fetchOk, type RetryOptions, withIdleTimeout, withRetries } from './transport.ts';

/** The action must be repeatable. A refusal is a `JmapError` whose type is the code of the server's Problem. */
export function callAction<N extends ActionName>(name: N, input: InputOf<N>, options: RetryOptions = {}) {
  const attempt = async (authorization: string, signal: AbortSignal): Promise<OutputOf<N>> => {
    const headers = { authorization, 'content-type': 'application/json' };
    const response = await fetchOk(`/my/${name}`, { method: 'POST', headers, body: JSON.stringify(input), signal });
    return (await response.json()) as OutputOf<N>;
  };
  return withRetries(
    ({ authorization = '' }) => withIdleTimeout(options, (signal) => attempt(authorization, signal)),
    options,
  );
}
