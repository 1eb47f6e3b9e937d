/**
 * The copy's side of the mail service: deliveries, addresses, credentials. It answers while the copy is active, and
 * only after what the answer rests on is committed and the lease was still held (`settled`); every other time the
 * asker hears NotActive and looks elsewhere. Who serves is pushed to every client at once: a failover must not wait
 * for anybody's polling.
 */
import { type Gate, guarded } from '../base/callers.ts';
import { sha256 } from '../base/checksum.ts';
import type { Clock } from '../base/clock.ts';
import type { Logger } from '../base/logger.ts';
import type { Channel } from '../base/network.ts';
import { isProblem, messageOf, Problem } from '../base/problem.ts';
import { Rpc, type RpcHandler } from '../base/rpc.ts';
import { parseAddress } from '../mail/address.ts';
import { type Delivery, decodeDelivery, encodeDeliveryResults } from '../mail/delivery.ts';
import { readAnnouncement } from '../mail/large-delivery.ts';
import type { Mailbox, MailStore } from '../store/mail-store.ts';
import { copyMethodCallers } from './copy-callers.ts';
import {
  type CopyState,
  copyMethods,
  createMailboxQuestionSchema,
  credentialQuestionSchema,
  decodeBody,
  encodeBody,
  loginSeenSchema,
  mailboxesQuestionSchema,
  resolveQuestionSchema,
  roomQuestionSchema,
  setCredentialQuestionSchema,
} from './copy-protocol.ts';
import { type GroupStore, groupHandlers } from './group-administration.ts';
import { loginKeysHandlers } from './login-keys.ts';
import { type AdministeredStore, administrationHandlers, mailboxAnswer } from './mailbox-administration.ts';
import { mergeHandlers } from './mailbox-merge.ts';
import { type MovingStore, movingHandlers } from './mailbox-moving.ts';
import { type ExportedStore, exportHandlers } from './message-export.ts';
import { piecesFrom } from './message-pieces.ts';
import { type OutgoingSide, outgoingHandlers } from './outgoing-service.ts';
import { OutgoingWork } from './outgoing-work.ts';
import { type NamedStore, peopleHandlers } from './people-administration.ts';
import { peopleSettingsHandlers } from './people-settings.ts';
import { type ReturnedToStore, returnHandlers } from './returned-mail.ts';
import { sendAsHandlers } from './send-as.ts';

export interface CopyServiceOptions {
  readonly storageGroup: string;
  readonly host: string;
  readonly clock: Clock;
  readonly logger: Logger;
  readonly gate: Gate;
}

/** Of a mounted storage group, what mail from outside and administrators touch. */
export type CopyStore = AdministeredStore &
  NamedStore &
  GroupStore &
  ExportedStore &
  ReturnedToStore &
  MovingStore &
  Pick<
    MailStore,
    'settled' | 'mailboxes' | 'mailboxByAddress' | 'createMailbox' | 'setCredential' | 'deliver' | 'outbox'
  >;

export interface Activation {
  readonly epoch: number;
  /** The takeover may have lost records; true for the whole epoch. */
  readonly lossy: boolean;
  readonly mode: CopyState['mode'];
  readonly store: CopyStore;
}

export class CopyService {
  readonly #options: CopyServiceOptions;
  readonly #clients = new Set<Rpc>();
  #store: CopyStore | undefined;
  #outgoing: OutgoingWork | undefined;
  #state: CopyState;

  constructor(options: CopyServiceOptions) {
    this.#options = options;
    const { storageGroup, host } = options;
    this.#state = { storageGroup, host, active: false, epoch: 0, lossy: false, mode: 'sync' };
  }

  get state(): CopyState {
    return this.#state;
  }

