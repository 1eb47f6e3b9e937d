/** All clients of a system test together: senders, mail programs and probes, held and let go as one. */
import assert from 'node:assert/strict';
import { setTimeout as pause } from 'node:timers/promises';
import { SeededRandom } from '../../src/base/random.ts';
import { usualTimes } from '../../src/cluster/timing.ts';
import { fullCheck } from './full-check.ts';
import { Gate } from './gate.ts';
import { History, sha256Of } from './history.ts';
import { faultsOf, type Verdict } from './history-check.ts';
import { ImapClient, ImapRefused } from './imap-client.ts';
import { ConnectionLost } from './line-socket.ts';
import { MailSender } from './mail-sender.ts';
import { MailboxWriter } from './mailbox-writer.ts';
import { makeMessage } from './make-message.ts';
import { Probe } from './probe.ts';
import type { Account, ImapServer } from './read-mail.ts';
import { SmtpClient, type SmtpTarget } from './smtp-client.ts';
import { waitFor } from './wait.ts';

const SENDERS = { smtp: 4, lmtp: 2 } as const;
const MAILBOX_WRITERS = 4;
const SENDER_PACE_MS = 40;
const WRITER_PACE_MS = 25;
const RECOVERY_PACE_MS = 1_500;
const PROBE_MESSAGE_BYTES = 100;

/** What the load needs to know of a cluster. A `Demo` is one. */
export interface LoadTarget {
  readonly description: {
    readonly address: string;
    readonly ports: Readonly<Record<'smtp' | 'lmtp' | 'imap', number>>;
    readonly users: readonly Account[];
  };
  readonly isRecovering?: boolean;
  /** Behind the one address. */
  readonly hasSeveralHubs?: boolean;
}

let loads = 0;

export class Load {
  readonly history = new History();
  readonly violations: string[] = [];
  /** LMTP: from LHLO to the 250 behind a message of its own. */
  readonly delivery: Probe;
  /** IMAP: connect, LOGIN, SELECT, NOOP, each time again. */
  readonly session: Probe;
  readonly users: readonly Account[];
  readonly imap: ImapServer;
  readonly #target: LoadTarget;
  readonly #gate = new Gate();
  readonly #clients: { step(): Promise<void> }[] = [];
  readonly #closers: { close(): void }[] = [];
  readonly #running: Promise<void>[] = [];
  readonly #random: SeededRandom;
  /** Part of each delivery's id. A shared cluster would take the same bytes from a later load for a retry. */
  readonly #number = loads++;
  #probed = 0;

