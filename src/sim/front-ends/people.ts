/**
 * People who use the server by its address: again and again one of them looks into a folder. What counts is when
 * somebody was answered last.
 */
import { type Clock, sleep } from '../../base/clock.ts';
import { isProblem } from '../../base/problem.ts';
import type { Network } from '../../base/wire/network.ts';
import { Rpc } from '../../base/wire/rpc.ts';
import { sessionMethods } from '../session-service.ts';
import type { MovingAddress } from './moving-address.ts';
import { accessEndpoint } from './simulated-front-end.ts';

const PAUSE_MS = 250;
const PATIENCE_MS = 1_000;

export interface PeopleOptions {
  readonly network: Network;
  readonly clock: Clock;
  readonly address: MovingAddress;
  /** A folder that is there, and its owner. */
  readonly question: { readonly address: string; readonly folder: string };
  readonly trueNowMs: () => number;
}

export class People {
  readonly #options: PeopleOptions;
  #connection: { readonly host: string; readonly rpc: Rpc } | undefined;
  /** In true time. */
  servedMs = 0;
  /** The longest time in which nobody was. */
  longestGapMs = 0;

  constructor(options: PeopleOptions) {
    this.#options = options;
  }

  start(): void {
    this.servedMs = this.#options.trueNowMs();
    void this.#look();
  }

  /** For as long as the world turns. */
  async #look(): Promise<void> {
    const { clock, trueNowMs } = this.#options;
    for (;;) {
      if (await this.#isAnswered()) {
        this.longestGapMs = Math.max(this.longestGapMs, trueNowMs() - this.servedMs);
        this.servedMs = trueNowMs();
      }
      await sleep(clock, PAUSE_MS);
    }
  }

  async #isAnswered(): Promise<boolean> {
    const { question } = this.#options;
    try {
      const rpc = await this.#connected();
      await rpc?.ask(sessionMethods.list, Buffer.from(JSON.stringify(question)), PATIENCE_MS);
      return rpc !== undefined;
    } catch (error) {
      if (!isProblem(error)) throw error;
      return false;
    }
  }

  /** Whoever the address has left behind hears the end of his connection. */
  async #connected(): Promise<Rpc | undefined> {
    const { network, clock, address } = this.#options;
    const { host } = address;
    const known = this.#connection;
    if (host === undefined || (known?.host === host && !known.rpc.isClosed)) return known?.rpc;
    known?.rpc.channel.close('the address is elsewhere');
    this.#connection = undefined;
    const rpc = new Rpc(await network.connect(accessEndpoint(host), PATIENCE_MS), { clock });
    this.#connection = { host, rpc };
    return rpc;
  }
}
