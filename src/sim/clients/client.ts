/**
 * The clients of a simulated cluster, on their own host. Mail is sent through the hub or directly through the
 * production delivery client, and is retried until it gets a response. An IMAP client appends messages, reads folders,
 * and changes what it sees. If the nodes have no front ends, the access role runs on this host.
 */
import { sha256 } from '../../base/checksum.ts';
import { type Clock, sleep } from '../../base/clock.ts';
import { isProblem } from '../../base/problem.ts';
import { type Random, SeededRandom } from '../../base/random.ts';
import { call } from '../../base/wire/method.ts';
import type { Network } from '../../base/wire/network.ts';
import { CopyFinder } from '../../copy-api/client/copy-finder.ts';
import type { ChannelPace } from '../../copy-api/limits.ts';
import { ruleMethods } from '../../copy-api/mailboxes/rule-methods.ts';
import { mailMethods } from '../../copy-api/mailflow/mail-methods.ts';
import { recipientMethods } from '../../copy-api/recipients/recipient-methods.ts';
import { INBOX } from '../../mail/mailbox-name.ts';
import { parseMessage } from '../../mail/message/mime.ts';
import { encodeStructure } from '../../mail/message/structure/structure-codec.ts';
import { encodeDelivery } from '../../mail/transit/delivery.ts';
import { DeliveryClient } from '../../transport/delivery/delivery-client.ts';
import { deliveryClientLimits } from '../../transport/limits.ts';
import { LARGE_MESSAGE_BYTES } from '../machine/piece-sizes.ts';
import type { SimulatedProcess } from '../machine/simulated-process.ts';
import type { Story } from '../machine/trace.ts';
import type { History } from './history.ts';
import { MailProgram } from './imap-client.ts';
import { MessageChanges } from './message-changes.ts';
import type { SeenFolder } from './observed-mail.ts';
import { SendingServer } from './sending-server.ts';
import { serveAccess } from './simulated-access.ts';

export const DOMAIN = 'example.org';
export const ADDRESS = `anna@${DOMAIN}`;
const ASK_TIMEOUT_MS = 5_000;
const RETRY_MS = 50;
/**
 * A Sieve script that keeps every message, so that the checkers apply unchanged. It writes duplicate marks and flags,
 * reads the body, and needs several turns for a long one.
 */
const SCRIPT = `require ["body", "duplicate", "imap4flags", "regex"];
if duplicate :header "subject" :seconds 5 { addflag "again"; }
if body :raw :regex "x+y" { discard; }
addflag "ruled";`;

export interface ClientOptions {
  readonly host: string;
  readonly network: Network;
  readonly clock: Clock;
  readonly random: Random;
  readonly process: SimulatedProcess;
  readonly history: History;
  readonly story: Story;
  readonly storageGroup: string;
  readonly hosts: readonly string[];
  readonly pace: ChannelPace;
  /** The slowdown factor of a long run (plan-timeline.ts). Senders' timeouts grow by the same factor. */
  readonly slowness: number;
  readonly trueNowMs: () => number;
  /** Chooses the hub endpoint for the next attempt. */
  readonly reception: () => string;
  /** The node whose front end takes the sessions; undefined if the nodes have none. */
  readonly frontEnd: () => string | undefined;
}

export class SimulatedClient {
  readonly finder: CopyFinder;
  readonly changes: MessageChanges;
  /** Known once the mailbox has been created. */
  mailboxId = 0;
  readonly #options: ClientOptions;
  readonly #deliveries: DeliveryClient;
  readonly #program: MailProgram;
  readonly #server: SendingServer;
  #isStopped = false;
  /** Operations that have begun and not ended. */
  #open = 0;

