/** Requests about Sieve scripts, including automatic replies and simple rules, and about a user's sender lists. */
import * as v from 'valibot';
import { defineMethod } from '../../base/wire/method.ts';
import { mailAddress as address, text } from '../../base/wire/schemas.ts';
import { entryKinds, listNames } from '../../mail/policy/sender-lists.ts';
import { absenceSchema, simpleRulesSchema } from '../../mail/sieve/simple-rules.ts';
import { byCommands } from '../copy-protocol.ts';

/** A null owner is the organisation. */
const owner = v.nullable(address);
const name = text(1_000);
const script = v.object({ name, text: v.string(), isActive: v.boolean() });
const scriptChange = v.strictObject({ owner, name, text: v.optional(v.string()), isActive: v.optional(v.boolean()) });
const sieveConfig = v.strictObject({ redirectsOutside: v.boolean() });
const entries = v.array(name);
const senderLists = v.object({ blocked: entries, allowed: entries });
const listEdit = v.strictObject({
  list: v.picklist(listNames),
  clear: v.optional(v.picklist(entryKinds)),
  remove: v.optional(entries),
  add: v.optional(entries),
});

export const ruleMethods = {
  scripts: defineMethod('sieve-scripts', {
    ...byCommands,
    request: v.strictObject({ owner }),
    response: v.array(script),
  }),
  /** Omitted fields are unchanged. */
  setScript: defineMethod('set-sieve-script', { ...byCommands, request: scriptChange }),
  /** Like `setScript`, for a script from the user's previous server. She is not notified of its redirects. */
  importScript: defineMethod('import-sieve-script', { ...byCommands, request: scriptChange }),
  removeScript: defineMethod('remove-sieve-script', { ...byCommands, request: v.strictObject({ owner, name }) }),
  sieveConfig: defineMethod('sieve-config', { ...byCommands, response: sieveConfig }),
  setSieveConfig: defineMethod('set-sieve-config', { ...byCommands, request: sieveConfig }),

  senderLists: defineMethod('sender-lists', {
    ...byCommands,
    request: v.strictObject({ address }),
    response: senderLists,
  }),
  editSenderLists: defineMethod('edit-sender-lists', {
    ...byCommands,
    request: v.strictObject({ address, edits: v.array(listEdit) }),
    response: senderLists,
  }),

  /** `other`: a script that Holdfast did not write, and that runs too. */
  simpleRules: defineMethod('simple-rules', {
    ...byCommands,
    request: v.strictObject({ address }),
    response: v.object({
      rules: simpleRulesSchema,
      other: v.nullable(script),
      redirectsOutside: v.boolean(),
      /** A copy of the last release gives none, and so is sent none. */
      version: v.optional(v.string()),
      /** The names and uses of the folders that have a special use. */
      folderUses: v.optional(v.array(v.tuple([v.string(), v.string()]))),
    }),
  }),
  /** Omitted fields are unchanged. Problem('PreconditionFailed') if `version` is no longer that of `simpleRules`. */
  setSimpleRules: defineMethod('set-simple-rules', {
    ...byCommands,
    request: v.strictObject({
      address,
      version: v.optional(text(64)),
      ...v.partial(simpleRulesSchema).entries,
      absence: v.optional(v.partial(v.omit(absenceSchema, ['domains']))),
    }),
  }),
};
