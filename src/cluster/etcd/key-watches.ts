/**
 * The keys that a node watches instead of polling: the head, and the leases of the hosts that it may take over from. A
 * silent watch proves nothing, since it may be stuck on a partitioned member. So a key without events is read, and a
 * watch that has missed a change is reopened.
 */
import type { Cancel, Clock } from '../../base/clock.ts';
import { isProblem } from '../../base/problem.ts';
import { addressOwners } from '../addresses/address-owners.ts';
import { holdersOf } from '../addresses/address-shares.ts';
import { hostOf, isOn } from '../copy-name.ts';
import type { RegisterDocument } from '../register/register-document.ts';
import type { Etcd } from './etcd.ts';
import type { EtcdReader } from './etcd-reader.ts';
import { WATCH_SILENCE_MS } from './limits.ts';
import { HEAD, LEASES } from './register-keys.ts';

/** The hosts whose leases and hints the decisions of `host` depend on. */
export function neighboursOf(document: RegisterDocument, host: string): readonly string[] {
  const groups = Object.values(document.storageGroups).filter(({ copies }) => copies.some((copy) => isOn(copy, host)));
  const owners = groups.flatMap(({ active }) => active ?? []).map(hostOf);
  const holders = addressOwners(document).flatMap(([, owner]) =>
    owner.redundantMachines.includes(host) ? holdersOf(owner) : [],
  );
  return [...new Set([...owners, ...holders])].filter((other) => other !== host);
}

interface Watch {
  cancel: Cancel;
  /** When the watch last reported a change, or its key was read. */
  heardMs: number;
  state: 'opening' | 'open' | 'ended';
}

export class KeyWatches {
  readonly #options: { readonly etcd: Etcd; readonly reader: EtcdReader; readonly clock: Clock };
  readonly #watches = new Map<string, Watch>();
  #hosts: readonly string[] = [];
  #hostsOfVersion = 0;
  /** A watch has reported a change of the state, or has just opened. */
  #isReadDue = true;
  #isClosed = false;

  constructor(options: { readonly etcd: Etcd; readonly reader: EtcdReader; readonly clock: Clock }) {
    this.#options = options;
  }

  /** Brings the cache up to date for `host`. It asks etcd only if the watches leave a doubt. */
  async look(host: string, deadlineMs: number): Promise<void> {
    const { reader, clock } = this.#options;
    const nowMs = clock.monotonicMs();
    const silent = [...this.#watches].filter(([, { heardMs }]) => nowMs - heardMs >= WATCH_SILENCE_MS);
    if (this.#isReadDue || silent.length > 0 || !reader.isTrusted) {
      const before = new Map(silent.map(([key]) => [key, this.#isReadDue ? undefined : this.#cached(key)]));
      this.#isReadDue = false;
      await reader.readState(deadlineMs, this.#hosts);
      for (const watch of this.#watches.values()) watch.heardMs = Math.max(watch.heardMs, nowMs);
      const hasMissed = (key: string): boolean => (before.get(key) ?? this.#cached(key)) !== this.#cached(key);
      const broken = [...this.#watches].filter(([key, { state }]) => state === 'ended' || hasMissed(key));
      for (const [key] of broken) this.#open(key);
    }
    this.#follow(host);
  }

  /** Called when a write has read the head, as every renewal does. */
  headWasRead(): void {
    const watch = this.#watches.get(HEAD);
    if (watch !== undefined && watch.state !== 'ended') watch.heardMs = this.#options.clock.monotonicMs();
  }

  close(): void {
    this.#isClosed = true;
    for (const key of this.#watches.keys()) this.#drop(key);
  }

  #cached(key: string): string | undefined {
    const { cache } = this.#options.reader;
    return key === HEAD ? cache.head : cache.leaseText(key.slice(LEASES.length));
  }

  #follow(host: string): void {
    const { document } = this.#options.reader.cache;
    this.#isReadDue ||= document === undefined;
    if (document === undefined || document.version === this.#hostsOfVersion || this.#isClosed) return;
    this.#hostsOfVersion = document.version;
    this.#hosts = neighboursOf(document, host);
    const keys = [HEAD, ...this.#hosts.map((other) => LEASES + other)];
    for (const key of this.#watches.keys()) if (!keys.includes(key)) this.#drop(key);
    for (const key of keys) if (!this.#watches.has(key)) this.#open(key);
  }

  #open(key: string): void {
    const { etcd, reader, clock } = this.#options;
    this.#drop(key);
    const watch: Watch = { cancel: () => undefined, heardMs: clock.monotonicMs(), state: 'opening' };
    this.#watches.set(key, watch);
    watch.cancel = etcd.watch(key, {
      onOpen: () => {
        watch.state = 'open';
        this.#isReadDue = true;
      },
      onChange: (value, revision) => {
        watch.heardMs = clock.monotonicMs();
        if (key === HEAD) this.#isReadDue ||= value !== reader.cache.head;
        else this.#takeLease(key.slice(LEASES.length), value, revision);
      },
      // If the cause persists, the next read fails and reports it.
      onEnd: () => {
        if (watch.state === 'open') reader.distrust();
        watch.state = 'ended';
      },
    });
  }

  #takeLease(host: string, value: string | undefined, revision: number): void {
    try {
      this.#options.reader.cache.takeLease(host, value, revision);
    } catch (error) {
      if (!isProblem(error)) throw error;
      // The read hits the same error, and has a caller to report it to.
      this.#isReadDue = true;
    }
  }

  #drop(key: string): void {
    this.#watches.get(key)?.cancel();
    this.#watches.delete(key);
  }
}
