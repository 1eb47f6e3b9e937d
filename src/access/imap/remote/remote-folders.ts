/** A session's way to the folders and users of other storage groups, through its front end (router.ts). */
import * as v from 'valibot';
import { present } from '../../../base/assert.ts';
import { type Pieces, piecesInOrder } from '../../../base/pieces.ts';
import { isProblem, Problem } from '../../../base/problem.ts';
import { call, type Method, type RequestOf, type ResponseOf } from '../../../base/wire/method.ts';
import type { Rpc, RpcHandler } from '../../../base/wire/rpc.ts';
import { mailAddress } from '../../../base/wire/schemas.ts';
import { pieceHandlers } from '../../../copy-api/mailflow/message-pieces.ts';
import { isOthers } from '../../../mail/mailbox-name.ts';
import type { Account } from '../../../mailbox/account/account.ts';
import type { FoldersElsewhere } from '../../../mailbox/account/folder-list.ts';
import { forgotten, refuseReplayed } from '../../../store/idempotency/command-history.ts';
import type { AppendResult, IdempotencyKey } from '../../../store/mail-types.ts';
import type { Grantee } from '../../../store/mailbox-state.ts';
import { ownerInName } from '../../../store/sharing/other-users.ts';
import { remoteLimits } from '../../limits.ts';
import { CommandRefused } from '../errors.ts';
import type { EnabledExtensions } from '../resume-state.ts';
import { type Command, ImapSyntaxError } from '../wire/token.ts';
import { encodeCommand, remoteMethods } from './protocol.ts';

type Append = RequestOf<typeof remoteMethods.append>;

/** The address in the folder's name, or null for the user's own mailbox. */
export interface RemotePlace {
  readonly owner: string | null;
}

export interface RemoteFolder extends RemotePlace {
  readonly name: string;
}

export type OutgoingMessage = Omit<Append['messages'][number], 'sizeBytes'> & { readonly bytes: Pieces };

export interface RemoteFoldersOptions {
  readonly account: Account;
  readonly enabled: EnabledExtensions;
  /** Opens the channel to the front end. Absent if the session stays within its storage group. */
  readonly connect: ((handlers: Readonly<Record<string, RpcHandler>>) => Promise<Rpc>) | undefined;
}

export class RemoteFolders {
  readonly #options: RemoteFoldersOptions;
  #frontEnd: Promise<Rpc> | undefined;
  /** The messages of the append in progress, which the other copy fetches. */
  #offered: Pieces | undefined;
  #groupsMs = Number.NEGATIVE_INFINITY;

  constructor(options: RemoteFoldersOptions) {
    this.#options = options;
  }

  /** Undefined if this copy responds for the folder of that name. The user's groups are then up to date for it. */
  placeOf(name: string): Promise<RemotePlace | undefined> | RemotePlace | undefined {
    const { account, connect } = this.#options;
    if (connect === undefined) return undefined;
    const owner = ownerInName(name);
    if (owner === undefined) return account.isVisitor ? { owner: null } : undefined;
    if (!v.is(mailAddress, owner)) return undefined;
    if (account.store.mailboxByAddress(owner) !== undefined) return this.updateGroups().then(() => undefined);
    // A folder that the user made before the name was reserved takes precedence.
    return account.findFolder(name, '') === undefined ? { owner } : undefined;
  }

