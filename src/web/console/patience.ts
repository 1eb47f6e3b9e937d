/** A machine that dies says nothing, and its connection stays open: whoever listens has to give up by himself. */
export class Patience {
  readonly #ending = new AbortController();
  readonly #silenceMs: number;
  #timer: ReturnType<typeof setTimeout> | undefined;

  constructor(silenceMs: number) {
    this.#silenceMs = silenceMs;
    this.heard();
  }

  /** Aborted when nothing was heard for that long. */
  get signal(): AbortSignal {
    return this.#ending.signal;
  }

  heard(): void {
    this.end();
    this.#timer = setTimeout(() => this.#ending.abort(), this.#silenceMs);
  }

  /** There is nothing to wait for any more. */
  end(): void {
    clearTimeout(this.#timer);
  }
}
