/**
 * A floating address of the server, as the clients' network sees it: it leads to the host that announced it last,
 * even if that host is dead. It does no harm if two hosts hold it for a moment.
 */
export class MovingAddress {
  #announced: readonly string[] = [];
  onRelease: ((host: string) => void) | undefined;
  /** In the form in which administrators configure it. */
  readonly written: string;

  constructor(written: string) {
    this.written = written;
  }

  /** Called repeatedly by each host, with whether it holds the address. */
  hold(host: string, isHeld: boolean): void {
    if (isHeld === this.#announced.includes(host)) return;
    const others = this.#announced.filter((other) => other !== host);
    this.#announced = isHeld ? [...others, host] : others;
    if (!isHeld) this.onRelease?.(host);
  }

  /** The host that clients reach at the address. */
  get host(): string | undefined {
    return this.#announced.at(-1);
  }
}
