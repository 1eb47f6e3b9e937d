/**
 * An administrator of a simulated cluster: changes its settings in the register, from where the clients are, over the
 * network. What cannot be changed now is tried again, for an administrator does not go home before it is done.
 */
import { assert } from '../base/assert.ts';
import { type Clock, sleep } from '../base/clock.ts';
import type { MoveResponse } from '../cluster/ownership/planned-move.ts';
import type { Register } from '../cluster/register/register.ts';
import type { RegisterDocument } from '../cluster/register/register-document.ts';
import type { Story } from './machine/story.ts';
import type { SimulatedHost } from './simulated-host.ts';

const ORDER_TIMEOUT_MS = 3_000;
const CHANGE_TIMEOUT_MS = 1_000;
const RETRY_MS = 400;

interface AdministratorOptions {
  readonly register: Register;
  readonly clock: Clock;
  readonly story: Story;
  readonly storageGroup: string;
  /** After a failure he peeks, as every host does all the time: that finds a register which has left a lost etcd. */
  readonly looksAround: boolean;
}

export class Administrator {
  readonly #register: Register;
  readonly #clock: Clock;
  readonly #story: Story;
  readonly #storageGroup: string;
  readonly #looksAround: boolean;
  /** Copies that somebody wanted to lead. */
  readonly #wantedActive = new Set<string>();
  /** One after the other: what is undone was done before. */
  #last: Promise<void> = Promise.resolve();
  #wanted = 0;
  #lastInsisted: Promise<void> = Promise.resolve();

  constructor(options: AdministratorOptions) {
    this.#looksAround = options.looksAround;
    this.#register = options.register;
    this.#clock = options.clock;
    this.#story = options.story;
    this.#storageGroup = options.storageGroup;
  }

  /** Restore-StorageGroupCopy: it leads with what it has. */
  activate({ name, service }: SimulatedHost, isSetBack = false): Promise<MoveResponse> {
    assert(service !== undefined, `The host of ${name} runs when somebody speaks to it`);
    this.#wantedActive.add(name);
    return service.force(this.#storageGroup, name, isSetBack);
  }

  /** Move-ClusteredMailboxServer. */
  async move({ name, service }: SimulatedHost, target: SimulatedHost): Promise<MoveResponse> {
    assert(service !== undefined, `${name} runs when somebody speaks to it`);
    this.#wantedActive.add(target.name);
    const response = await service.handOff(this.#storageGroup, target.name);
    // As the command does.
    if (response.kind === 'moved') target.service?.nudge();
    return response;
  }

  /** Update-StorageGroupCopy: makes the copy of `host` again from that of `source`. */
  async reseed(host: SimulatedHost, source: SimulatedHost, network: string | null = null): Promise<void> {
    const order = { source: source.name, maxBytesPerSecond: null, keepLog: false, network };
    await host.copy.seed(order, (line) => this.#story.tell(host.name, `seed: ${line}`));
  }

  wantedActive(copy: string): boolean {
    return this.#wantedActive.has(copy);
  }

  /** Every change that was wanted is made. */
  get isDone(): boolean {
    return this.#wanted === 0;
  }

  /** What is tried until it is done; one thing of this kind after the other. */
  insist(what: string, isDone: () => Promise<boolean>): void {
    this.#wanted++;
    this.#lastInsisted = this.#lastInsisted.then(async () => {
      while (!(await isDone())) await sleep(this.#clock, RETRY_MS);
      this.#story.tell('admin', what);
      this.#wanted--;
    });
  }

  /** One change, now; a majority of the votes answers. */
  async order(change: (document: RegisterDocument) => RegisterDocument | undefined): Promise<void> {
    const outcome = await this.#register.change((document) => document && change(document), {
      timeoutMs: ORDER_TIMEOUT_MS,
    });
    assert(outcome.kind === 'changed', `An order is carried out while a majority answers, not ${outcome.kind}`);
  }

  /**
   * Some day, as soon as it is possible; then `done`. `change` gives undefined where the document is so already, or may
   * not be so.
   */
  change(
    what: string,
    change: (document: RegisterDocument) => RegisterDocument | undefined,
    done: () => void = () => undefined,
  ): void {
    this.#wanted++;
    this.#last = this.#last.then(async () => {
      for (;;) {
        const outcome = await this.#register.change((document) => document && change(document), {
          timeoutMs: CHANGE_TIMEOUT_MS,
        });
        if (outcome.kind === 'changed' || outcome.kind === 'unchanged') break;
        if (this.#looksAround) await this.#register.peek({ timeoutMs: CHANGE_TIMEOUT_MS });
        await sleep(this.#clock, RETRY_MS);
      }
      this.#story.tell('admin', what);
      done();
      this.#wanted--;
    });
  }
}
