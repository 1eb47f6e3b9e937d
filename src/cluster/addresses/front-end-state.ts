/**
 * Do people reach the front ends of this host? As far as it can tell from inside, in three steps, because the last one
 * is a comparison: who hears no other host over the clients' network cannot know whose cable it is. Such a front end is
 * doubtful, and gives way only to one that is not.
 */

/** `closed`: its processes do not answer, or its network card has no cable. */
export type FrontEndState = 'open' | 'doubtful' | 'closed';

/** Whether people and other mail servers come in at a host with these roles. */
export function isFrontEnd({ roles }: { readonly roles: readonly string[] }): boolean {
  return roles.includes('hub') || roles.includes('access');
}

export interface FrontEndFacts {
  /** Whether the processes of all its front ends answer. */
  readonly answers: boolean;
  /** Whether the address where they listen is on a network card that is up. */
  readonly isConnected: boolean;
  /** For each other host and network that clients use: whether it is heard. Empty where nothing tells. */
  readonly heard: readonly boolean[];
}

export function judgeFrontEnd({ answers, isConnected, heard }: FrontEndFacts): FrontEndState {
  if (!answers || !isConnected) return 'closed';
  return heard.length > 0 && !heard.includes(true) ? 'doubtful' : 'open';
}

const order: readonly FrontEndState[] = ['closed', 'doubtful', 'open'];

export function isBetterFrontEnd(one: FrontEndState, other: FrontEndState): boolean {
  return order.indexOf(one) > order.indexOf(other);
}

/** A process that is started again is back by then. */
const SILENT_MS = 1_500;
/**
 * A front end that was closed must prove itself: clients are led there, and would be cut off again. Until then it is
 * doubtful, so that it is there when no other one is.
 */
const REOPENED_AFTER_MS = 5_000;
/** Front ends that have not opened by then are closed. */
const START_LIMIT_MS = 15_000;

/** What is told to others: it follows what is seen, and forgives what is over at once. */
export class SteadyFrontEnd {
  #reported: FrontEndState | undefined;
  #beganMs: number | undefined;
  #answeredMs = Number.NEGATIVE_INFINITY;
  #closedMs = Number.NEGATIVE_INFINITY;
  #isOnProbation = false;

  /** Undefined until it was open for the first time, or should have been. */
  get state(): FrontEndState | undefined {
    return this.#reported;
  }

  observe(facts: FrontEndFacts, nowMs: number): void {
    this.#beganMs ??= nowMs;
    if (facts.answers) this.#answeredMs = nowMs;
    const seen = judgeFrontEnd({ ...facts, answers: nowMs - this.#answeredMs < SILENT_MS });
    if (seen === 'closed') this.#closedMs = nowMs;
    const isStarting = this.#reported === undefined && seen === 'closed' && nowMs - this.#beganMs < START_LIMIT_MS;
    if (isStarting) return;
    this.#isOnProbation = seen === 'closed' || (this.#isOnProbation && nowMs - this.#closedMs < REOPENED_AFTER_MS);
    this.#reported = seen === 'open' && this.#isOnProbation ? 'doubtful' : seen;
  }
}
