/** Tells whether any user's list of accounts may have changed, with one request to each storage group for all users. */
import { isProblem, messageOf } from '../../base/problem.ts';
import { call } from '../../base/wire/method.ts';
import { jmapLimits } from '../core/limits.ts';
import { copyMethods } from '../core/protocol.ts';
import type { CopyClient, CopyClientOptions } from './copy-client.ts';

/** A version is undefined if a storage group does not respond, or runs the last release. */
export class SharingVersions {
  readonly #copies: CopyClient;
  readonly #options: CopyClientOptions;
  #asked: { readonly version: Promise<string | undefined>; readonly atMs: number } | undefined;
  #latest: string | undefined;

  constructor(copies: CopyClient, options: CopyClientOptions) {
    this.#copies = copies;
    this.#options = options;
  }

  /** It may be outdated, but waits for no storage group. */
  latest(): string | undefined {
    void this.current();
    return this.#latest;
  }

  /** It is at most a few seconds old, and never rejects. */
  current(): Promise<string | undefined> {
    const nowMs = this.#options.clock.monotonicMs();
    if (this.#asked === undefined || nowMs - this.#asked.atMs >= jmapLimits.sharingVersionMs)
      this.#asked = { version: this.#ask(), atMs: nowMs };
    return this.#asked.version;
  }

  async #ask(): Promise<string | undefined> {
    const versions = this.#options.finders.map(async (finder) => {
      const rpc = await this.#copies.connection(finder, 0);
      return [finder.storageGroup, await call(rpc, copyMethods.sharingVersion, undefined, jmapLimits.listTimeoutMs)];
    });
    try {
      this.#latest = JSON.stringify(await Promise.all(versions));
      return this.#latest;
    } catch (error) {
      if (!isProblem(error)) this.#options.logger.error({ reason: messageOf(error) }, 'cannot list JMAP accounts');
      return undefined;
    }
  }
}
