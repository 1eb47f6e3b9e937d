/** Runs commands for `setup` and `join` as the cluster's administrator, using the folder of their host. */
import type { Row } from '../../admin/command.ts';
import { isUnanswered } from '../../admin/unreachable-errors.ts';
import { pollUntil } from '../../base/async/poll.ts';
import { retry } from '../../base/async/retry.ts';
import type { Clock } from '../../base/clock.ts';
import { isProblem, temporaryProblem } from '../../base/problem.ts';
import { machineClock } from '../../platform/process/machine.ts';
import { AdminClient, findCluster } from '../shell/admin-client.ts';

const WAIT = { limitMs: 5 * 60_000, pauseMs: 250 };
const REPEAT = { times: 90, pauseMs: 2_000 };
const OUTAGES: ReadonlySet<string> = new Set([
  'ClusterUnreachable',
  'NoQuorum',
  'NotActive',
  'OutcomeUnknown',
  'VotesChanged',
  'VotesNotMoved',
]);

export type Print = (line: string) => void;

/**
 * For a step that is safe to repeat. It outlasts the restart of a host. Also, the other hosts may notice the end of an
 * interrupted run only after the next run has started, and then drop their new connections to this host.
 */
export function repeatDuringOutage<T>(clock: Clock, step: () => Promise<T>, print: Print): Promise<T> {
  return retry(clock, step, (error, retries) => {
    if (!isOutage(error) || retries >= REPEAT.times) return undefined;
    if (retries === 0) print('A host did not answer. Trying again');
    return REPEAT.pauseMs;
  });
}

function isOutage(error: unknown): boolean {
  if (isProblem(error, 'CopyRefused')) return error.temporary;
  return isUnanswered(error) || (isProblem(error) && OUTAGES.has(error.code));
}

export class OwnCluster {
  readonly #dataFolder: string;
  readonly #ending = new AbortController();

  constructor(dataFolder: string) {
    this.#dataFolder = dataFolder;
  }

  /** The list of hosts is read for each command, because machines may join meanwhile. */
  async run(command: string, parameters: Record<string, unknown> = {}, onProgress?: Print): Promise<readonly Row[]> {
    return (await new AdminClient(findCluster(this.#dataFolder), onProgress).run({ command, parameters })).rows;
  }

  /** Repeats `command` until its rows meet the condition. Problem('NotReady') with `state` and the last reason. */
  async until(
    command: string,
    isSo: (rows: readonly Row[]) => boolean,
    state: string,
    parameters: Record<string, unknown> = {},
    wait = WAIT,
  ): Promise<void> {
    let reason = '';
    const look = async (): Promise<boolean> => {
      this.#ending.signal.throwIfAborted();
      try {
        return isSo(await this.run(command, parameters));
      } catch (error) {
        if (!isProblem(error)) throw error;
        reason = ` (${error.code})`;
        return false;
      }
    };
    if (await pollUntil(machineClock, wait, look)) return;
    const next = `${command} shows details. Then run this command again: it continues where it stopped`;
    throw temporaryProblem('NotReady', `Cannot continue: ${state}${reason}. ${next}.`);
  }

  /** Aborts a running `until`. */
  close(): void {
    this.#ending.abort();
  }
}
