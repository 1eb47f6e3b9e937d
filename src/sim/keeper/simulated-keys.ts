/**
 * The `secrets.key` of every simulated machine. It changes by the decisions of cluster/credentials/earlier-keys.ts, as
 * a real host's does, and survives every fault. A key's id is the key itself.
 */
import {
  type KeyRing,
  MAX_OTHER_KEYS,
  mustAllowNewKey,
  withCurrentKey,
  withoutUnusedKeys,
} from '../../cluster/credentials/earlier-keys.ts';
import type { RegisterDocument } from '../../cluster/register/register-document.ts';

const KEY_BYTES = 32;

export class SimulatedKeys {
  /** Every key that the cluster has ever had. */
  all: readonly Buffer[] = [];
  /** The keys that were in use before a replacement that has finished. A thief may have them. */
  retired: readonly Buffer[] = [];
  readonly #first = this.#stored({ current: this.create(), others: [] });
  readonly #files = new Map<string, { readonly ring: KeyRing; readonly keys: readonly Buffer[] }>();
  readonly #wrapRing: (ring: KeyRing) => KeyRing;

  constructor(wrapRing: (ring: KeyRing) => KeyRing = (ring) => ring) {
    this.#wrapRing = wrapRing;
  }

  /** As `readSecretsKeys` returns them. The list stays the same until the file changes. */
  of(machine: string): readonly Buffer[] {
    return (this.#files.get(machine) ?? this.#first).keys;
  }

  create(): string {
    const key = Buffer.alloc(KEY_BYTES);
    key.writeUInt32LE(this.all.length);
    this.all = [...this.all, key];
    return key.toString('hex');
  }

  /** Problem('WitnessLogNeedsKey') */
  stage(machine: string, key: string, document: RegisterDocument): void {
    const ring = this.#ringOf(machine);
    mustAllowNewKey(ring, document);
    const others = [...ring.others.slice(0, MAX_OTHER_KEYS - 1), key];
    this.#files.set(machine, this.#stored({ ...ring, others }));
  }

  /** Returns whether the machine then seals with the register's key. */
  follow(machine: string, document: RegisterDocument): boolean {
    const { secretsKeyId: key } = document;
    const before = this.#ringOf(machine);
    const ring =
      key !== undefined && before.others.includes(key) ? this.#wrapRing(withCurrentKey(before, key)) : before;
    const trimmed = withoutUnusedKeys(ring, document) ?? ring;
    if (trimmed !== before) this.#files.set(machine, this.#stored(trimmed));
    return trimmed.current === key;
  }

  /** As the last release did at a second replacement. */
  loseEarlierKeys(): void {
    for (const [machine, { ring }] of this.#files) this.#files.set(machine, this.#stored({ ...ring, others: [] }));
  }

  /** A replacement has finished, and every machine seals with `key`. */
  retireBefore(key: string): void {
    this.retired = this.all.slice(0, Buffer.from(key, 'hex').readUInt32LE());
  }

  #ringOf(machine: string): KeyRing {
    return (this.#files.get(machine) ?? this.#first).ring;
  }

  #stored(ring: KeyRing) {
    return { ring, keys: [ring.current ?? [], ring.others].flat().map((key) => Buffer.from(key, 'hex')) };
  }
}
