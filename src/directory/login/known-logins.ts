/**
 * Recognises correct passwords for hours without hashing, because all clients reconnect at once after a failover. Many
 * then reach another front end, so front ends share entries through the active copy. An entry is a keyed hash of the
 * password and the stored hash: a password change voids it. Only the cluster has the key, and nothing goes to disk.
 */

import { createHmac, timingSafeEqual } from 'node:crypto';
import { onEveryTick } from '../../base/async/ticks.ts';
import { BoundedMap } from '../../base/bounded-map.ts';
import type { Cancel, Clock } from '../../base/clock.ts';
import { decodeBody, encodeBody } from '../../base/wire/method.ts';
import type { ActiveCopy } from '../../copy-api/client/active-copy.ts';
import type { CopyFinder } from '../../copy-api/client/copy-finder.ts';
import { tryActive } from '../../copy-api/client/try-active.ts';
import { copyNotices, loginSeenSchema } from '../../copy-api/copy-protocol.ts';
import { knownLoginLimits } from '../../copy-api/limits.ts';
import { mailMethods } from '../../copy-api/mailflow/mail-methods.ts';

interface Owner {
  readonly mailboxId: number;
  readonly storageGroup: string;
}

export interface StoredPassword extends Owner {
  readonly phc: string;
}

interface KnownLogin {
  /** In hex. A buffer would pin 64 KiB of Node's shared pool for hours. */
  readonly proof: string;
  readonly untilMs: number;
  /** The last notice of it that this front end sent or received. Absent if no copy was active. */
  readonly announced: Announcement | undefined;
}

interface Announcement {
  readonly epoch: number;
  readonly atMs: number;
}

export class KnownLogins {
  readonly #key: () => Buffer;
  readonly #clock: Clock;
  readonly #finders: readonly CopyFinder[];
  /** By storage group and mailbox, least recently seen first. */
  readonly #known = new BoundedMap<string, KnownLogin>(knownLoginLimits.maxEntries);
  /** One entry for each open session that began with the user's password. */
  readonly #inUse = new Set<Owner>();
  #cancelRefresh: Cancel | undefined;

  constructor(options: { readonly key: () => Buffer; readonly clock: Clock; readonly finders: readonly CopyFinder[] }) {
    this.#key = options.key;
    this.#clock = options.clock;
    this.#finders = options.finders;
    for (const finder of options.finders) this.listenTo(finder);
  }

  /** Subscribes to the logins that other front ends have verified. */
  listenTo(finder: CopyFinder): void {
    finder.onLoginSeen((body) => {
      const { mailboxId, proof } = decodeBody(loginSeenSchema, body);
      const name = nameOf({ mailboxId, storageGroup: finder.storageGroup });
      this.#keep(name, proof, this.#announcementAt(finder.active()));
    });
  }

  /** The keyed hash of a password. It covers the stored hash too, so a password change invalidates it. */
  proofOf(password: string, { phc }: StoredPassword): Buffer {
    const hmac = createHmac('sha256', this.#key()).update(phc).update('\0');
    return hmac.update(password.normalize('NFKC')).digest();
  }

  recognises(proof: Buffer, stored: StoredPassword): boolean {
    const name = nameOf(stored);
    const known = this.#known.get(name);
    if (known === undefined || known.untilMs < this.#clock.monotonicMs()) return false;
    if (!timingSafeEqual(Buffer.from(known.proof, 'hex'), proof)) return false;
    if (this.#isRecent(known.announced, stored)) this.#keep(name, known.proof, known.announced);
    else this.seen(proof, stored);
    return true;
  }

  /** For a password that a sibling process has just checked. The copy relays its notice before it answers a ping. */
  async recognisesSoon(proof: Buffer, stored: StoredPassword): Promise<boolean> {
    const finder = this.#finders.find(({ storageGroup }) => storageGroup === stored.storageGroup);
    await tryActive(finder, mailMethods.ping, undefined);
    return this.recognises(proof, stored);
  }

  /** Remembers a correct password, and announces it to the other front ends. */
  seen(proof: Buffer, stored: Owner): void {
    const copy = this.#activeCopyOf(stored);
    this.#keep(nameOf(stored), proof.toString('hex'), this.#announcementAt(copy));
    copy?.rpc.notify(copyNotices.loginSeen, encodeBody({ mailboxId: stored.mailboxId, proof: proof.toString('hex') }));
  }

  /**
   * Keeps the user's password known at all front ends until the result is called. A mail program can stay connected for
   * weeks, and logs in again only when a failover brings all others too.
   */
  keepDuringSession({ mailboxId, storageGroup }: Owner): Cancel {
    const session = { mailboxId, storageGroup };
    if (this.#inUse.add(session).size === 1)
      this.#cancelRefresh = onEveryTick(this.#clock, { intervalMs: knownLoginLimits.refreshMs }, () => this.#refresh());
    return () => {
      if (this.#inUse.delete(session) && this.#inUse.size === 0) this.#cancelRefresh?.();
    };
  }

  #refresh(): void {
    let announced = 0;
    for (const owner of this.#inUse) {
      const known = this.#known.get(nameOf(owner));
      if (known === undefined || this.#isRecent(known.announced, owner)) continue;
      this.seen(Buffer.from(known.proof, 'hex'), owner);
      if (++announced === knownLoginLimits.refreshedAtOnce) return;
    }
  }

  /** A copy that has become active since then does not have the login, and the other front ends let it expire. */
  #isRecent(announced: Announcement | undefined, stored: Owner): boolean {
    if (announced === undefined || announced.epoch !== this.#activeCopyOf(stored)?.epoch) return false;
    return this.#clock.monotonicMs() - announced.atMs < knownLoginLimits.announceEveryMs;
  }

  #activeCopyOf(stored: Owner): ActiveCopy | undefined {
    return this.#finders.find(({ storageGroup }) => storageGroup === stored.storageGroup)?.active();
  }

  #announcementAt(copy: ActiveCopy | undefined): Announcement | undefined {
    return copy && { epoch: copy.epoch, atMs: this.#clock.monotonicMs() };
  }

  #keep(name: string, proof: string, announced: Announcement | undefined): void {
    this.#known.set(name, { proof, untilMs: this.#clock.monotonicMs() + knownLoginLimits.lifeMs, announced });
  }
}

function nameOf({ mailboxId, storageGroup }: Owner): string {
  return `${mailboxId}/${storageGroup}`;
}