  constructor(target: LoadTarget, seed: number) {
    const { ports, address, users } = target.description;
    this.#target = target;
    this.users = users;
    this.imap = { address, port: ports.imap };
    this.#random = new SeededRandom(seed);
    this.#addSenders({ address, port: ports.smtp, protocol: 'smtp' }, seed);
    this.#addSenders({ address, port: ports.lmtp, protocol: 'lmtp' }, seed);
    this.#addWriters(seed);
    const probeTarget = { address, port: ports.lmtp, protocol: 'lmtp' } as const;
    const probeClient = new SmtpClient(probeTarget);
    this.delivery = new Probe('LMTP', () => this.#probeDelivery(probeClient));
    this.session = new Probe('IMAP', () => this.trySession());
    this.#clients.push(this.delivery, this.session);
    this.#closers.push(probeClient);
  }

  /**
   * The clients use all the CPU that they get, which makes every restart take several times as long. So they slow down
   * while the cluster recovers, unless the pace is `constant`. A function gives each client's current pause in ms.
   */
  start(pace: 'adaptive' | 'constant' | (() => number) = 'adaptive'): void {
    const usualPauseMs = () => (pace === 'adaptive' && this.#target.isRecovering === true ? RECOVERY_PACE_MS : 0);
    const pauseMs = typeof pace === 'function' ? pace : usualPauseMs;
    const step = async (client: { step(): Promise<void> }): Promise<void> => {
      await client.step();
      const endMs = performance.now();
      while (performance.now() < endMs + pauseMs()) await pause(WRITER_PACE_MS);
    };
    for (const client of this.#clients) this.#running.push(this.#gate.repeat(() => step(client)));
    // A writer's own mistake is told when the load ends; until then the others go on.
    for (const running of this.#running) running.catch((error: unknown) => this.violations.push(String(error)));
  }

  /** Resolves when every operation has its outcome. */
  async hold(): Promise<void> {
    await this.#gate.hold();
  }

  resume(): void {
    this.#gate.open();
  }

  /** Resolves when so many more messages have been acknowledged over each of SMTP, LMTP and IMAP. */
  async progress(count = 10): Promise<void> {
    const { messages } = this.history;
    const before = messages.length;
    const isThrough = (way: string): boolean =>
      messages.slice(before).filter(({ via, outcome }) => via === way && outcome === 'acknowledged').length >= count;
    await waitFor('clients are served', async () => (['smtp', 'lmtp', 'append'].every(isThrough) ? true : undefined));
  }

  /** Resolves when each probe has been served in an attempt that began after `sinceMs`. */
  async untilServed(sinceMs = performance.now()): Promise<void> {
    for (const probe of [this.session, this.delivery]) await probe.waitUntilServed(sinceMs);
  }

  /**
   * Call this while a fault that began at `sinceMs` still lasts. Both probes must be served after any default lease
   * from before the fault has expired, however long that takes, and no attempt may have failed.
   */
  async assertUndisturbed(sinceMs: number): Promise<void> {
    await this.untilServed(sinceMs + usualTimes.graceMs);
    for (const probe of [this.session, this.delivery])
      assert.deepEqual(probe.failuresSince(sinceMs), [], `${probe.name}: no client notices`);
  }

  /** Holds the load, and compares all mailboxes with what the clients were told. */
  async assertNothingLost(): Promise<Verdict> {
    await this.hold();
    const verdict = await fullCheck(this.imap, this.users, this.history);
    assert.deepEqual(faultsOf(verdict).slice(0, 20), []);
    assert.deepEqual(this.violations.slice(0, 20), []);
    return verdict;
  }

  async end(): Promise<void> {
    this.#gate.end();
    await Promise.allSettled(this.#running);
    for (const each of this.#closers) each.close();
  }

  #addSenders(target: SmtpTarget, seed: number): void {
    const recipients = this.users.map((user) => user.address);
    for (let index = 0; index < SENDERS[target.protocol]; index++) {
      const name = `${target.protocol}${index}-${this.#number}`;
      const random = new SeededRandom(seed + 100 * (this.#clients.length + 1));
      const options = { name, target, recipients, history: this.history, random, paceMs: SENDER_PACE_MS };
      this.#add(new MailSender({ ...options, hasSeveralHubs: this.#target.hasSeveralHubs === true }));
    }
  }

  #addWriters(seed: number): void {
    for (let index = 0; index < MAILBOX_WRITERS; index++) {
      const account = this.users[index % this.users.length];
      if (account === undefined) return;
      this.#add(
        new MailboxWriter({
          name: `imap${index}`,
          server: this.imap,
          account,
          history: this.history,
          random: new SeededRandom(seed + 10_000 + index),
          paceMs: WRITER_PACE_MS,
          onViolation: (what) => this.violations.push(what),
        }),
      );
    }
  }

  #add(client: MailSender | MailboxWriter): void {
    this.#clients.push(client);
    this.#closers.push(client);
  }

  async #probeDelivery(client: SmtpClient): Promise<string | undefined> {
    const id = `probe-${this.#number}.${this.#probed++}`;
    const mailbox = this.users[0]?.address ?? '';
    const message = makeMessage(id, mailbox, this.#random, PROBE_MESSAGE_BYTES);
    const [outcome = 'unknown'] = await client.send({ sender: 'probe@example.org', recipients: [mailbox] }, message);
    this.history.messages.push({ id, mailbox, folder: 'INBOX', via: 'lmtp', sha256: sha256Of(message), outcome });
    return outcome === 'acknowledged' ? undefined : outcome;
  }

  /** One attempt of the IMAP probe. Resolves with the reason if it was not served. */
  async trySession(): Promise<string | undefined> {
    const account = this.users.at(-1);
    let client: ImapClient | undefined;
    try {
      client = await ImapClient.open(this.imap.address, this.imap.port);
      await client.login(account?.address ?? '', account?.password ?? '');
      await client.ok('SELECT INBOX');
      await client.ok('NOOP');
      return undefined;
    } catch (error) {
      if (error instanceof ConnectionLost || error instanceof ImapRefused) return error.message;
      throw error;
    } finally {
      client?.close();
    }
  }
}
