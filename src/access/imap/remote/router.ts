/**
 * The front end's part in sharing across storage groups. It serves the requests of one client's session (protocol.ts):
 * it finds the copy that has the folder, and asks it in the name of the user who has logged in. That copy decides what
 * she may do. A request is repeated across failovers and moves.
 */
import { backoffMs, retry } from '../../../base/async/retry.ts';
import { scaledMs } from '../../../base/async/timeout-scale.ts';
import { isProblem, messageOf, Problem, temporaryProblem } from '../../../base/problem.ts';
import { call, handler, handlersOf, type Method, type RequestOf, type ResponseOf } from '../../../base/wire/method.ts';
import type { Channel } from '../../../base/wire/network.ts';
import { Rpc } from '../../../base/wire/rpc.ts';
import type { CopyFinder } from '../../../copy-api/client/copy-finder.ts';
import { copyEndpoint, encodeHello } from '../../../copy-api/copy-protocol.ts';
import { pieceHandlers, piecesFrom } from '../../../copy-api/mailflow/message-pieces.ts';
import { membershipsOf } from '../../../directory/group-membership.ts';
import { locateGuids } from '../../../directory/guid-locator.ts';
import { askForMailbox, listedMailbox, listing } from '../../../directory/locator.ts';
import { ownerInName } from '../../../store/sharing/other-users.ts';
import type { SessionOrigin } from '../../front/protocol.ts';
import { relayLimits, remoteLimits } from '../../limits.ts';
import { remoteMethods } from './protocol.ts';

type Listed = ResponseOf<typeof remoteMethods.list>;

export class RemoteRouter {
  readonly #origin: SessionOrigin;
  #groups: readonly string[] = [];
  #groupsMs = Number.NEGATIVE_INFINITY;

  constructor(origin: SessionOrigin) {
    this.#origin = origin;
  }

  /** Serves a session's channel for requests. */
  serve(channel: Channel): void {
    this.#rpcOver(channel);
  }

