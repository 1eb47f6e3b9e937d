/**
 * What hub, access and administration say to a storage group's copies. Every host with a copy has one endpoint for it;
 * the first frame on a channel names the service that the channel is for, so that the copy's process needs one port.
 * Deliveries are binary (mail/delivery.ts); all other bodies are small and are JSON, checked at both ends (by valibot
 * and not by zod: the process of a copy holds 12 MB less).
 */
import * as v from 'valibot';
import { Problem } from '../base/problem.ts';
import { directoryLimits } from './limits.ts';

export function copyEndpoint(host: string, storageGroup: string): string {
  return `${host}/copy/${storageGroup}`;
}

/** The name of a copy's service, and whatever that service wants to know at the start. */
export interface CopyHello {
  readonly service: string;
  readonly [field: string]: unknown;
}

export const MAIL_SERVICE = 'mail';
export const IMAP_SERVICE = 'imap';
/** Many channels in one, each with a hello of its own. The copy answers with a frame. Unknown to earlier copies. */
export const LANES_SERVICE = 'lanes';
/** Another copy asks for bodies that are damaged there. */
export const REPAIR_SERVICE = 'repair';

const helloSchema = v.looseObject({ service: v.pipe(v.string(), v.maxLength(64)) });

export function encodeHello(hello: CopyHello): Buffer {
  return Buffer.from(JSON.stringify(hello));
}

/** Problem('Malformed'). Fields beside the service are as the other side sent them: the service checks its own. */
export function decodeHello(frame: Uint8Array): CopyHello {
  return decodeBody(helloSchema, frame);
}

/** Methods of the mail service. */
export const copyMethods = {
  deliver: 'deliver',
  /** Of a large message, whose pieces the copy asks for (mail/large-delivery.ts). Unknown to earlier copies. */
  announce: 'announce-delivery',
  messagePiece: 'message-piece',
  resolve: 'resolve',
  /** Unknown to copies of the first release. */
  room: 'mailbox-room',
  credential: 'credential',
  mailboxes: 'mailboxes',
  createMailbox: 'create-mailbox',
  /** For administrators: all that may be shown of every mailbox. */
  listMailboxes: 'list-mailboxes',
  setCredential: 'set-credential',
  loginKeys: 'login-keys',
  setLoginKeys: 'set-login-keys',
  /** Unknown to copies of the first release, as the next ones. */
  renameMailbox: 'rename-mailbox',
  removeMailbox: 'remove-mailbox',
  removedMailboxes: 'removed-mailboxes',
  connectMailbox: 'connect-mailbox',
  forwardMailbox: 'forward-mailbox',
  groups: 'groups',
  groupMembers: 'group-members',
  createGroup: 'create-group',
  changeMembers: 'change-members',
  removeGroup: 'remove-group',
  /** Known to all. */
  limits: 'get-limits',
  setLimits: 'set-limits',
  deletedItems: 'deleted-items',
  restoreItems: 'restore-items',
  /** For a restore. */
  contents: 'mailbox-contents',
  /** Its body is binary (mailbox-merge.ts). */
  importMessages: 'import-messages',
  subscribe: 'subscribe',
  /** Its answer is binary (message-export.ts). */
  exportMessages: 'export-messages',
  /** Of a mailbox that goes to another storage group (mailbox-moving.ts). Unknown to earlier copies. */
  describeMailbox: 'describe-mailbox',
  giveMessages: 'give-messages',
  giveOutline: 'give-outline',
  giveItems: 'give-items',
  giveDeliveries: 'give-deliveries',
  leaveMailbox: 'leave-mailbox',
  prepareMailbox: 'prepare-mailbox',
  takeMessages: 'take-messages',
  takeOutline: 'take-outline',
  takeItems: 'take-items',
  takeDeliveries: 'take-deliveries',
  expectMailbox: 'expect-mailbox',
  arriveMailbox: 'arrive-mailbox',
  /** From a copy's quarantine; its body is binary (returned-mail.ts). */
  returnMessage: 'return-message',
  /** Mail that leaves (outgoing-protocol.ts). Unknown to earlier copies. */
  wayOut: 'way-out',
  takeOutgoing: 'take-outgoing',
  outgoingContents: 'outgoing-contents',
  outgoingResults: 'outgoing-results',
  outgoingQueues: 'outgoing-queues',
  outgoingMessages: 'outgoing-messages',
  changeOutgoing: 'change-outgoing',
  exportOutgoing: 'export-outgoing',
  holdQueue: 'hold-queue',
  sendConnectors: 'send-connectors',
  setSendConnector: 'set-send-connector',
  dkimKeys: 'dkim-keys',
  setDkimKey: 'set-dkim-key',
  sendingTimes: 'sending-times',
  setSendingTimes: 'set-sending-times',
  /** All of them with their secrets, for a new storage group. */
  sendingSettings: 'sending-settings',
  adoptSendingSettings: 'adopt-sending-settings',
  /** Who may send as whom (send-as.ts). */
  senders: 'senders',
  setSenders: 'set-senders',
  /** Where people are kept by somebody else (people-settings.ts). */
  peopleSettings: 'people-settings',
  setPeopleSettings: 'set-people-settings',
  ping: 'ping',
  /** A notice, from the copy. */
  copyState: 'copy-state',
  /** Notices from the copy: nobody need ask `room` for this address, and that holds for none any more. */
  takesEverything: 'takes-everything',
  roomChanged: 'room-changed',
  /** A notice from a door, which the copy tells the other ones (access/known-logins.ts). */
  loginSeen: 'login-seen',
} as const;

