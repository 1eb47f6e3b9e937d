/** Calls the server's JSON actions with the retries and the errors of the webmail's other requests. */
import { serverErrorText } from '../../parts/texts/server-errors.ts';
import type { ActionName, InputOf, OutputOf } from '../../self-service/server.ts';
import { JmapError } from './responses.ts';
import { type RetryOptions, withIdleTimeout, withRetries } from './transport.ts';

/** The action must be repeatable. A refusal is a `JmapError` whose type is the code of the server's Problem. */
export function callAction<N extends ActionName>(name: N, input: InputOf<N>, options: RetryOptions = {}) {
  const attempt = async (authorization: string, signal: AbortSignal): Promise<OutputOf<N>> => {
    const headers = { authorization, 'content-type': 'application/json' };
    const response = await fetch(`/my/${name}`, { method: 'POST', headers, body: JSON.stringify(input), signal });
    if (response.ok) return (await response.json()) as OutputOf<N>;
    const body = (await response.json().catch(() => ({}))) as { error?: { code: string; message: string } };
    const { code = '', message = `HTTP ${response.status}` } = body.error ?? {};
    throw new JmapError({ type: code, description: serverErrorText({ code, message }) }, response.status, true);
  };
  return withRetries(
    ({ authorization = '' }) => withIdleTimeout(options, (signal) => attempt(authorization, signal)),
    options,
  );
}