  /** `source` is the session whose request is passed on over this channel. */
  #rpcOver(channel: Channel, source?: Rpc): Rpc {
    const { clock, logger, finders } = this.#origin;
    const { run, append, list, identify, locate, groups, find } = remoteMethods;
    const all = [
      handler(run, (request) => this.#askOwner(rpc, request.owner, run, request)),
      handler(append, (request) => this.#askOwner(rpc, request.owner, append, request)),
      handler(list, (request) => this.#list(rpc, request)),
      handler(identify, (address) => this.#askOwner(rpc, address, identify, address)),
      handler(locate, (owner) => this.#locate(rpc, owner)),
      handler(groups, () => this.#recentGroups()),
      handler(find, async (wanted) => {
        const placeOf = await locateGuids(finders, wanted);
        return wanted.flatMap(({ guid }) => {
          const found = placeOf(guid);
          return typeof found === 'object' ? { guid, address: found.address } : [];
        });
      }),
    ];
    const rpc: Rpc = new Rpc(channel, {
      clock,
      handlers: {
        // The front end has opened this channel to a copy itself, so there is no caller to check.
        ...handlersOf(
          all,
          () => undefined,
          () => undefined,
        ),
        ...(source && pieceHandlers({ read: piecesFrom(source, 0) })),
      },
      onInternalError: (method, error) => logger.error({ method, error: messageOf(error) }, 'imap: internal error'),
    });
    return rpc;
  }

  /** The copy is asked before the session leaves for it, because one of the last release would not take the session. */
  #locate(source: Rpc, owner: string | null): Promise<string | null> {
    return this.#atOwner(source, owner, async (finder) => {
      await this.#ask(source, finder, remoteMethods.identify, owner ?? '');
      return finder === this.#origin.current() ? null : finder.storageGroup;
    });
  }

  /** Problem('OutcomeUnknown') if the request may have been executed. */
  async #askOwner<Q, A>(source: Rpc, owner: string | null, method: Method<Q, A>, request: Q): Promise<A> {
    let wasSent = false;
    try {
      return await this.#atOwner(source, owner, (finder) => {
        wasSent = true;
        return this.#ask(source, finder, method, request);
      });
    } catch (cause) {
      if (!wasSent || !isProblem(cause)) throw cause;
      throw new Problem('OutcomeUnknown', `Cannot confirm the request: ${cause.message}`, { temporary: true, cause });
    }
  }

  #atOwner<T>(source: Rpc, owner: string | null, work: (finder: CopyFinder) => Promise<T>): Promise<T> {
    const { clock } = this.#origin;
    const deadlineMs = clock.monotonicMs() + scaledMs(clock, remoteLimits.retryMs);
    const attempt = async (): Promise<T> => await work(await this.#finderOf(owner));
    return retry(clock, attempt, (error, retries) => {
      const mayPass = isProblem(error) && error.temporary && !['Offline', 'Internal'].includes(error.code);
      if (!mayPass || source.isClosed || clock.monotonicMs() >= deadlineMs) return undefined;
      return backoffMs(retries, remoteLimits.firstRetryPauseMs, relayLimits.resumePauseMs);
    });
  }

  /** Problem('Offline') if waiting is of no use: the storage group has been down for longer than a failover takes. */
  async #finderOf(owner: string | null): Promise<CopyFinder> {
    const { finders, home, clock } = this.#origin;
    const found = owner === null ? 'unknown' : await askForMailbox(finders, [owner], 0);
    if (typeof found === 'object') return found.finder;
    const listed = owner === null ? undefined : listedMailbox(finders, owner)?.finder;
    const isHome = found === 'unknown' && listed === undefined;
    if (isHome && home.active() !== undefined) return home;
    const awaited = isHome ? [home] : listed ? [listed] : finders.filter((finder) => finder.active() === undefined);
    const sinceMs = clock.monotonicMs() - scaledMs(clock, remoteLimits.retryMs);
    const isOffline = awaited.length > 0 && awaited.every((each) => !each.active() && each.changedMs < sinceMs);
    throw temporaryProblem(isOffline ? 'Offline' : 'NoActiveCopy', "Cannot reach the folder's storage group.");
  }

  async #ask<Q, A>(source: Rpc, finder: CopyFinder, method: Method<Q, A>, request: Q, timeoutMs?: number): Promise<A> {
    const { lanes, helloFor } = this.#origin;
    const groups = await this.#recentGroups();
    const copy = finder.active();
    if (copy === undefined) throw temporaryProblem('NoActiveCopy', `Cannot reach ${finder.storageGroup}.`);
    const channel = await lanes.open(copyEndpoint(copy.host, finder.storageGroup), relayLimits.connectTimeoutMs);
    // A machine that loses power closes no channel.
    const leave = (): void => channel.close('the active copy has changed');
    const stopWatching = finder.onChange(leave);
    try {
      const rpc = this.#rpcOver(channel, source);
      if (finder.active() !== copy) leave();
      channel.send(encodeHello({ ...helloFor(finder), groups, isForRequests: true }));
      return await call(rpc, method, request, timeoutMs);
    } finally {
      stopWatching();
      channel.close('the request has ended');
    }
  }

  async #list(source: Rpc, request: RequestOf<typeof remoteMethods.list>): Promise<Listed> {
    const others = this.#origin.finders.filter((finder) => finder !== this.#origin.home);
    await this.#findGroups();
    const ask = (finder: CopyFinder): Promise<Listed> =>
      this.#ask(source, finder, remoteMethods.list, request, remoteLimits.listMs).catch((error: unknown) => {
        if (!isProblem(error)) throw error;
        // A client forgets a folder that is missing from its subscriptions, with all the mail that it has downloaded.
        const names = request.subscribed.filter((name) => listing([finder], [ownerInName(name) ?? '']).length > 0);
        return { folders: names.map((name) => ({ name, status: '' })), renamed: [] };
      });
    const lists = await Promise.all(others.map(ask));
    const [folders, renamed] = [lists.flatMap((each) => each.folders), lists.flatMap((each) => each.renamed)];
    return { folders, renamed, groups: this.#groups };
  }

  async #recentGroups(): Promise<readonly string[]> {
    if (this.#origin.clock.monotonicMs() - this.#groupsMs >= remoteLimits.groupsMs) await this.#findGroups();
    return this.#groups;
  }

  /** While a storage group does not respond, the user keeps the groups that were found before. */
  async #findGroups(): Promise<void> {
    const { finders, guid, clock } = this.#origin;
    await this.#awaitFailover();
    const askedMs = clock.monotonicMs();
    const { paths, isComplete } = await membershipsOf(finders, [guid]);
    this.#groups = [...new Set([...paths.keys(), ...(isComplete ? [] : this.#groups)])];
    this.#groupsMs = askedMs;
  }

  /**
   * The storage groups of a failed node return one after another. A user whose own has just returned waits briefly for
   * the others, so that her folders do not vanish. Any other outage delays nobody.
   */
  async #awaitFailover(): Promise<void> {
    const { finders, home, clock } = this.#origin;
    const waitMs = home.changedMs + remoteLimits.failoverMs - clock.monotonicMs();
    if (waitMs > 0) await Promise.all(finders.map((finder) => finder.whenActive(waitMs)));
  }
}