  constructor(options: ClientOptions) {
    this.#options = options;
    const { host, network, clock, story, storageGroup, hosts, pace, frontEnd } = options;
    const logger = story.logger('client');
    this.finder = new CopyFinder({ network, clock, logger, storageGroup, hosts, pace });
    serveAccess({ ...options, finder: this.finder, logger });
    this.#program = new MailProgram({ ...options, mailboxId: () => this.mailboxId, access: () => frontEnd() ?? host });
    this.changes = new MessageChanges({ ...options, program: this.#program });
    this.#server = new SendingServer(options);
    const limits = { ...deliveryClientLimits, largeMessageBytes: LARGE_MESSAGE_BYTES };
    this.#deliveries = new DeliveryClient({ finder: this.finder, clock, limits });
  }

  get openOperations(): number {
    return this.#open + this.#program.underWay;
  }

  /** Starts no further operations or retries. */
  stop(): void {
    this.#isStopped = true;
  }

  /** Creates the mailbox that gets all mail, and retries until it exists. */
  async createMailbox(): Promise<void> {
    const { clock } = this.#options;
    const mailbox = { address: ADDRESS, displayName: 'Anna', credential: null };
    for (;;) {
      const active = await this.finder.whenActive(ASK_TIMEOUT_MS);
      try {
        const known = active && (await call(active.rpc, mailMethods.credential, { address: ADDRESS }, ASK_TIMEOUT_MS));
        this.mailboxId = known?.found?.mailboxId ?? 0;
        if (this.mailboxId !== 0) return;
        if (active !== undefined) await call(active.rpc, recipientMethods.createMailbox, mailbox, ASK_TIMEOUT_MS);
      } catch (error) {
        if (!isProblem(error)) throw error;
        await sleep(clock, RETRY_MS);
      }
    }
  }

  /** Makes one attempt. If that fails, the run has no script. */
  async setScript(): Promise<void> {
    const active = await this.finder.whenActive(ASK_TIMEOUT_MS);
    const script = { owner: ADDRESS, name: 'main', text: SCRIPT, isActive: true };
    try {
      if (active !== undefined) await call(active.rpc, ruleMethods.setScript, script, ASK_TIMEOUT_MS);
    } catch (error) {
      if (!isProblem(error)) throw error;
      this.#tell(`no script: ${error.code}`);
    }
  }

  /**
   * Delivers one message, retrying under the same id until it gets a response. Its length is random unless it is given.
   */
  async deliver(fillerBytes?: number): Promise<void> {
    const { history, random, clock, trueNowMs, slowness } = this.#options;
    const bytes = this.#message('delivery', fillerBytes);
    const operation = history.begin('delivery', sha256(bytes).toString('hex'), trueNowMs());
    const encoded = encodeDelivery({
      deliveryId: random.bytes(16),
      acceptedMs: Math.floor(clock.wallMs()),
      sender: 'bob@example.org',
      recipients: [ADDRESS],
      trace: 'from client',
      bytes,
      structure: encodeStructure(parseMessage(bytes)),
    });
    this.#open += 1;
    while (operation.outcome === 'open' && !this.#isStopped) {
      const outcome = await this.#deliveries.deliver(encoded);
      if (outcome.kind === 'answered') {
        const result = outcome.results[0];
        if (result?.outcome === 'refused') this.#tell(`delivery ${operation.number} refused: ${result.code}`);
        history.end(operation, result?.outcome === 'refused' ? 'refused' : 'acknowledged', trueNowMs());
      } else if (outcome.kind === 'refused' && !outcome.problem.temporary) {
        this.#tell(`delivery ${operation.number} refused: ${outcome.problem.code} ${outcome.problem.message}`);
        history.end(operation, 'unknown', trueNowMs());
      } else await sleep(clock, RETRY_MS * slowness);
    }
    this.#open -= 1;
  }

  /**
   * Sends one message through the hub, and resends it after a 4xx or no reply, as senders do. Resolves at the final
   * reply.
   */
  async send(): Promise<void> {
    const { history, clock, trueNowMs, slowness } = this.#options;
    const text = this.#message('mail').toString();
    const operation = history.begin('mail', sha256(Buffer.from(text)).toString('hex'), trueNowMs());
    this.#open += 1;
    while (operation.outcome === 'open' && !this.#isStopped) {
      const code = await this.#server.attempt(operation, { sender: 'bob@example.org', recipient: ADDRESS, text });
      if (code === 250) history.end(operation, 'acknowledged', trueNowMs());
      else if (code >= 500) {
        this.#tell(`mail ${operation.number} refused: ${code}`);
        history.end(operation, 'refused', trueNowMs());
      } else await sleep(clock, 4 * RETRY_MS * slowness);
    }
    this.#open -= 1;
  }

  async append(): Promise<void> {
    const { history, trueNowMs } = this.#options;
    const bytes = this.#message('append');
    const operation = history.begin('append', sha256(bytes).toString('hex'), trueNowMs());
    const response = await this.#program.append(INBOX, bytes);
    if (response.kind === 'answered') {
      if (response.value !== undefined)
        history.seen.push({ folder: INBOX, ...response.value, sha256: operation.sha256 });
      history.end(operation, 'acknowledged', trueNowMs());
    } else history.end(operation, response.kind === 'not-done' ? 'refused' : 'unknown', trueNowMs());
  }

  /** Lists a folder, and then changes one of its messages. */
  async look(): Promise<SeenFolder | undefined> {
    const { random } = this.#options;
    const folder = await this.list(this.changes.anyFolder(), this.#staleHost());
    const one = folder?.messages[random.below(Math.max(1, folder.messages.length))];
    if (folder !== undefined && one !== undefined) await this.changes.any(folder.name, one);
    return folder;
  }

  /** With `host`, the request goes directly to the copy there, bypassing the access role. */
  async list(name = INBOX, host?: string): Promise<SeenFolder | undefined> {
    const response = await this.#program.list(name, host);
    if (response.kind !== 'answered') return undefined;
    const folder = response.value;
    for (const { uid, sha256: hash } of folder.messages) {
      this.#options.history.seen.push({ folder: name, uidValidity: folder.uidValidity, uid, sha256: hash });
    }
    return folder;
  }

  /** Sometimes picks a random copy, to imitate an access role that has missed the last failover. */
  #staleHost(): string | undefined {
    const { random, hosts, frontEnd } = this.#options;
    return frontEnd() === undefined && random.below(3) === 0 ? hosts[random.below(hosts.length)] : undefined;
  }

  #message(kind: string, fillerBytes?: number): Buffer {
    const { history, random } = this.#options;
    const length = fillerBytes ?? (random.below(8) === 0 ? random.below(6_000) : random.below(300));
    const number = history.operations.length + 1;
    // A caller that names a size wants to fill the log, so none of that filler may be compressible.
    const filler = fillerOf(number, length, fillerBytes === undefined ? length >>> 1 : 0);
    // Now and then two messages share a Message-ID, as with careless mail programs.
    const messageId = `<${number - (number % 4 === 0 ? 1 : 0)}@example.org>`;
    return Buffer.from(`Message-ID: ${messageId}\r\nSubject: ${kind} ${number}\r\n\r\n${filler}\r\n`);
  }

  #tell(what: string): void {
    this.#options.story.tell('client', what);
  }
}

/** Only the first `repeatedBytes` are compressible. It has no "y", for which the script would discard the message. */
function fillerOf(seed: number, length: number, repeatedBytes: number): string {
  const noise = new SeededRandom(seed).bytes(length).toString('base64').replace(/y/gi, '-');
  return 'x'.repeat(repeatedBytes) + noise.slice(repeatedBytes, length);
}
