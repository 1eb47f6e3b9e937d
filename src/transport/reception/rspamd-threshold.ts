/**
 * Finds the score from which mail is spam, for versions of rspamd that report only the threshold for a rejection, such
 * as 3.4. A request can set the score of an empty message, so a binary search shows where the action changes.
 */
import type { Clock } from '../../base/clock.ts';
import { type Pieces, piecesOf } from '../../base/pieces.ts';
import { thresholdLimits as limits } from '../limits.ts';
import { type Finding, PROBE_HEADERS, SPAM_ACTIONS } from './rspamd-protocol.ts';

/** Returns the reason if there is no finding. */
type Ask = (headers: Record<string, string>, body: Pieces) => Promise<Finding | string>;

const SYMBOL = 'HOLDFAST_PROBE';
const EMPTY = piecesOf(Buffer.from('Subject: Holdfast looks for the threshold\r\n\r\n'));

export class SpamThreshold {
  readonly #ask: Ask;
  readonly #clock: Clock;
  #known: { readonly untilMs: number; readonly score: Promise<number | undefined> } | undefined;

  constructor(ask: Ask, clock: Clock) {
    this.#ask = ask;
    this.#clock = clock;
  }

  /** The general threshold, without rspamd's settings for single users. Undefined if it cannot be found. */
  find(): Promise<number | undefined> {
    const nowMs = this.#clock.monotonicMs();
    if (this.#known === undefined || nowMs >= this.#known.untilMs)
      this.#known = { untilMs: nowMs + limits.keptMs, score: this.#search(nowMs + limits.searchMs) };
    return this.#known.score;
  }

  async #search(deadlineMs: number): Promise<number | undefined> {
    let [clean, notClean, actionThere] = [0, limits.maxTenths, ''];
    while (notClean - clean > 1) {
      const tenths = Math.floor((clean + notClean) / 2);
      const action = this.#clock.monotonicMs() < deadlineMs ? await this.#actionAt(tenths / 10) : undefined;
      if (action === undefined) return undefined;
      if (action === 'no action' || action === 'greylist') clean = tenths;
      else [notClean, actionThere] = [tenths, action];
    }
    return clean > 0 && SPAM_ACTIONS.includes(actionThere) ? notClean / 10 : undefined;
  }

  async #actionAt(score: number): Promise<string | undefined> {
    const settings = { symbols_enabled: [SYMBOL], symbols: [SYMBOL], [SYMBOL]: score };
    const found = await this.#ask({ ...PROBE_HEADERS, Settings: JSON.stringify(settings) }, EMPTY);
    return typeof found !== 'string' && Math.abs(found.score - score) < 0.01 ? found.action : undefined;
  }
}
