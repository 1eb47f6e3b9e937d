/** Queries and changes as the state of a view. A query that fails during a failover is retried automatically. */
import { useEffect, useLayoutEffect, useState } from 'preact/hooks';
import {
  ask,
  errorMessageOf,
  type InputOf,
  isTemporary,
  keptSession,
  type OutputOf,
  type Question,
  sessionEvents,
} from './server.ts';

const RETRY_MS = 2_000;

/** Empty if nobody is logged in. */
export function useSession(): string {
  const [session, setSession] = useState(keptSession);
  useLayoutEffect(() => {
    const read = (): void => setSession(keptSession());
    sessionEvents.addEventListener('change', read);
    return () => sessionEvents.removeEventListener('change', read);
  }, []);
  return session;
}

export interface Asked<T> {
  /** The previous response stays while the query runs again. */
  readonly answer: T | undefined;
  readonly fault: string;
  /** The response belongs to the current session. */
  readonly isCurrent: boolean;
  /** Resolves when the response or an error has arrived. */
  readonly reload: () => Promise<void>;
}

/** A change of `input` does not run the query again. */
export function useAnswer<N extends Question>(name: N, input = {} as InputOf<N>): Asked<OutputOf<N>> {
  const session = useSession();
  const [state, setState] = useState<{ answer?: OutputOf<N>; session?: string; error?: unknown }>({});
  const reload = async (): Promise<void> => {
    const used = keptSession();
    if (used === '') return;
    try {
      const answer = await ask(name, input);
      if (used === keptSession()) setState({ answer, session: used });
    } catch (error) {
      if (used === keptSession()) setState((before) => ({ ...before, error }));
    }
  };
  useEffect(() => void reload(), [session]);
  const { answer, error } = state;
  useEffect(() => {
    if (error === undefined || !isTemporary(error)) return undefined;
    const timer = setTimeout(() => void reload(), RETRY_MS);
    return () => clearTimeout(timer);
  }, [error]);
  return {
    answer,
    fault: error === undefined ? '' : errorMessageOf(error),
    isCurrent: state.session === session,
    reload,
  };
}

export interface Change {
  readonly isBusy: boolean;
  readonly fault: string;
  readonly done: string;
  /** `work` resolves to the message to show. */
  readonly run: (work: () => Promise<string>) => void;
  readonly clear: () => void;
}

/** Fires `done` after each change that a view has made. */
export const changeEvents = new EventTarget();

/** `after` also runs after a failed change, because during a failover it may still have been applied. */
export function useChange(after?: () => Promise<void>): Change {
  const idle = { isBusy: false, fault: '', done: '' };
  const [state, setState] = useState(idle);
  const run = async (work: () => Promise<string>): Promise<void> => {
    setState({ ...idle, isBusy: true });
    try {
      const done = await work();
      changeEvents.dispatchEvent(new Event('done'));
      await after?.();
      setState({ ...idle, done });
    } catch (error) {
      setState({ ...idle, fault: errorMessageOf(error) });
      await after?.();
    }
  };
  return {
    ...state,
    run: (work) => void (state.isBusy || run(work)),
    clear: () => setState(({ isBusy }) => ({ ...idle, isBusy })),
  };
}
