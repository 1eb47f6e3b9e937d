/** The calendar service of a copy's process. Its methods (protocol.ts) share the channels of the mail service. */
import { isProblem, temporaryProblem } from '../base/problem.ts';
import { handler, type Method, type MethodHandler } from '../base/wire/method.ts';
import type { MailStore } from '../store/mail-store.ts';
import { type DavMethods, davMethods } from './protocol.ts';
import { CheckWorker } from './scheduling/check-worker.ts';
import { PendingWorker } from './scheduling/pending-worker.ts';
import type { DavPorts, Served } from './service/context.ts';

export class DavService {
  readonly handlers: readonly MethodHandler<unknown>[] = Object.entries(davMethods).map(([name, method]) =>
    handler(method as Method, (request) => this.#handle(name as keyof DavMethods, request)),
  );
  readonly #ports: DavPorts;
  #served: Served | undefined;

  constructor(ports: DavPorts) {
    this.#ports = ports;
  }

  /** Starts serving from `store`. Pass undefined when the copy stops serving. */
  serve(store: MailStore | undefined): void {
    if (this.#served?.store === store) return;
    const served = store && { ...this.#ports, store, writers: store.collections.writers };
    this.#served = served;
    if (served === undefined) return;
    served.store.background.add(...new PendingWorker(served).jobs(), new CheckWorker(served));
    served.store.collections.collides = async (...booking) =>
      (await import('./scheduling/room-bookings.ts')).collides(served, ...booking);
    served.store.collections.planReturn = async (returning) =>
      (await import('./scheduling/restored-meetings.ts')).planReturn(served, returning);
    served.store.discovery.withdrawInvitation = async (mail) =>
      (await import('./scheduling/purged-invitation.ts')).withdrawInvitation(served, mail);
  }

  /** Waits for the commit before it responds, even with an error (the commit rule in store/mail-store.ts). */
  async #handle(name: keyof DavMethods, request: unknown): Promise<unknown> {
    const { handlers } = await import('./handlers.ts');
    const served = this.#served;
    if (served === undefined)
      throw temporaryProblem('NotActive', 'Cannot serve calendars: this copy is not active. Try again.');
    const { owner } = request as { readonly owner?: string };
    const ownerId = (): number | undefined => (owner ? served.store.recipients.withGuid(owner)?.id : 0);
    const wasHere = ownerId() !== undefined;
    try {
      const response = await handlers[name](served, request as never);
      // If the mailbox has left this storage group meanwhile, the response may be outdated and is discarded.
      if (ownerId() !== undefined) return response;
    } catch (error) {
      if (!isProblem(error) || ownerId() !== undefined) throw error;
    } finally {
      await served.store.settled(ownerId() || undefined);
    }
    // The mailbox may have moved with the write already applied. The front end's retry must allow for that.
    throw temporaryProblem(
      wasHere ? 'OutcomeUnknown' : 'MailboxMoved',
      'Cannot open the mailbox: it is not in this storage group.',
    );
  }
}
