/** Follows one lasting connection of a client through a fault. */
import { nowMs, type Recovery } from '../protocol.ts';

export class Presence {
  readonly #kind: Recovery['kind'];
  readonly #probe: () => Promise<unknown>;
  /** The server's address, while the client is connected and has caught up. */
  #host: string | undefined;
  #recovery: Recovery | undefined;

  /** `probe` resolves when a request that it sends has got its response from the active copy. */
  constructor(kind: Recovery['kind'], probe: () => Promise<unknown>) {
    this.#kind = kind;
    this.#probe = probe;
  }

  get isConnected(): boolean {
    return this.#host !== undefined;
  }

  /** Whether it is connected, and not waiting for the end of a fault. */
  get isSettled(): boolean {
    return this.isConnected && this.#recovery === undefined;
  }

  /** The result changes from now on. Undefined if the client is not connected, as between sign-out and sign-in. */
  watch(failingHosts: readonly string[]): Recovery | undefined {
    if (this.#host === undefined) return undefined;
    const isHit = failingHosts.includes(this.#host);
    this.#recovery = { kind: this.#kind, isHit, isIdle: true, lostMs: Infinity, servedMs: Infinity };
    return this.#recovery;
  }

  /** A client whose connection survives sees no sign of the fault, so only a request shows when it is served. */
  probe(): void {
    if (this.#recovery?.isHit !== false) return;
    // If the probe fails, the connection has ended, and the next one counts.
    this.#probe().then(
      () => this.#onServed(),
      () => undefined,
    );
  }

  onSent(): void {
    if (this.#recovery?.lostMs === Infinity) this.#recovery.isIdle = false;
  }

  onLost(): void {
    this.#host = undefined;
    if (this.#recovery?.lostMs === Infinity) this.#recovery.lostMs = nowMs();
  }

  onCaughtUp(host: string): void {
    this.#host = host;
    this.#onServed();
  }

  #onServed(): void {
    if (this.#recovery !== undefined) this.#recovery.servedMs = nowMs();
    this.#recovery = undefined;
  }
}
