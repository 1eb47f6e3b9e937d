/**
 * Recognises correct passwords for hours without hashing, because all clients reconnect at once after a failover. Many
 * then reach another front end, so front ends share entries through the active copy. An entry is a keyed hash of the
 * password and the stored hash: a password change voids it. Only the cluster has the key, and nothing goes to disk.
 */

import { createHmac, timingSafeEqual } from 'node:crypto';
import { BoundedMap } from '../../base/bounded-map.ts';
import type { Clock } from '../../base/clock.ts';
import { HOUR_MS } from '../../base/units.ts';
import { decodeBody, encodeBody } from '../../base/wire/method.ts';
import type { CopyFinder } from '../../copy-api/copy-finder.ts';
import { copyNotices, loginSeenSchema } from '../../copy-api/copy-protocol.ts';

export const knownLoginLimits = {
  /** After the last login. */
  lifeMs: 12 * HOUR_MS,
  maxEntries: 10_000,
};

export interface StoredPassword {
  readonly mailboxId: number;
  readonly storageGroup: string;
  readonly phc: string;
}

interface KnownLogin {
  readonly proof: Buffer;
  readonly untilMs: number;
}

export class KnownLogins {
  readonly #key: Buffer;
  readonly #clock: Clock;
  readonly #finders: readonly CopyFinder[];
  /** By storage group and mailbox, the one that was seen last at the end. */
  readonly #known = new BoundedMap<string, KnownLogin>(knownLoginLimits.maxEntries);

  constructor(options: { readonly key: Buffer; readonly clock: Clock; readonly finders: readonly CopyFinder[] }) {
    this.#key = options.key;
    this.#clock = options.clock;
    this.#finders = options.finders;
    for (const finder of options.finders) this.listenTo(finder);
  }

  /** For what other front ends have seen. */
  listenTo(finder: CopyFinder): void {
    finder.onLoginSeen((body) => {
      const { mailboxId, proof } = decodeBody(loginSeenSchema, body);
      this.#keep(nameOf({ mailboxId, storageGroup: finder.storageGroup }), Buffer.from(proof, 'hex'));
    });
  }

  /** Bound to the stored hash. */
  proofOf(password: string, { phc }: StoredPassword): Buffer {
    const hmac = createHmac('sha256', this.#key).update(phc).update('\0');
    return hmac.update(password.normalize('NFKC')).digest();
  }

  recognises(proof: Buffer, stored: StoredPassword): boolean {
    const name = nameOf(stored);
    const known = this.#known.get(name);
    if (known === undefined || known.untilMs < this.#clock.monotonicMs()) return false;
    if (!timingSafeEqual(known.proof, proof)) return false;
    this.#keep(name, proof);
    return true;
  }

  /** It was right, as its hash has shown. */
  seen(proof: Buffer, stored: StoredPassword): void {
    this.#keep(nameOf(stored), proof);
    const finder = this.#finders.find(({ storageGroup }) => storageGroup === stored.storageGroup);
    const notice = encodeBody({ mailboxId: stored.mailboxId, proof: proof.toString('hex') });
    finder?.active()?.rpc.notify(copyNotices.loginSeen, notice);
  }

  #keep(name: string, proof: Buffer): void {
    this.#known.set(name, { proof, untilMs: this.#clock.monotonicMs() + knownLoginLimits.lifeMs });
  }
}

function nameOf({ mailboxId, storageGroup }: Pick<StoredPassword, 'mailboxId' | 'storageGroup'>): string {
  return `${mailboxId}/${storageGroup}`;
}
