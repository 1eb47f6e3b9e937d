/** Creates, tags, moves and destroys emails, one at a time, and knows what each acknowledged write must have left. */
import { isDeepStrictEqual } from 'node:util';
import { isProblem } from '../../base/problem.ts';
import type { Random } from '../../base/random.ts';
import { expectedRecords, type ListedFolder } from '../../jmap/testing/expected-records.ts';
import { type Call, succeeded } from '../../jmap/testing/follower.ts';
import type { Json } from '../../jmap/testing/jmap-world.ts';
import { Violation } from '../checkers/checker.ts';
import { oneOf } from '../faults/fault.ts';

const KEYWORDS = ['$seen', '$flagged', 'work'];

interface LossHistory {
  /** Activations that may have lost acknowledged changes. */
  readonly count: number;
  /** After a fork, folders may get new ids at any later time (C17). */
  readonly isForked: boolean;
}

interface Acknowledged {
  /** Null if the email was destroyed. */
  readonly properties: object | null;
  /** The number of losses at the start of the write. A later loss may have undone it. */
  readonly lossCount: number;
}

export class JmapWriter {
  readonly #call: Call;
  readonly #random: Random;
  readonly #losses: LossHistory;
  readonly #emails = new Map<string, Acknowledged>();
  #creations = 0;

  constructor(call: Call, random: Random, losses: LossHistory) {
    this.#call = call;
    this.#random = random;
    this.#losses = losses;
  }

  async writeAny(): Promise<void> {
    const ids = [...this.#emails].flatMap(([id, { properties }]) => (properties === null ? [] : id));
    const choice = this.#random.below(8);
    if (ids.length === 0 || choice < 2) return void (await this.create());
    const id = oneOf(this.#random, ids);
    if (choice < 5) await this.change(id, { keywords: this.#anyKeywords() });
    else if (choice < 7) await this.#move(id);
    else await this.change(id, null);
  }

  /** Moves are refused until an upgrade is finished (software-versions.ts). The writer then gives up the email. */
  async #move(id: string): Promise<void> {
    try {
      await this.change(id, { mailboxIds: await this.#anyFolder() });
    } catch (error) {
      if (!isProblem(error, 'FormatLevelTooLow')) throw error;
    }
  }

  /** Each email has a different size, which identifies it even if a second attempt gave it another date and id. */
  async create(): Promise<string | undefined> {
    const properties = { mailboxIds: await this.#anyFolder(), keywords: this.#anyKeywords() };
    const content = {
      references: [`${this.#random.below(4)}@example.org`],
      textBody: [{ partId: 'text', type: 'text/plain' }],
      bodyValues: { text: { value: 'line\n'.repeat(++this.#creations) } },
    };
    const lossCount = this.#losses.count;
    const response = succeeded(await this.#call('Email/set', { create: { email: { ...properties, ...content } } }));
    const id = response.created?.email.id;
    if (id === undefined) this.#checkRefusal(response.notCreated.email, false);
    else this.#emails.set(id, { properties, lossCount });
    return id;
  }

  /** A patch of null destroys the email. */
  async change(id: string, patch: object | null): Promise<void> {
    const [before, lossCount] = [this.#emails.get(id), this.#losses.count];
    this.#emails.delete(id);
    const response = succeeded(await this.#call('Email/set', patch ? { update: { [id]: patch } } : { destroy: [id] }));
    const refusal = (response.notUpdated ?? response.notDestroyed)?.[id];
    const isCertain = before?.lossCount === this.#losses.count;
    if (refusal !== undefined) this.#checkRefusal(refusal, !isCertain);
    // A retry reports a missing email as destroyed. If a loss removed it, it can still return from quarantine.
    else if (patch !== null || isCertain)
      this.#emails.set(id, { properties: patch && { ...(isCertain && before.properties), ...patch }, lossCount });
  }

  check(where: string, folders: readonly ListedFolder[]): void {
    const messages = folders.flatMap((folder) => folder.messages);
    const duplicates = Map.groupBy(messages, ({ size }) => size)
      .values()
      .find(({ length }) => length > 1);
    if (duplicates) throw new Violation('M13', `${where}: one creation left ${JSON.stringify(duplicates)}`);
    const stored = expectedRecords(folders).Email;
    for (const [id, { properties, lossCount }] of this.#emails) {
      const email = stored.get(id) ?? null;
      const wanted = properties && {
        ...email,
        ...properties,
        ...(this.#losses.isForked && { mailboxIds: email?.mailboxIds }),
      };
      if (lossCount === this.#losses.count && !isDeepStrictEqual(email, wanted))
        throw new Violation('M13', `${where}: ${id} is ${JSON.stringify(email)} instead of ${JSON.stringify(wanted)}`);
    }
  }

  #checkRefusal(refusal: Json, mayBeLost: boolean): void {
    if (refusal.type === 'notFound' && mayBeLost) return;
    if (refusal.properties?.includes('mailboxIds') && this.#losses.isForked) return;
    throw new Violation('M13', `a valid write was refused: ${JSON.stringify(refusal)}`);
  }

  #anyKeywords(): object {
    return Object.fromEntries(KEYWORDS.filter(() => this.#random.below(2) === 0).map((keyword) => [keyword, true]));
  }

  async #anyFolder(): Promise<object> {
    return { [oneOf<string>(this.#random, succeeded(await this.#call('Mailbox/query', {})).ids)]: true };
  }
}
