/**
 * Two sendings of the same bytes: a retry, or twice the same message? SMTP cannot say (RFC 1047). A device that writes
 * the same alarm again means it, and a message too many does less harm than one that was answered and dropped. So each
 * sending has an id of its own. One exception is certain: the hub itself ended the connection without a word, because
 * it did not know what had become of the message. Then the next sending of the same is a retry; it gets the id of the
 * first, and the store takes it once. That is known of each recipient: of several, one may be refused at the next RCPT.
 *
 * Rejected: to guess from what the client does whether it has read the reply. Who hangs up right behind the 250 proves
 * nothing, and who hangs up before it may be a device that never waits for replies.
 */
import { BoundedMap } from '../../base/bounded-map.ts';
import { ByteWriter } from '../../base/bytes.ts';
import { sha256 } from '../../base/checksum.ts';
import type { Clock } from '../../base/clock.ts';
import type { Random } from '../../base/random.ts';
import { canonicalAddress } from '../../mail/address.ts';
import { deliveryLimits } from '../../mail/transit/delivery.ts';
import { unansweredLimits } from '../limits.ts';

export interface Sending {
  readonly sender: string;
  readonly recipients: readonly string[];
  readonly bytes: Uint8Array;
}

/** The time in an id counts in such steps, and begins again after 13 years. */
const ID_STEP_MS = 100;

export class DeliveryIds {
  readonly #clock: Clock;
  readonly #random: Random;
  /** By fingerprint and recipient, oldest first. */
  readonly #unanswered = new BoundedMap<string, { readonly deliveryId: Buffer; readonly sinceMs: number }>(
    unansweredLimits.maxEntries,
  );

  constructor(clock: Clock, random: Random) {
    this.#clock = clock;
    this.#random = random;
  }

  /** An unanswered sending gives its id to one other for each recipient: `isRetry`. */
  idOf(sending: Sending): { readonly deliveryId: Buffer; readonly isRetry: boolean } {
    this.#forget();
    // Who reads 50 MB of a message for a fingerprint has a reason: on most days there is none.
    const keys = this.#unanswered.size === 0 ? [] : keysOf(sending);
    const earlier = keys.map((key) => this.#unanswered.get(key)?.deliveryId);
    const [first] = earlier;
    if (first === undefined || !earlier.every((id) => id?.equals(first) === true))
      return { deliveryId: this.#newId(), isRetry: false };
    for (const key of keys) this.#unanswered.delete(key);
    return { deliveryId: first, isRetry: true };
  }

  /** Its client was told nothing, and will be told nothing; or a retry of it was put off, and there will be another. */
  onUnanswered(sending: Sending, deliveryId: Buffer): void {
    for (const key of keysOf(sending)) this.#unanswered.set(key, { deliveryId, sinceMs: this.#clock.monotonicMs() });
    this.#forget();
  }

  /**
   * It begins with the time, so that it lands beside the last ones in a store's table of ids. Otherwise each message
   * would read and write a page of its own there. The other 12 bytes are enough to tell all from each other.
   */
  #newId(): Buffer {
    const id = this.#random.bytes(deliveryLimits.idBytes);
    id.writeUInt32BE(Math.floor(this.#clock.wallMs() / ID_STEP_MS) >>> 0);
    return id;
  }

  #forget(): void {
    const oldestMs = this.#clock.monotonicMs() - unansweredLimits.maxAgeMs;
    for (const [key, { sinceMs }] of this.#unanswered) {
      if (sinceMs >= oldestMs) return;
      this.#unanswered.delete(key);
    }
  }
}

/** One for each recipient, whose spelling makes no difference; every byte of the content does. */
function keysOf({ sender, recipients, bytes }: Sending): readonly string[] {
  const content = sha256(new ByteWriter(64).string(sender).finish(), bytes).toString('latin1');
  return recipients.map((recipient) => content + canonicalAddress(recipient));
}
