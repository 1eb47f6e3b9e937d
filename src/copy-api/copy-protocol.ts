/**
 * How a storage group's copies are reached. Each copy has one endpoint, and the first frame of a channel names the
 * service. That port exposes all mail and every password, so each service and method names the roles that may call it.
 */

import * as v from 'valibot';
import { MINUTE_MS } from '../base/units.ts';
import { type CallerRole, commandHosts } from '../base/wire/callers.ts';
import { decodeBody, encodeBody } from '../base/wire/method.ts';
import { count, mailAddress, text } from '../base/wire/schemas.ts';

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
export const POP3_SERVICE = 'pop3';
export const MANAGESIEVE_SERVICE = 'managesieve';
export const JMAP_SERVICE = 'jmap';
/** Many channels in one, each with a hello of its own. The copy answers with a frame. Unknown to earlier copies. */
export const LANES_SERVICE = 'lanes';
/** Another copy asks for bodies that are damaged there. */
export const REPAIR_SERVICE = 'repair';

export const copyServiceCallers: Readonly<Record<string, readonly CallerRole[]>> = {
  [MAIL_SERVICE]: commandHosts,
  [IMAP_SERVICE]: ['access'],
  [POP3_SERVICE]: ['access'],
  [MANAGESIEVE_SERVICE]: ['access'],
  [JMAP_SERVICE]: ['access'],
  [LANES_SERVICE]: ['access'],
  replication: ['mailbox'],
  seed: ['mailbox'],
  history: ['mailbox'],
  [REPAIR_SERVICE]: ['mailbox'],
};

const helloSchema = v.looseObject({ service: text(64) });

export function encodeHello(hello: CopyHello): Buffer {
  return encodeBody(hello);
}

/** Problem('Malformed'). Fields beside the service are as the other side sent them: the service checks its own. */
export function decodeHello(frame: Uint8Array): CopyHello {
  return decodeBody(helloSchema, frame);
}

export const mailboxGuid = v.pipe(v.string(), v.regex(/^[0-9a-f]{32}$/));

/** The roles that may call a method of the mail service, and their timeout. */
export const byHubs = { callers: ['hub'], timeoutMs: 3_000 } as const;
export const byFrontEnds = { callers: ['hub', 'access'], timeoutMs: 3_000 } as const;
/** Front ends call some of these too. A command waits longer (service/commands/command-context.ts). */
export const byCommands = { callers: commandHosts, timeoutMs: 3_000 } as const;
/**
 * A node has all mail in its copies anyway. A batch, or one message of the largest size, is committed on every copy.
 */
export const byNodes = { callers: ['mailbox'], timeoutMs: MINUTE_MS } as const;

/** What is said on a channel of the mail service without an answer. */
export const copyNotices = {
  /** From the copy, at once and at every change. */
  state: 'copy-state',
  /** From the copy: nobody need ask `room` for this address, and that holds for none any more. */
  takesEverything: 'takes-everything',
  roomChanged: 'room-changed',
  /** From the copy, to those who follow its addresses (mailbox-list.ts). */
  addresses: 'addresses-changed',
  /** From a front end, and passed on to the others (directory/login/known-logins.ts). */
  loginSeen: 'login-seen',
} as const;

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

export const addressChangeSchema = v.strictObject({
  added: v.array(mailAddress),
  removed: v.array(mailAddress),
  isMove: v.exactOptional(v.boolean()),
});

export const loginSeenSchema = v.strictObject({
  mailboxId: v.pipe(v.number(), v.safeInteger(), v.minValue(1)),
  proof: v.pipe(v.string(), v.regex(/^[0-9a-f]{64}$/)),
});
