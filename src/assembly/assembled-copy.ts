/**
 * A copy's process, put together: the copy, the mail service over it, the sessions, and the listener that leads to
 * them. Production and the simulation both begin here and bring only their world, so what runs is what was simulated.
 */
import type { Gate } from '../base/wire/callers.ts';
import type { Channel, Network } from '../base/wire/network.ts';
import type { KnownCopies } from '../cluster/register/register-document.ts';
import { copyEndpoint } from '../copy-api/copy-protocol.ts';
import { CopyService, type CopyServiceOptions } from '../mailbox/copy-service.ts';
import { returnMailTo } from '../mailbox/returned-mail.ts';
import { Copy } from '../replication/copy.ts';
import { CopyHosts } from '../replication/copy-hosts.ts';
import type { CopyOptions, Serving } from '../replication/copy-options.ts';
import { replicationLimits } from '../replication/limits.ts';
import type { ReturnMail } from '../replication/passive/mail-return.ts';
import type { MailStore } from '../store/mail-store.ts';
import { CopyListener, type Sessions } from './copy-listener.ts';

/** An activation as the mail service and the sessions get it. */
export interface Offer extends Omit<Serving, 'store'> {
  readonly store: MailStore;
}

export interface AssemblyOptions extends Omit<CopyOptions, 'copies' | 'returnMail'> {
  readonly known: KnownCopies;
  readonly gate: Gate;
  readonly site?: CopyServiceOptions['site'];
  readonly track?: CopyServiceOptions['track'];
  readonly sessions: Sessions;
  /** Takes the channel of another copy that asks for a body which is damaged there. */
  readonly acceptRepair: (channel: Channel) => void;
  /** Where two parts meet that have no port between them, the simulation watches and plants bugs. */
  readonly wrapOffer?: (serving: Serving) => Offer;
  readonly wrapReturn?: (returnMail: ReturnMail) => ReturnMail;
}

export class AssembledCopy {
  readonly copy: Copy;
  readonly copies: CopyHosts;
  readonly #options: AssemblyOptions;
  readonly #mail: CopyService;

  constructor(options: AssemblyOptions) {
    this.#options = options;
    this.#mail = new CopyService(options);
    this.copies = new CopyHosts(options.host, options.known);
    const returnMail: ReturnMail = (host) =>
      returnMailTo(host, { ...options, answerTimeoutMs: replicationLimits.returnAnswerMs });
    this.copy = new Copy({
      ...options,
      copies: this.copies,
      returnMail: options.wrapReturn?.(returnMail) ?? returnMail,
      onServing: (serving) => this.#onServing(serving),
    });
  }

  /** Hosts that ask it for mail. */
  get callers(): readonly string[] {
    return this.#mail.callers;
  }

  /** Once the copy is open. Returns what closes the listener. */
  listen(network: Pick<Network, 'listen'>): () => void {
    const { host, storageGroup } = this.#options;
    const listener = new CopyListener({ ...this.#options, copy: this.copy, mail: this.#mail });
    return network.listen(copyEndpoint(host, storageGroup), (channel) => listener.accept(channel));
  }

  #onServing(serving: Serving | undefined): void {
    const { wrapOffer, sessions, onServing } = this.#options;
    const offer = serving && (wrapOffer?.(serving) ?? serving);
    if (offer === undefined) this.#mail.deactivate(this.copy.view().epochSeen);
    else this.#mail.activate({ ...offer, lossy: offer.lossy || offer.isUnverified === true });
    sessions.serve(offer?.store);
    onServing(serving);
  }
}
