/**
 * The requests by which an IMAP session reaches folders in other storage groups. Copies have no connections to each
 * other, so the session asks its front end (router.ts), which passes the request on to the right copy.
 */
import * as v from 'valibot';
import { type Checked, defineMethod } from '../../../base/wire/method.ts';
import { count, list, mailAddress, matching, text } from '../../../base/wire/schemas.ts';
import { mailboxGuid } from '../../../copy-api/copy-protocol.ts';
import { remoteLimits, sessionLimits } from '../../limits.ts';
import type { Command, Token } from '../wire/token.ts';

const { tagBytes, tokens } = sessionLimits.command;
const spaced = v.boolean();

/** A command without messages. A string has one character for each byte. */
export const commandSchema = v.strictObject({
  tag: text(tagBytes),
  name: v.string(),
  arguments: list(
    v.variant('kind', [
      v.strictObject({ kind: v.literal('atom'), text: v.string(), spaced }),
      v.strictObject({
        kind: v.literal('string'),
        form: v.picklist(['quoted', 'literal', 'literal8']),
        bytes: v.string(),
        spaced,
      }),
      v.strictObject({ kind: v.picklist(['open', 'close']), spaced }),
    ]),
    tokens,
  ),
});
export type EncodedCommand = v.InferOutput<typeof commandSchema>;

export function encodeCommand(command: Command): EncodedCommand {
  const encoded = command.arguments.flatMap((token): EncodedCommand['arguments'] => {
    if (token.kind === 'pieces') return [];
    return [token.kind === 'string' ? { ...token, bytes: token.bytes.toString('latin1') } : token];
  });
  return { ...command, arguments: encoded };
}

export function decodeCommand({ tag, name, ...command }: Checked<typeof commandSchema>): Command {
  const decode = (token: (typeof command.arguments)[number]): Token =>
    token.kind === 'string' ? { ...token, bytes: Buffer.from(token.bytes, 'latin1') } : token;
  return { tag, name, arguments: command.arguments.map(decode) };
}

export const enabledFields = {
  condstore: v.boolean(),
  qresync: v.boolean(),
  utf8: v.exactOptional(v.literal(true)),
  rev2: v.exactOptional(v.literal(true)),
  compressed: v.exactOptional(v.literal(true)),
};
const enabled = v.strictObject(enabledFields);

/** The address in the folder's name. Null, or an address that no mailbox has, leads to the user's own copy. */
const owner = v.nullable(mailAddress);
/** The idempotency key, in hex. A retry has the same one, also after a failover of the copy that asks. */
const id = matching(/^[0-9a-f]{48}$/);

const refusal = v.strictObject({
  refusal: v.strictObject({ status: v.picklist(['NO', 'BAD']), code: v.optional(v.string()), text: v.string() }),
});
const named = v.strictObject({ guid: mailboxGuid, address: mailAddress });
const bySessions = { callers: ['mailbox', 'access'], timeoutMs: remoteLimits.requestMs } as const;

export const remoteMethods = {
  /** Runs a command that needs no selected folder. `output` has its untagged responses. */
  run: defineMethod('run', {
    ...bySessions,
    request: v.strictObject({ owner, id, enabled, command: commandSchema }),
    response: v.union([
      refusal,
      v.strictObject({ output: v.string(), code: v.optional(v.string()), condstore: v.boolean() }),
    ]),
  }),

  /** Stores all messages or none. The copy fetches their bytes as one sequence (message-pieces.ts). */
  append: defineMethod('append', {
    ...bySessions,
    request: v.strictObject({
      owner,
      id,
      name: v.string(),
      messages: list(
        v.strictObject({
          flags: count,
          keywords: v.array(v.string()),
          dateMs: v.optional(v.number()),
          isBinary: v.boolean(),
          sizeBytes: count,
        }),
        sessionLimits.appendMessages,
      ),
      /** What the whole command still has to store. It is refused unless the quota allows all of that. */
      remaining: v.optional(v.strictObject({ messages: count, sizeBytes: count })),
    }),
    response: v.union([refusal, v.strictObject({ uidValidity: count, uids: v.array(count) })]),
  }),

  /** The shared folders of a storage group. The front end joins those of all storage groups but the user's own. */
  list: defineMethod('list', {
    ...bySessions,
    /** `status`: the items of LIST's STATUS option. `subscribed`: the user's subscriptions to others' folders. */
    request: v.strictObject({ enabled, status: v.array(v.string()), subscribed: v.array(v.string()) }),
    response: v.strictObject({
      /** `status` is the folder's STATUS response, or empty. */
      folders: v.array(v.strictObject({ name: v.string(), status: v.string() })),
      /** The subscriptions that name the owner by another address than the primary one, with their present names. */
      renamed: v.array(v.tuple([v.string(), v.string()])),
      /** The front end adds the user's groups, as it has found them for this list. */
      groups: v.optional(v.array(mailboxGuid)),
    }),
  }),

  /** The mailbox or group that has an address. */
  identify: defineMethod('identify', { ...bySessions, request: mailAddress, response: v.nullable(named) }),

  /** Only the front end responds to the rest. The storage group to continue in, or null if the session is there. */
  locate: defineMethod('locate', { ...bySessions, request: owner, response: v.nullable(v.string()) }),

  /** The GUIDs of the groups that contain the user. */
  groups: defineMethod('groups', { ...bySessions, response: v.array(mailboxGuid) }),

  /** Those of the mailboxes and groups that can be found, with their present addresses. */
  find: defineMethod('find', { ...bySessions, request: v.array(named), response: v.array(named) }),
};
