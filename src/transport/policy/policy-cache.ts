/**
 * Holds the mail policy that the register names. The hub fetches it from any active copy when that name changes, and
 * saves it for a restart while no copy is active. A cluster without a policy causes no request and no file.
 */
import * as v from 'valibot';
import { Mutex } from '../../base/async/mutex.ts';
import { SingleFlight } from '../../base/async/single-flight.ts';
import type { Logger } from '../../base/logger.ts';
import { messageOf } from '../../base/problem.ts';
import { decodeBody, encodeBody } from '../../base/wire/method.ts';
import type { CopyFinder } from '../../copy-api/copy-finder.ts';
import { settingsMethods } from '../../copy-api/settings-methods.ts';
import { tryActive } from '../../copy-api/try-active.ts';
import type { DirectoryCache } from '../../directory/recipients.ts';
import { type DomainIds, type PolicySetting, policyDigest } from '../../mail/policy/policy-part.ts';
import { deliveryClientLimits } from '../limits.ts';
import { MailPolicy, noPolicy } from './mail-policy.ts';

/** From the register. Empty if the cluster has no policy. */
export interface PublishedPolicy {
  readonly digest?: string;
  /** Of the organisation's settings. */
  readonly version?: number;
  readonly domainIds?: DomainIds;
}

export interface PolicySource {
  /** Read for each message. */
  readonly published: () => PublishedPolicy;
  readonly file: DirectoryCache;
}

interface PolicyCacheOptions extends PolicySource {
  readonly finders: () => readonly CopyFinder[];
  readonly logger: Logger;
}

const savedSchema = v.array(v.object({ name: v.string(), value: v.string() }));

export class PolicyCache {
  readonly #options: PolicyCacheOptions;
  readonly #writes = new Mutex();
  readonly #loads = new SingleFlight<number, MailPolicy | undefined>();
  /** `newerThan`: a published version that this policy has already replaced, so it stands in for that one. */
  #held: { readonly policy: MailPolicy; readonly digest: string | undefined; readonly newerThan?: number } | undefined;
  #hasWarned = false;

  constructor(options: PolicyCacheOptions) {
    this.#options = options;
  }

  /** Undefined if a policy exists but cannot be obtained. Mail must then be deferred. */
  async current(): Promise<MailPolicy | undefined> {
    const { digest, version = 0 } = this.#options.published();
    if (digest === undefined) return noPolicy;
    if (this.#held?.digest === digest || this.#held?.newerThan === version) return this.#held.policy;
    return await this.#loads.run(version, () => this.#load(digest, version));
  }

  async #load(wanted: string, version: number): Promise<MailPolicy | undefined> {
    const { published, logger } = this.#options;
    const saved = this.#held === undefined && !this.#hasWarned ? await this.#readFile(wanted) : undefined;
    const settings = saved ?? (await this.#fetch(wanted, version));
    if (settings === undefined && !this.#hasWarned)
      logger.warn({ version }, 'mail policy: no active storage group has the current version, so mail is deferred');
    this.#hasWarned = settings === undefined;
    if (settings === undefined) return undefined;
    const policy = new MailPolicy(settings, () => published().domainIds, this.#held?.policy);
    const digest = policyDigest(settings);
    this.#held = { policy, digest, ...(digest !== wanted && { newerThan: version }) };
    // Mail does not wait for the disk.
    if (saved === undefined) void this.#writes.run(() => this.#writeFile(settings));
    return policy;
  }

  /** The first storage group that reports a recent version sends the policy, so one that hangs delays nothing. */
  async #fetch(wanted: string, version: number): Promise<readonly PolicySetting[] | undefined> {
    const found = Promise.withResolvers<readonly PolicySetting[]>();
    const transfers = new Mutex();
    let isFound = false;
    const transfer = async (finder: CopyFinder): Promise<void> => {
      const response = isFound ? undefined : await tryActive(finder, settingsMethods.policy, {});
      if (response === undefined || (response.version <= version && policyDigest(response.settings) !== wanted)) return;
      isFound = true;
      found.resolve(response.settings);
    };
    const attempts = this.#options.finders().map(async (finder) => {
      const waitMs = deliveryClientLimits.waitForActiveMs;
      const own = await tryActive(finder, settingsMethods.version, undefined, { waitMs });
      if (own !== undefined && own.version >= version) await transfers.run(() => transfer(finder));
    });
    return await Promise.race([found.promise, Promise.all(attempts).then(() => undefined)]);
  }

  async #readFile(wanted: string): Promise<readonly PolicySetting[] | undefined> {
    try {
      const bytes = await this.#options.file.load();
      const settings = bytes === undefined ? [] : decodeBody(savedSchema, bytes);
      return policyDigest(settings) === wanted ? settings : undefined;
    } catch (error) {
      this.#options.logger.warn({ reason: messageOf(error) }, 'mail policy: cannot read the saved policy');
      return undefined;
    }
  }

  async #writeFile(settings: readonly PolicySetting[]): Promise<void> {
    try {
      await this.#options.file.save(encodeBody(settings));
    } catch (error) {
      this.#options.logger.warn({ reason: messageOf(error) }, 'mail policy: cannot save the policy on this host');
    }
  }
}
