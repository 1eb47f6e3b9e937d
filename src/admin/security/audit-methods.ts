/** The RPC methods of the audit log. service/audit has the handlers. */
import * as v from 'valibot';
import { commandHosts } from '../../base/wire/callers.ts';
import { type Checked, defineMethod } from '../../base/wire/method.ts';
import { count, list, text } from '../../base/wire/schemas.ts';
import { adminLimits } from '../limits.ts';

/** The limit for a name, a parameter value or an error. Longer ones are truncated. */
export const AUDIT_TEXT_CHARACTERS = 1_000;
export const AUDIT_RECORDS_AT_ONCE = 500;
/** The most GUIDs in one record. A command on more mailboxes is also found by the text of its parameters. */
export const AUDIT_GUIDS = 100;

const word = text(AUDIT_TEXT_CHARACTERS);
/** Times are limited to the year 9999, because files are named by the day. */
const time = v.pipe(count, v.maxValue(Date.UTC(9999, 0)));

const domains = v.optional(list(word, adminLimits.acceptedDomains));

/** A command has two records: one without `result` from before it runs, and one with it. */
export const auditRecordSchema = v.object({
  id: word,
  atMs: time,
  host: word,
  caller: word,
  /** The domains to which the caller was bound, with their ids (hosting/domain-owners.ts). */
  domains,
  source: word,
  address: v.nullable(word),
  command: word,
  parameters: v.record(word, word),
  object: v.nullable(word),
  result: v.optional(v.picklist(['Succeeded', 'Failed'])),
  error: v.optional(word),
  /** Set together with `result`: the mailboxes and groups that its names meant. */
  guids: v.optional(list(text(64), AUDIT_GUIDS)),
});
export type AuditRecord = Checked<typeof auditRecordSchema>;

const names = v.optional(list(word, adminLimits.searchedNames));
const querySchema = v.object({
  commands: names,
  callers: names,
  /** Texts to find in the parameters. */
  objects: names,
  /** The mailboxes and groups that `objects` mean. */
  guids: v.optional(list(word, adminLimits.maxLogEntries)),
  /** The names that belong to existing recipients. They match by text only if a record has no GUIDs. */
  liveNames: v.optional(list(word, adminLimits.maxLogEntries)),
  /** Selects only commands of administrators who were bound to these domains, or to some of them. */
  domains,
  startMs: v.optional(v.number()),
  endMs: v.optional(v.number()),
  limit: v.pipe(count, v.maxValue(adminLimits.maxLogEntries + 1)),
});
export type AuditQuery = Checked<typeof querySchema>;

/** A digest for each day. */
const digests = v.record(v.string(), v.string());
const common = { callers: commandHosts, timeoutMs: 30_000 };

export const auditMethods = {
  /** The records are synced before the response. Those that the host already has are skipped. */
  keep: defineMethod('keep-audit-records', {
    ...common,
    timeoutMs: 5_000,
    request: list(auditRecordSchema, AUDIT_RECORDS_AT_ONCE),
  }),
  compare: defineMethod('compare-audit-logs', { ...common, request: digests, response: digests }),
  /** The last record of each command, newest first. */
  search: defineMethod('search-audit-log', { ...common, request: querySchema, response: v.array(auditRecordSchema) }),
};