const address = v.pipe(v.string(), v.maxLength(1_024));
const credential = v.nullable(v.pipe(v.string(), v.maxLength(directoryLimits.maxCredentialCharacters)));
const count = v.pipe(v.number(), v.safeInteger(), v.minValue(0));

export const copyStateSchema = v.strictObject({
  storageGroup: v.string(),
  host: v.string(),
  active: v.boolean(),
  epoch: count,
  /** The takeover that began this epoch may have lost records: what a hub still holds should be delivered once more. */
  lossy: v.boolean(),
  /** How it commits; what a hub must keep follows from it. */
  mode: v.picklist(['sync', 'sync-strict', 'async']),
});
export type CopyState = v.InferOutput<typeof copyStateSchema>;

export const loginSeenSchema = v.strictObject({
  mailboxId: v.pipe(v.number(), v.safeInteger(), v.minValue(1)),
  proof: v.pipe(v.string(), v.regex(/^[0-9a-f]{64}$/)),
});

export const resolveQuestionSchema = v.strictObject({
  addresses: v.pipe(v.array(address), v.maxLength(directoryLimits.maxAddressesPerQuestion)),
});
export const resolveAnswerSchema = v.strictObject({ known: v.array(v.boolean()) });

/** `sizeBytes`: of a message, as far as it is known. `problem`: as a delivery of it would be refused now. */
export const roomQuestionSchema = v.strictObject({ address, sizeBytes: count });
export const roomAnswerSchema = v.strictObject({
  problem: v.nullable(v.picklist(['MailboxUnknown', 'MailboxFull', 'MailboxTooSmall'])),
});
export type RoomAnswer = v.InferOutput<typeof roomAnswerSchema>['problem'];

export const credentialQuestionSchema = v.strictObject({ address });
export const credentialAnswerSchema = v.strictObject({
  found: v.nullable(
    v.strictObject({
      mailboxId: count,
      address,
      phc: credential,
      /** Further addresses; absent without any, because an earlier version does not know them. */
      others: v.optional(v.pipe(v.array(address), v.maxLength(directoryLimits.maxAddressesOfMailbox))),
    }),
  ),
});

/** `digest` is what the asker has; addresses come only when the list is another one. */
export const mailboxesQuestionSchema = v.strictObject({ digest: v.pipe(v.string(), v.maxLength(64)) });
export const mailboxesAnswerSchema = v.strictObject({
  digest: v.pipe(v.string(), v.maxLength(64)),
  addresses: v.nullable(v.pipe(v.array(address), v.maxLength(directoryLimits.maxMailboxes))),
});

export const createMailboxQuestionSchema = v.strictObject({
  address,
  displayName: v.pipe(v.string(), v.maxLength(directoryLimits.maxDisplayNameCharacters)),
  credential,
});

export const setCredentialQuestionSchema = v.strictObject({ address, credential });

/** Without an address: the storage group's defaults. */
export const limitsQuestionSchema = v.strictObject({ address: v.nullable(address) });

const limit = v.optional(v.nullable(count));
export const setLimitsQuestionSchema = v.strictObject({
  address: v.nullable(address),
  limits: v.strictObject({ retentionMs: limit, warningBytes: limit, storageBytes: limit, messages: limit }),
});

export const deletedItemsQuestionSchema = v.strictObject({
  address,
  limit: v.pipe(count, v.maxValue(directoryLimits.maxItemsPerQuestion)),
});

/** Without items: all of them, up to the bound. Without a name: where they were. */
export const restoreItemsQuestionSchema = v.strictObject({
  address,
  items: v.nullable(
    v.pipe(v.array(v.strictObject({ folderId: count, uid: count })), v.maxLength(directoryLimits.maxItemsPerQuestion)),
  ),
  folderName: v.nullable(v.pipe(v.string(), v.maxLength(directoryLimits.maxFolderNameCharacters))),
});

export const subscribeQuestionSchema = v.strictObject({
  address,
  folderNames: v.pipe(
    v.array(v.pipe(v.string(), v.maxLength(directoryLimits.maxFolderNameCharacters))),
    v.maxLength(directoryLimits.maxSubscriptionsPerQuestion),
  ),
});

export const contentsQuestionSchema = v.strictObject({ address, afterFolderId: count, afterUid: count });
export const contentsAnswerSchema = v.strictObject({
  messages: v.pipe(
    v.array(
      v.strictObject({
        folderId: count,
        folderName: v.string(),
        uid: count,
        sizeBytes: count,
        crc32: count,
        internalDateMs: v.pipe(v.number(), v.safeInteger()),
      }),
    ),
    v.maxLength(directoryLimits.maxContentsPerQuestion),
  ),
  isEnd: v.boolean(),
});
export type MailboxContents = v.InferOutput<typeof contentsAnswerSchema>;

export function encodeBody(body: object): Buffer {
  return Buffer.from(JSON.stringify(body));
}

/** Problem('Malformed') */
export function decodeBody<T>(schema: v.GenericSchema<unknown, T>, body: Uint8Array): T {
  let value: unknown;
  try {
    value = JSON.parse(Buffer.from(body.buffer, body.byteOffset, body.byteLength).toString('utf8'));
  } catch (error) {
    throw new Problem('Malformed', 'Cannot read a body: it is not JSON', { cause: error });
  }
  const result = v.safeParse(schema, value);
  if (!result.success) {
    const field = v.getDotPath(result.issues[0]) ?? 'the whole body';
    throw new Problem('Malformed', `Cannot read a body: ${field} is not as agreed`);
  }
  return result.output;
}
