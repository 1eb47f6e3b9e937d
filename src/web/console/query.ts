/** A read-only command as the state of a page. It runs again after every change made in the console. */
import { useEffect, useState } from 'preact/hooks';
import type { Given } from './command-line.ts';
import { useIsVisible } from './page-visibility.ts';
import { type CommandResult, errorMessageOf } from './server.ts';
import { useSession } from './session.ts';

/** Long enough to skip the keystrokes within a word. */
const TYPING_MS = 200;

export interface Query {
  readonly command: string;
  readonly parameters: Given;
  /** While the command runs again, the previous answer stays. */
  readonly answer: CommandResult | undefined;
  readonly fault: string;
  readonly isLoading: boolean;
}

export interface QueryOptions {
  /** Runs again after this pause while the tab is visible. */
  readonly everyMs?: number;
  /** Does not run. */
  readonly isOff?: boolean;
}

export function useQuery(
  command: string,
  parameters: Given = {},
  { everyMs, isOff = false }: QueryOptions = {},
): Query {
  const { server, revision } = useSession();
  const [round, setRound] = useState(0);
  const [result, setResult] = useState<{ run?: string; answer?: CommandResult; fault?: string }>({});
  const run = JSON.stringify([command, parameters, revision, round]);
  const isLoading = !isOff && result.run !== run;
  const isSeen = useIsVisible();
  useEffect(() => {
    if (isOff) return undefined;
    const ending = new AbortController();
    const { signal } = ending;
    server.run(command, parameters, { signal }).then(
      (answer) => signal.aborted || setResult({ run, answer }),
      (error: unknown) => signal.aborted || setResult({ run, fault: errorMessageOf(error) }),
    );
    // A browser has six connections to a host. Slow queries of pages that were left must not hold them.
    return () => ending.abort();
  }, [server, run, isOff]);
  useEffect(() => {
    if (everyMs === undefined || isLoading || !isSeen) return undefined;
    const timer = setTimeout(() => setRound(round + 1), everyMs);
    return () => clearTimeout(timer);
  }, [everyMs, isLoading, isSeen, round]);
  return { command, parameters, answer: result.answer, fault: result.fault ?? '', isLoading };
}

/** `text`, once the administrator has paused typing. */
export function useSettled(text: string): string {
  const [settled, setSettled] = useState(text);
  useEffect(() => {
    const timer = setTimeout(() => setSettled(text), TYPING_MS);
    return () => clearTimeout(timer);
  }, [text]);
  return settled;
}
