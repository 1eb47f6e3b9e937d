/**
 * Declares a JMAP method. It runs in the active copy of its account. The engine has resolved result references and
 * checked `accountId` before, and waits for the commit afterwards.
 */

import * as v from 'valibot';
import type { Clock } from '../../base/clock.ts';
import type { Logger } from '../../base/logger.ts';
import type { Pieces } from '../../base/pieces.ts';
import type { Random } from '../../base/random.ts';
import type { Peer } from '../../base/wire/method.ts';
import type { MessageStructure } from '../../mail/message/mime.ts';
import type { UnpackedView } from '../../mail/outlook/tnef/unpacked-view.ts';
import type { MailSite } from '../../mail/transit/site.ts';
import type { Account } from '../../mailbox/account/account.ts';
import type { AttachmentReader } from '../../mailbox/search/attachment-reader.ts';
import type { AccountPolicy } from '../../settings/account-policy.ts';
import type { MailStore } from '../../store/mail-store.ts';
import type { Folder, IdempotencyKey, Mailbox } from '../../store/mail-types.ts';
import { invalidArguments } from './errors.ts';
import type { JsonObject } from './json.ts';

export const CORE = 'urn:ietf:params:jmap:core';
export const MAIL = 'urn:ietf:params:jmap:mail';
export const SUBMISSION = 'urn:ietf:params:jmap:submission';
export const VACATION = 'urn:ietf:params:jmap:vacationresponse';
export const VAPID = 'urn:ietf:params:jmap:webpush-vapid';

/** What the copy's process provides. */
export interface JmapPorts {
  readonly clock: Clock;
  readonly random: Random;
  readonly logger: Logger;
  readonly site?: MailSite | undefined;
  /** Without it, large messages are unpacked on the calling thread too. */
  readonly unpacker?: Unpacker | undefined;
  /** Without it, attachments are searched only by the content index. */
  readonly attachments?: AttachmentReader | undefined;
  /** Without it, push subscriptions are refused. */
  readonly push?: PushPort | undefined;
}

/** The service that sends push messages (src/push). */
export interface PushPort {
  /** Starts serving from `store`. Pass undefined when the copy stops serving. */
  serve(store: MailStore | undefined): void;
  /** The mailbox's public VAPID key in base64url. Undefined while the storage group cannot store one. */
  serverKey(store: MailStore, mailboxId: number): Promise<string | undefined>;
  /** The host's copy of the register's policy, which can end sessions. */
  readonly accountPolicy: () => AccountPolicy;
  readonly isDeviceKey: (p256dh: string) => boolean;
  /** False if the URL has a forbidden address. A name is checked before each request. */
  mayReach(url: string): boolean;
  /** Counts a new subscription, unless the user has created too many of late. */
  admitCreation(userGuid: string): boolean;
}

/** Runs `unpackedView` on another thread. Problem('SearchFailed'), and what a read of the message throws. */
export type Unpacker = (request: {
  /** Identifies the user, so that the thread is shared fairly between users. */
  readonly mailboxId: number;
  readonly message: Pieces;
  readonly structure: MessageStructure;
}) => Promise<UnpackedView>;

export interface BlobContent extends Pieces {
  /** The bytes that it keeps in memory. Most blobs keep none, and read from the store. */
  readonly heldBytes?: number | undefined;
}

/** One user's access to one JMAP account. */
export interface AccountContext {
  readonly accountId: string;
  /** The mailbox that the account shows. */
  readonly mailbox: Mailbox;
  /** The logged-in user, whose own mailbox may be in another storage group. */
  readonly user: { readonly guid: string; readonly address: string };
  /** A delegate has full access. A grantee has rights on some folders, and `account` is then the grantee's own. */
  readonly role: 'owner' | 'delegate' | 'grantee';
  /** Checks rights. Folders and messages are changed through it. */
  readonly account: Account;
  /** Checks no rights. */
  readonly store: MailStore;
  readonly ports: JmapPorts;
  /** The folders of `mailbox` that the user may list. Reading their messages needs the right `r` too. */
  folders(): readonly Folder[];
  /** An upload, message or part. Undefined if it does not exist or the user may not read it. */
  openBlob(blobId: string): Promise<BlobContent | undefined>;
}

