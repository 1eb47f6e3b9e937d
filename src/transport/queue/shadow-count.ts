/** How many messages this hub keeps for each other one: shadows, which it delivers only when that one does not. */
export interface Amount {
  readonly messages: number;
  readonly bytes: number;
}

const NOTHING: Amount = { messages: 0, bytes: 0 };

export class ShadowCount {
  readonly #byHost = new Map<string, Amount>();

  get all(): Amount {
    let all = NOTHING;
    for (const { messages, bytes } of this.#byHost.values())
      all = { messages: all.messages + messages, bytes: all.bytes + bytes };
    return all;
  }

  /** Hubs for which there is something here. */
  get hosts(): readonly string[] {
    return [...this.#byHost.keys()];
  }

  add(host: string, sizeBytes: number): void {
    const { messages, bytes } = this.#byHost.get(host) ?? NOTHING;
    this.#byHost.set(host, { messages: messages + 1, bytes: bytes + sizeBytes });
  }

  remove(host: string, sizeBytes: number): void {
    const { messages, bytes } = this.#byHost.get(host) ?? NOTHING;
    if (messages > 1) this.#byHost.set(host, { messages: messages - 1, bytes: bytes - sizeBytes });
    else this.#byHost.delete(host);
  }
}
