/**
 * The self-service page's API client and its session. The session is stored only in this tab, so that closing the tab
 * on a shared computer discards it.
 */
import { Refusal, ask as request } from '../parts/request.ts';
import { serverErrorText } from '../parts/texts/server-errors.ts';
import { t } from '../parts/texts/settings.ts';
import type { ActionName, InputOf, OutputOf } from '../server/self-service/actions.ts';

export type { InputOf, OutputOf };
export type Mailbox = OutputOf<'mailbox'>;
/** Those that take no input. */
export type Question =
  | 'mailbox'
  | 'folders'
  | 'rules'
  | 'senders'
  | 'deleted'
  | 'app-passwords'
  | 'passkeys'
  | 'logins';

const SESSION = 'holdfast-own-session';
/** The front end waits for a takeover itself, and answers sooner than this. */
const PATIENCE_MS = 40_000;

/** Has the event `change` when a session begins or ends. */
export const sessionEvents = new EventTarget();

export function keptSession(): string {
  return sessionStorage.getItem(SESSION) ?? '';
}

export function keepSession(session: string): void {
  sessionStorage.setItem(SESSION, session);
  sessionEvents.dispatchEvent(new Event('change'));
}

export async function ask<N extends ActionName>(name: N, input: InputOf<N>): Promise<OutputOf<N>> {
  const secret = keptSession();
  try {
    const response = await request('POST', `/my/${name}`, {
      body: input,
      secret,
      signal: AbortSignal.timeout(PATIENCE_MS),
    });
    return (await response.json()) as OutputOf<N>;
  } catch (error) {
    if (error instanceof Refusal && error.status === 401 && secret === keptSession()) keepSession('');
    throw error;
  }
}

/** Each may cancel a logout by resolving with false. */
export const beforeLogOut = new Set<() => Promise<boolean>>();

export async function logOut(): Promise<void> {
  for (const mayContinue of beforeLogOut) if (!(await mayContinue())) return;
  // It must work when the host is down.
  const told = ask('log-out', {}).catch(() => undefined);
  sessionStorage.removeItem(SESSION);
  await Promise.race([told, new Promise((done) => setTimeout(done, 2_000))]);
  location.replace('/');
}

/** Whether it may be over in a moment, like a takeover. */
export function isTemporary(error: unknown): boolean {
  return !(error instanceof Refusal) || error.status >= 500;
}

/** For people; a host that is gone makes `fetch` throw an error that says little. */
export function errorMessageOf(error: unknown): string {
  if (!(error instanceof Refusal)) return t.notResponding;
  // It is read after the next login.
  return error.status === 401 ? t.sessionEnded : serverErrorText(error);
}