export interface MethodContext extends AccountContext {
  /** Maps the request's creation ids, without `#`, to ids. */
  readonly createdIds: Map<string, string>;
  /** The front end that has the request. */
  readonly frontEnd: Peer;
  readonly remoteAddress: string;
  /** See `runRequest`. */
  readonly credential: string | undefined;
  /** The responses to the calls for this account that directly precede this one in the request. */
  readonly earlierResponses: readonly (readonly [name: string, result: JsonObject, callId: string])[];
  /** A later call of the request takes an argument from this one's response. */
  readonly isReferenced: boolean;
  /** An earlier attempt started this call, and may have made some of its changes. */
  readonly isRetry: boolean;
  /** The idempotency key of one change, the same in every attempt. `label` must be unique within the call. */
  once(label: string): IdempotencyKey;
  /** Runs `work` and stores its JSON result, unless an earlier attempt has stored one under this label. */
  remember<T>(label: string, work: () => T | Promise<T>): Promise<T>;
  /** Adds an implicit call, whose response follows this one's. `args.accountId` may name any account. */
  callAfter(name: string, args: JsonObject): void;
  /** Calls a read-only method in any account. MethodError('fromAccountNotFound'), or that of the method. */
  callIn(accountId: string, name: string, args: JsonObject): Promise<JsonObject>;
  /** Reads a whole blob of any account. MethodError('fromAccountNotFound') */
  readBlobIn(accountId: string, blobId: string): Promise<Buffer | undefined>;
}

export interface JmapMethod {
  readonly name: string;
  /** The request must list it in `using`. */
  readonly capability: string;
  /** The response of a method that writes is stored, and a retry gets it without running the method. */
  readonly writes?: boolean;
  /** Returns the response's arguments, to which the engine adds `accountId`. */
  run(args: JsonObject, context: MethodContext): Promise<object> | object;
}

export type ArgumentsOf<E extends v.ObjectEntries> = v.InferOutput<v.ObjectSchema<E, undefined>>;

interface Declaration<E extends v.ObjectEntries> extends Pick<JmapMethod, 'capability' | 'writes'> {
  /** Without `accountId`. */
  readonly arguments: E;
  run(args: ArgumentsOf<E>, context: MethodContext): Promise<object> | object;
}

export function defineJmapMethod<E extends v.ObjectEntries>(name: string, declaration: Declaration<E>): JmapMethod {
  const schema = v.object(declaration.arguments);
  return { ...declaration, name, run: (args, context) => declaration.run(parseArguments(schema, args), context) };
}

/** MethodError('invalidArguments') */
export function parseArguments<T>(schema: v.GenericSchema<unknown, T>, args: unknown): T {
  const parsed = v.safeParse(schema, args, { abortEarly: true });
  if (parsed.success) return parsed.output;
  const path = v.getDotPath(parsed.issues[0])?.slice(0, 100) ?? 'an argument';
  throw invalidArguments(`Cannot run the method: ${path} is missing or invalid.`);
}

/** Replaces `#creationId` with the record's id. An unknown one is returned as it is, and so names no record. */
export function resolveId({ createdIds }: Pick<MethodContext, 'createdIds'>, id: string): string {
  return id.startsWith('#') ? (createdIds.get(id.slice(1)) ?? id) : id;
}

/** A data type whose state is pushed to clients (RFC 8620 7.1). */
export interface PushedType {
  readonly name: string;
  readonly capability: string;
  /**
   * The state as /get returns it. It is read after every change of the mailbox, so it must be cheap. `last` is the
   * previous result, if only messages have changed since.
   */
  state(context: AccountContext, last?: string): string | Promise<string>;
}
