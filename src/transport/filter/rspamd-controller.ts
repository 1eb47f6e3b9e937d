/** The requests to rspamd's controller: it learns a message, or reports whether it can learn at all. */
import * as v from 'valibot';
import type { Pieces } from '../../base/pieces.ts';
import type { SendWebRequest, WebResponse } from '../../base/wire/web-request.ts';
import { spamFilterLimits, trainingLimits } from '../limits.ts';

export interface ControllerAccess {
  readonly url: string;
  readonly password: string | undefined;
}

/** `known`: rspamd has learned the message before. `unfit`: it has too few words, or a learn condition excludes it. */
export type LearnResult = 'taught' | 'known' | 'unfit';

export const NO_REDIS =
  'rspamd has no Redis to learn in. Install redis-server, put servers = "127.0.0.1"; into /etc/rspamd/local.d/classifier-bayes.conf, and restart rspamd';

const withoutStatistics = v.pipe(v.string(), v.parseJson(), v.object({ statfiles: v.strictTuple([]) }));

export class RspamdController {
  readonly #access: ControllerAccess;
  readonly #post: SendWebRequest;

  constructor(access: ControllerAccess, post: SendWebRequest) {
    this.#access = access;
    this.#post = post;
  }

  /** Rejects with a readable reason. `address` selects the user, if rspamd keeps statistics for each. */
  async learn(isSpam: boolean, address: string, message: Pieces): Promise<LearnResult> {
    // Without `bulk`, rspamd skips a message that it would classify correctly, even one that it has learned wrongly.
    const headers = { 'Deliver-To': address, 'Learn-Type': 'bulk' };
    const { status, statusText = '', text } = await this.#ask(isSpam ? '/learnspam' : '/learnham', headers, message);
    const reason = text || statusText;
    if (status === 200 && /"success":\s*true/.test(text)) return 'taught';
    // Versions of rspamd use different status codes to decline a message.
    if (status === 208 || /already learned/.test(reason)) return 'known';
    if (/less tokens/.test(reason)) return 'unfit';
    if (status !== 204 && !/already in class|learn conditions/.test(reason))
      throw new Error(`it answers ${status} ${reason.slice(0, spamFilterLimits.reasonCharacters)}`);
    // Without Redis, rspamd 3.4 declines every message, and blames the learn conditions.
    await this.check();
    return 'unfit';
  }

  /** Rejects with a readable reason if no message can be learned. A Redis that is down only shows in `learn`. */
  async check(): Promise<void> {
    if (v.is(withoutStatistics, (await this.#ask('/stat')).text)) throw new Error(NO_REDIS);
  }

  async #ask(path: string, headers: Record<string, string> = {}, body?: Pieces): Promise<WebResponse> {
    const { url, password } = this.#access;
    const response = await this.#post({
      url: new URL(path, url).href,
      method: body === undefined ? 'GET' : 'POST',
      isDirect: true,
      headers: { ...headers, ...(password !== undefined && { Password: password }) },
      body,
      timeoutMs: trainingLimits.timeoutMs,
      maxResponseBytes: spamFilterLimits.maxResponseBytes,
    });
    if (response.status === 401 || response.status === 403)
      throw new Error('it rejects the password. Run Set-TransportConfig -SpamFilterPassword');
    return response;
  }
}