  /** Only the front end knows the groups of all storage groups, and it reports no changes. */
  async updateGroups(): Promise<void> {
    const { account, connect } = this.#options;
    const nowMs = account.clock.monotonicMs();
    if (connect === undefined || nowMs - this.#groupsMs < remoteLimits.groupsMs) return;
    account.groups = await this.#call(remoteMethods.groups, undefined);
    this.#groupsMs = nowMs;
  }

  /** The storage group in which the session must continue to select a folder, or null for this one. */
  locate({ owner }: RemotePlace): Promise<string | null> {
    return this.#call(remoteMethods.locate, owner);
  }

  /** `status`: the items of LIST's STATUS option. Call it only in the user's own storage group. */
  async list(status: readonly string[] = [], alsoNamed: readonly string[] = []): Promise<FoldersElsewhere | undefined> {
    const { account, enabled, connect } = this.#options;
    if (connect === undefined) return undefined;
    const subscribed = [...account.subscriptions().filter(isOthers), ...alsoNamed];
    const { folders, renamed, groups = [] } = await this.#call(remoteMethods.list, { enabled, status, subscribed });
    account.groups = groups;
    return { folders, renamed: new Map(renamed) };
  }

  /** The mailbox or group that has the address in another storage group. */
  async identify(address: string): Promise<Grantee | undefined> {
    if (this.#options.connect === undefined || !v.is(mailAddress, address)) return undefined;
    return (await this.#call(remoteMethods.identify, address)) ?? undefined;
  }

  /** Those that can be found in any storage group, with their present addresses. */
  async find(wanted: readonly Grantee[]): Promise<readonly Grantee[]> {
    return this.#options.connect && wanted.length > 0 ? await this.#call(remoteMethods.find, wanted) : [];
  }

  async run({ owner }: RemotePlace, command: Command, once: IdempotencyKey, isRepeatable: boolean) {
    const request = { owner, id: once.id.toString('hex'), enabled: this.#options.enabled };
    const response = this.#call(remoteMethods.run, { ...request, command: encodeCommand(command) });
    return accepted(await (isRepeatable ? response : withKnownOutcome(response, once)));
  }

  async append(
    target: RemoteFolder & Pick<Append, 'remaining'>,
    outgoing: readonly OutgoingMessage[],
    once: IdempotencyKey,
  ): Promise<AppendResult> {
    const messages = outgoing.map(({ bytes: { sizeBytes }, ...rest }) => ({ ...rest, sizeBytes }));
    const sumBytes = messages.reduce((sum, { sizeBytes }) => sum + sizeBytes, 0);
    this.#offered = piecesInOrder(sumBytes, async function* () {
      for (const { bytes } of outgoing)
        for (let at = 0; at < bytes.sizeBytes; at += remoteLimits.pieceBytes)
          yield await bytes.read(at, remoteLimits.pieceBytes);
    });
    try {
      const request = { ...target, id: once.id.toString('hex'), messages };
      return accepted(await withKnownOutcome(this.#call(remoteMethods.append, request), once));
    } finally {
      this.#offered = undefined;
    }
  }

  /** Call this after a command. Most sessions only list folders once, and an open channel would cost them memory. */
  release(): void {
    void this.#frontEnd?.then(
      ({ channel }) => channel.close('the command has ended'),
      () => undefined,
    );
    this.#frontEnd = undefined;
  }

  async #call<Q, A>(method: Method<Q, A>, request: Q): Promise<A> {
    const read: Pieces['read'] = async (offset, length) => {
      if (this.#offered === undefined) throw new Problem('MessageNotFound', 'Cannot read: the command has ended.');
      return await this.#offered.read(offset, length);
    };
    this.#frontEnd ??= present(this.#options.connect, 'The caller has checked')(pieceHandlers({ read }));
    return await call(await this.#frontEnd, method, request, remoteLimits.sessionWaitMs);
  }
}

/** NO promises that nothing has changed. Where that is not certain, Problem('CommandForgotten') ends the session. */
async function withKnownOutcome<T>(response: Promise<T>, once: IdempotencyKey): Promise<T> {
  try {
    return await response;
  } catch (error) {
    const wasNotSent = isProblem(error, 'Offline') || isProblem(error, 'NoActiveCopy');
    if (!wasNotSent) throw forgotten();
    refuseReplayed(once);
    throw error;
  }
}

type Refused = Extract<ResponseOf<typeof remoteMethods.run>, { refusal: object }>;

function accepted<T extends object>(response: T): Exclude<T, Refused> {
  if (!('refusal' in response)) return response as Exclude<T, Refused>;
  const { status, code, text } = (response as Refused).refusal;
  throw status === 'BAD' ? new ImapSyntaxError(text) : new CommandRefused(code, text);
}
