/**
 * What the hub owes to single mailboxes: bytes of messages that it has answered for and that the
 * mailbox refused. Whoever is owed much counts as full (recipients hear so at RCPT), or one mailbox
 * with a little room left could fill the queue.
 */

import { canonicalAddress } from '../../mail/address.ts';
import { addressIn, guidIn } from '../../mail/transit/recipient-reference.ts';

export class OwedMail {
  readonly #bytes = new Map<string, number>();

  /** What is owed to an earlier owner of the address does not count. */
  to(reference: string): number {
    const byGuid = this.#bytes.get(guidIn(reference) ?? '') ?? 0;
    return byGuid + (this.#bytes.get(canonicalAddress(addressIn(reference))) ?? 0);
  }

  /** Negative when it is owed no longer. */
  add(addresses: readonly string[], sizeBytes: number): void {
    for (const address of addresses) {
      const key = guidIn(address) ?? canonicalAddress(address);
      const bytes = (this.#bytes.get(key) ?? 0) + sizeBytes;
      if (bytes > 0) this.#bytes.set(key, bytes);
      else this.#bytes.delete(key);
    }
  }
}
