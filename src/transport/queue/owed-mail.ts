/**
 * What the hub owes to single mailboxes: bytes of messages that it has answered for and that the
 * mailbox refused. Whoever is owed much counts as full (recipients hear so at RCPT), or one mailbox
 * with a little room left could fill the queue.
 */

import { canonicalAddress } from '../../mail/address.ts';
import { addressIn } from '../../mail/transit/recipient-reference.ts';

export class OwedMail {
  readonly #bytes = new Map<string, number>();

  to(address: string): number {
    return this.#bytes.get(canonicalAddress(address)) ?? 0;
  }

  /** Negative when it is owed no longer. */
  add(addresses: readonly string[], sizeBytes: number): void {
    for (const address of addresses) {
      const key = canonicalAddress(addressIn(address));
      const bytes = (this.#bytes.get(key) ?? 0) + sizeBytes;
      if (bytes > 0) this.#bytes.set(key, bytes);
      else this.#bytes.delete(key);
    }
  }
}