  /** Hosts that ask it for mail. */
  get callers(): readonly string[] {
    return [...new Set([...this.#clients].map((client) => client.channel.remoteHost))].sort();
  }

  /** Takes over a channel whose hello named the mail service; the client hears the state at once. */
  serve(channel: Channel): void {
    const onRoomChange = (): void => rpc.notify(copyMethods.roomChanged, Buffer.alloc(0));
    const rpc: Rpc = new Rpc(channel, {
      clock: this.#options.clock,
      handlers: guarded(
        {
          ...this.#handlers(),
          [copyMethods.room]: (body) => this.#room(body, rpc, onRoomChange),
          [copyMethods.announce]: (body) =>
            this.#take(() => readAnnouncement(body, (sizeBytes) => piecesFrom(rpc, sizeBytes))),
        },
        copyMethodCallers,
        this.#options.gate,
      ),
      keepNothing: [copyMethods.deliver],
      notices: { [copyMethods.loginSeen]: (body) => this.#passOn(rpc, body) },
      onClose: () => this.#clients.delete(rpc),
      onInternalError: (method, error) =>
        this.#options.logger.error({ method, error: messageOf(error) }, 'mail service: internal error'),
    });
    this.#clients.add(rpc);
    rpc.notify(copyMethods.copyState, encodeBody(this.#state));
  }

  #passOn(from: Rpc, body: Buffer): void {
    const method = copyMethods.loginSeen;
    const call = { caller: from.channel.remoteHost, service: method, roles: copyMethodCallers[method] };
    if (this.#options.gate(call) !== undefined) return;
    decodeBody(loginSeenSchema, body);
    for (const client of this.#clients) if (client !== from) client.notify(method, body);
  }

  /** From now on this copy serves; call it when the store is open for changes under `epoch`. */
  activate(activation: Activation): void {
    this.#store = activation.store;
    this.#outgoing = undefined;
    this.#change({
      ...this.#state,
      active: true,
      epoch: activation.epoch,
      lossy: activation.lossy,
      mode: activation.mode,
    });
  }

  /** From now on this copy serves nobody. `epoch` is the highest that it has seen. */
  deactivate(epoch: number): void {
    this.#store = undefined;
    this.#change({ ...this.#state, active: false, epoch, lossy: false });
  }

  /** Ends all channels of this service. */
  close(): void {
    for (const client of this.#clients) client.channel.close('the copy stops');
  }

  #change(state: CopyState): void {
    this.#state = state;
    const notice = encodeBody(state);
    for (const client of this.#clients) client.notify(copyMethods.copyState, notice);
  }

  #handlers(): Readonly<Record<string, RpcHandler>> {
    return {
      [copyMethods.deliver]: (body) => this.#take(() => decodeDelivery(body)),
      [copyMethods.resolve]: (body) => this.#resolve(body),
      [copyMethods.credential]: (body) => this.#credential(body),
      [copyMethods.mailboxes]: (body) => this.#mailboxes(body),
      [copyMethods.createMailbox]: (body) => this.#createMailbox(body),
      [copyMethods.setCredential]: (body) => this.#setCredential(body),
      ...administrationHandlers(() => this.#activeStore()),
      ...peopleHandlers(() => this.#activeStore()),
      ...groupHandlers(() => this.#activeStore()),
      ...sendAsHandlers(() => this.#activeStore()),
      ...loginKeysHandlers(() => this.#activeStore()),
      ...peopleSettingsHandlers(() => this.#activeStore()),
      ...exportHandlers(() => this.#activeStore()),
      ...mergeHandlers(() => this.#activeStore()),
      ...movingHandlers(() => this.#activeStore()),
      ...returnHandlers(() => this.#activeStore()),
      ...outgoingHandlers(() => this.#activeOutgoing()),
      [copyMethods.ping]: () => Buffer.alloc(0),
    };
  }

  #activeStore(): CopyStore {
    if (this.#store !== undefined) return this.#store;
    const { storageGroup, host } = this.#options;
    throw new Problem(
      'NotActive',
      `Cannot serve ${storageGroup}: the copy on ${host} is not active. Ask the active copy.`,
      {
        temporary: true,
      },
    );
  }

  /** Begun by the first question: nothing is read for it where no hub sends mail. */
  #activeOutgoing(): OutgoingSide {
    const store = this.#activeStore();
    this.#outgoing ??= new OutgoingWork({ store, ...this.#options });
    return { store, work: this.#outgoing };
  }

  async #take(read: () => Delivery): Promise<Buffer> {
    const store = this.#activeStore();
    const delivery = read();
    try {
      const results = await (delivery.isOutgoing === true ? store.outbox.accept(delivery) : store.deliver(delivery));
      await store.settled();
      return encodeDeliveryResults(results);
    } catch (error) {
      if (!isProblem(error, 'NotActive')) throw error;
      // The record may be in the log, and the next active copy may have it: that is not what NotActive says.
      throw new Problem(
        'OutcomeUnknown',
        'Cannot confirm the delivery: this copy stopped serving. Ask the active copy.',
        {
          temporary: true,
          cause: error,
        },
      );
    }
  }

  async #resolve(body: Buffer): Promise<Buffer> {
    const store = this.#activeStore();
    const { addresses } = decodeBody(resolveQuestionSchema, body);
    const known = addresses.map((address) => mailboxCalled(store, address) !== undefined);
    await store.settled();
    return encodeBody({ known });
  }

  /** That there is room promises nothing, so it waits for nothing; a refusal is an answer like others. */
  async #room(body: Buffer, asker: Rpc, onChange: () => void): Promise<Buffer> {
    const store = this.#activeStore();
    const { address, sizeBytes } = decodeBody(roomQuestionSchema, body);
    const takesEverything = store.people.takesEverything(address, onChange);
    if (takesEverything) asker.notify(copyMethods.takesEverything, Buffer.from(address));
    const problem = takesEverything ? undefined : store.people.refusal(address, sizeBytes);
    if (problem !== undefined) await store.settled();
    return encodeBody({ problem: problem ?? null });
  }

  async #credential(body: Buffer): Promise<Buffer> {
    const store = this.#activeStore();
    const { address } = decodeBody(credentialQuestionSchema, body);
    const mailbox = mailboxCalled(store, address);
    await store.settled(mailbox?.id);
    if (mailbox === undefined) return encodeBody({ found: null });
    const others = store.people.addressesOf(mailbox.id);
    const found = { mailboxId: mailbox.id, address: mailbox.address, phc: mailbox.credential };
    return encodeBody({ found: others.length === 0 ? found : { ...found, others } });
  }

  async #mailboxes(body: Buffer): Promise<Buffer> {
    const store = this.#activeStore();
    const question = decodeBody(mailboxesQuestionSchema, body);
    const further = [...store.people.addresses().values()].flat();
    const addresses = [...store.mailboxes().map((mailbox) => mailbox.address), ...further];
    await store.settled();
    const digest = digestOf(addresses);
    return encodeBody({ digest, addresses: digest === question.digest ? null : addresses });
  }

  async #createMailbox(body: Buffer): Promise<Buffer> {
    const store = this.#activeStore();
    const request = decodeBody(createMailboxQuestionSchema, body);
    if (parseAddress(request.address) === undefined) {
      throw new Problem('AddressInvalid', `Cannot create a mailbox: ${JSON.stringify(request.address)} is no address`);
    }
    const mailbox = await store.createMailbox(request);
    await store.settled();
    return encodeBody(mailboxAnswer(mailbox));
  }

  async #setCredential(body: Buffer): Promise<Buffer> {
    const store = this.#activeStore();
    const request = decodeBody(setCredentialQuestionSchema, body);
    const mailbox = store.mailboxByAddress(request.address);
    if (mailbox === undefined) {
      await store.settled();
      throw new Problem(
        'MailboxNotFound',
        `Cannot set the password: there is no mailbox ${JSON.stringify(request.address)}`,
      );
    }
    await store.setCredential(mailbox.id, request.credential);
    await store.settled();
    return encodeBody({});
  }
}

/** Problem('Busy') for one that will be here in a moment: nobody must hear that it is not there. */
function mailboxCalled(store: CopyStore, address: string): Mailbox | undefined {
  const mailbox = store.mailboxByAddress(address);
  if (mailbox !== undefined || !store.people.isExpected(address)) return mailbox;
  throw new Problem('Busy', `Cannot say who ${address} is: the mailbox is just being moved here.`, { temporary: true });
}

/** Of the list in its order: the same list has the same digest on every copy, because it follows from the log. */
function digestOf(addresses: readonly string[]): string {
  return sha256(Buffer.from(addresses.join('\n'))).toString('base64url');
}
