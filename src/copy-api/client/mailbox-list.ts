/**
 * A front end's cache of one storage group's address list. It is fetched from each copy that becomes active, which then
 * pushes every change.
 */

import { Coalescer } from '../../base/async/coalescer.ts';
import type { Cancel, Clock } from '../../base/clock.ts';
import type { Logger } from '../../base/logger.ts';
import { isProblem, messageOf } from '../../base/problem.ts';
import { type Checked, call, decodeBody } from '../../base/wire/method.ts';
import { addressKeys } from '../../mail/address.ts';
import { domainOf } from '../../mail/transit/outgoing/outgoing.ts';
import { addressIn, guidIn } from '../../mail/transit/recipient-reference.ts';
import { addressChangeSchema } from '../copy-protocol.ts';
import { directoryLimits } from '../limits.ts';
import { mailMethods } from '../mailflow/mail-methods.ts';
import type { ActiveCopy, ActiveCopySource } from './active-copy.ts';
import { tryActive } from './try-active.ts';

type Change = Checked<typeof addressChangeSchema>;

export class MailboxList {
  /** Called when the list has changed. */
  onNews: () => void = () => undefined;
  readonly #finder: ActiveCopySource;
  readonly #clock: Clock;
  readonly #logger: Logger;
  /** The copy's entries, with GUIDs, by the key of their address. Undefined without a list. */
  #addresses: Map<string, string> | undefined;
  /** Mailboxes that have just moved to another storage group, oldest first. */
  readonly #departed = new Map<string, { readonly address: string; readonly untilMs: number }>();
  /** The GUIDs with addresses in several domains. Computed at the first use after a change. */
  #inSeveralDomains: ReadonlySet<string> | undefined;
  #digest = '';
  #version = 0;
  /** The active copy that pushes its changes to this list. */
  #followed: ActiveCopy | undefined;
  /** During a fetch: the changes that were pushed meanwhile, which the fetched list may lack. */
  #changesDuringFetch: Change[] | undefined;
  #cancelFetch: Cancel = () => undefined;
  /** Unauthenticated clients trigger this request, so all of them share one. */
  readonly #confirmation = new Coalescer(async () => {
    const response = await tryActive(this.#finder, mailMethods.confirmAddresses, undefined);
    return response?.isWhole === true;
  });
  readonly #undo: () => void;
  #isClosed = false;

  constructor(finder: ActiveCopySource, { clock, logger }: { readonly clock: Clock; readonly logger: Logger }) {
    this.#finder = finder;
    this.#clock = clock;
    this.#logger = logger;
    this.#undo = finder.onChange(() => void this.#fetch());
    void this.#fetch();
  }

  /** Whether the active copy pushes its changes. The latest ones may still be in transit. */
  get isFollowed(): boolean {
    return this.#followed !== undefined && this.#followed === this.#finder.active();
  }

  /** Increases whenever a mailbox may have lost an address. */
  get version(): number {
    return this.#version;
  }

  get size(): number {
    return this.#addresses?.size ?? 0;
  }

  /** Undefined if no list has ever been received. */
  all(): readonly string[] | undefined {
    return this.#addresses?.values().map(addressIn).toArray();
  }

  /** The address of the mailbox as its copy has it. */
  find(address: string): string | undefined {
    const entry = this.#entryOf(address);
    return entry && addressIn(entry);
  }

  /**
   * The owner of the address. Undefined also while an active copy has not yet confirmed the list, and for a list from
   * before a restart, which has no GUIDs: the copy then resolves the address itself.
   */
  guidOf(address: string): string | undefined {
    return this.isFollowed || this.#finder.active() === undefined ? guidIn(this.#entryOf(address) ?? '') : undefined;
  }

  isInSeveralDomains(guid: string): boolean {
    this.#inSeveralDomains ??= guidsInSeveralDomains(this.#addresses?.values() ?? []);
    return this.#inSeveralDomains.has(guid);
  }

  #entryOf(address: string): string | undefined {
    for (const key of addressKeys(address)) {
      const found = this.#addresses?.get(key);
      if (found !== undefined) return found;
    }
    return undefined;
  }

  /** Like `find`, for a mailbox that has just moved away. Its old copy passes the mail on. */
  findDeparted(address: string): string | undefined {
    const nowMs = this.#clock.monotonicMs();
    for (const [key, { untilMs }] of this.#departed) {
      if (untilMs > nowMs) break;
      this.#departed.delete(key);
    }
    return addressKeys(address).flatMap((key) => this.#departed.get(key)?.address ?? [])[0];
  }

  /** True if the storage group certainly had none of the names at the time of the call. False proves nothing. */
  async lacks(names: readonly string[]): Promise<boolean> {
    const followed = this.#followed;
    if (!this.isFollowed || !(await this.#confirmation.run()) || followed !== this.#finder.active()) return false;
    return names.every((name) => this.find(name) === undefined);
  }

  /** Applies a change notice from the active copy. */
  onChanged(body: Buffer): void {
    const change = decodeBody(addressChangeSchema, body);
    this.#changesDuringFetch?.push(change);
    const untilMs = this.#clock.monotonicMs() + directoryLimits.departedMs;
    for (const address of change.removed) {
      this.#departed.delete(keyOf(address));
      if (change.isMove === true) this.#departed.set(keyOf(address), { address: addressIn(address), untilMs });
    }
    this.change(change);
  }

  /** Applies a change, from a notice or from the response to a lookup. */
  change({ added, removed }: Change): void {
    this.#addresses ??= new Map();
    for (const address of removed) this.#addresses.delete(keyOf(address));
    for (const address of added) this.#addresses.set(keyOf(address), address);
    if (removed.length > 0) this.#version += 1;
    this.#digest = '';
    this.#inSeveralDomains = undefined;
    this.onNews();
  }

  /** Loads the list from before a restart, unless a newer one has arrived. */
  remember(addresses: readonly string[]): void {
    this.#addresses ??= byKey(addresses);
  }

  close(): void {
    this.#isClosed = true;
    this.#undo();
    this.#cancelFetch();
  }

  /** Never rejects. */
  async #fetch(): Promise<void> {
    const copy = this.#finder.active();
    if (copy === undefined || this.#changesDuringFetch !== undefined || this.#isClosed) return;
    this.#cancelFetch();
    const changesDuringFetch: Change[] = [];
    this.#changesDuringFetch = changesDuringFetch;
    try {
      await this.#fetchFrom(copy, changesDuringFetch);
    } catch (error) {
      const { storageGroup } = this.#finder;
      if (!isProblem(error)) this.#logger.error({ storageGroup, error: messageOf(error) }, 'directory: internal error');
    }
    this.#changesDuringFetch = undefined;
    if (copy !== this.#finder.active()) return await this.#fetch();
    if (!this.isFollowed && !this.#isClosed)
      this.#cancelFetch = this.#clock.after(directoryLimits.refreshIntervalMs, () => void this.#fetch());
  }

  async #fetchFrom(copy: ActiveCopy, changesDuringFetch: readonly Change[]): Promise<void> {
    const { digest, addresses } = await call(copy.rpc, mailMethods.followAddresses, { digest: this.#digest });
    this.#followed = copy;
    // An address may have changed hands while no copy was followed, and the list looks the same then.
    this.#version += 1;
    if (addresses === null) return;
    this.#addresses = byKey(addresses);
    this.#inSeveralDomains = undefined;
    this.#digest = digest;
    for (const change of changesDuringFetch) this.change(change);
    this.onNews();
  }
}

function byKey(addresses: readonly string[]): Map<string, string> {
  return new Map(addresses.map((address) => [keyOf(address), address]));
}

function guidsInSeveralDomains(entries: Iterable<string>): ReadonlySet<string> {
  const [firstDomains, found] = [new Map<string, string>(), new Set<string>()];
  for (const entry of entries) {
    const [guid = '', domain] = [guidIn(entry), domainOf(entry)];
    if (!firstDomains.has(guid)) firstDomains.set(guid, domain);
    else if (firstDomains.get(guid) !== domain) found.add(guid);
  }
  return found;
}

function keyOf(entry: string): string {
  const address = addressIn(entry);
  return addressKeys(address)[0] ?? address;
}
