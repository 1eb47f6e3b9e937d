/** Turns read marks for each user on and off, and checks what that and each change do to the users' marks. */
import assert from 'node:assert/strict';
import type { Random } from '../../../src/base/random.ts';
import type { TestUser } from '../../../src/jmap/testing/jmap-world.ts';
import type { Client } from './client.ts';

/** Whether each message is read, by folder id and UID. */
type Marks = ReadonlyMap<string, boolean>;

export class ReadMarks {
  readonly #owner: TestUser;
  readonly #clients: readonly Client[];
  readonly #random: Random;
  readonly #log: string[];

  /** The owner's client comes first. */
  constructor(owner: TestUser, clients: readonly Client[], random: Random, log: string[]) {
    this.#owner = owner;
    this.#clients = clients;
    this.#random = random;
    this.#log = log;
  }

  get #arePrivate(): boolean {
    return this.#owner.store.settings.of(this.#owner.mailbox.id).hasPrivateReadMarks === true;
  }

  /** The setting is mostly on. After it is turned off, changes also meet marks that are not merged yet. */
  async maybeSwitch(): Promise<void> {
    const { store, mailbox } = this.#owner;
    if (!this.#arePrivate && this.#random.below(2) === 0) await this.#merge();
    if (this.#random.below(this.#arePrivate ? 12 : 3) > 0) return;
    const hasPrivateReadMarks = !this.#arePrivate;
    this.#log.push(`Read marks for each user: ${hasPrivateReadMarks}`);
    await this.#keeping(this.#clients, () => store.settings.set(mailbox.id, { hasPrivateReadMarks }));
  }

  /** Runs one user's change, which must leave the private marks of the others alone. */
  by<T>(client: Client, change: () => Promise<T>): Promise<T> {
    return this.#keeping(this.#arePrivate ? this.#clients.filter((each) => each !== client) : [], change);
  }

  async #keeping<T>(clients: readonly Client[], change: () => Promise<T>): Promise<T> {
    const before = await this.#marksOf(clients);
    const result = await change();
    for (const [index, marks] of (await this.#marksOf(clients)).entries())
      for (const [key, isRead] of marks) assert.equal(isRead, before[index]?.get(key) ?? isRead, key);
    return result;
  }

  async #merge(): Promise<void> {
    const { markMerger } = this.#owner.store;
    if (markMerger.dueMs() > 0) return;
    this.#log.push('The marks are merged');
    const before = await this.#marksOf(this.#clients);
    await markMerger.run({ isOver: () => false, step: async () => undefined });
    const [owners, ...others] = await this.#marksOf(this.#clients);
    for (const [key, isRead] of before.flatMap((marks) => [...marks])) if (isRead) assert(owners?.get(key), key);
    for (const [key, isRead] of others.flatMap((marks) => [...marks])) assert.equal(isRead, owners?.get(key), key);
  }

  async #marksOf(clients: readonly Client[]): Promise<Marks[]> {
    const owners = clients.length === 0 ? [] : ((await this.#clients[0]?.fetch([])) ?? []);
    const all: Marks[] = [];
    for (const client of clients) {
      const entries = (client === this.#clients[0] ? owners : await client.fetch(owners)).flatMap(({ id, messages }) =>
        messages.map(({ uid, flags }) => [`${id} ${uid}`, flags.includes('\\Seen')] as const),
      );
      all.push(new Map(entries));
    }
    return all;
  }
}
