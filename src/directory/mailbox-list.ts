/** The addresses of one storage group as last heard from its active copy, found in every form. */
import { call } from '../base/wire/method.ts';
import type { CopyFinder } from '../copy-api/copy-finder.ts';
import { mailMethods } from '../copy-api/mail-methods.ts';
import { addressKeys } from '../mail/address.ts';

export class MailboxList {
  readonly finder: CopyFinder;
  /** As the copy has them, by the key of what is written. */
  #addresses: Map<string, string> = new Map();
  #digest = '';
  #refreshing: Promise<boolean> | undefined;

  constructor(finder: CopyFinder) {
    this.finder = finder;
  }

  get size(): number {
    return this.#addresses.size;
  }

  /** The address of the mailbox as its copy has it. */
  find(address: string): string | undefined {
    for (const key of addressKeys(address)) {
      const found = this.#addresses.get(key);
      if (found !== undefined) return found;
    }
    return undefined;
  }

  /** An address that the active copy knows and that came after the last refresh. */
  add(address: string): void {
    this.#addresses.set(keyOf(address), address);
  }

  /** An address that the active copy does not know any more. */
  remove(address: string): void {
    this.#addresses.delete(keyOf(address));
    this.#digest = '';
  }

  /** What was known before the restart; a refresh replaces it. */
  remember(addresses: readonly string[]): void {
    this.#addresses = byKey(addresses);
  }

  addresses(): readonly string[] {
    return [...this.#addresses.values()];
  }

  /** Asks the active copy, if there is one; true when the list is another one than before. */
  refresh(): Promise<boolean> {
    this.#refreshing ??= this.#ask().finally(() => {
      this.#refreshing = undefined;
    });
    return this.#refreshing;
  }

  async #ask(): Promise<boolean> {
    const copy = this.finder.active();
    if (copy === undefined) return false;
    const { digest, addresses } = await call(copy.rpc, mailMethods.addresses, { digest: this.#digest });
    this.#digest = digest;
    if (addresses === null) return false;
    const before = this.#addresses;
    this.#addresses = byKey(addresses);
    return this.#addresses.size !== before.size || addresses.some((address) => !before.has(keyOf(address)));
  }
}

function byKey(addresses: readonly string[]): Map<string, string> {
  return new Map(addresses.map((address) => [keyOf(address), address]));
}

function keyOf(address: string): string {
  return addressKeys(address)[0] ?? address;
}
