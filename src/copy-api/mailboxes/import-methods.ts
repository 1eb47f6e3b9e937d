/** What an import asks of the active copy in order to keep UIDs and POP3 ids (store/imported/imported-mail.ts). */
import * as v from 'valibot';
import { defineMethod } from '../../base/wire/method.ts';
import { mailAddress as address, count, list, matching, text } from '../../base/wire/schemas.ts';
import { MAX_KEYWORDS, MAX_UID } from '../../mail/limits.ts';
import { ID_REFUSALS, UID_KINDS, UIDL } from '../../store/imported/imported-facts.ts';
import { byCommands, byNodes } from '../copy-protocol.ts';
import { directoryLimits as limits } from '../limits.ts';

const importing = { ...byCommands, timeoutMs: byNodes.timeoutMs };
const uid = v.pipe(count, v.minValue(1), v.maxValue(MAX_UID));
const uids = list(uid, limits.maxItemsPerRequest);
const folder = { address, folderName: text(limits.maxFolderNameCharacters) };
const successor = v.strictObject({ folderName: folder.folderName, uid });

export const importedMessageSchema = v.strictObject({
  uid,
  flags: count,
  keywords: list(matching(/^[^ ]+$/), MAX_KEYWORDS),
  uidKind: v.picklist(UID_KINDS),
  uidl: v.nullable(matching(UIDL)),
});

export const importMethods = {
  folderIds: defineMethod('folder-ids', {
    ...importing,
    request: v.strictObject({ address }),
    response: v.array(
      v.object({
        id: count,
        name: v.string(),
        uidValidity: count,
        ownValidity: count,
        uidNext: count,
        /** For a folder that shows an old UIDVALIDITY: its name at the import. */
        importedAs: v.optional(v.string()),
      }),
    ),
  }),
  /** Creates the folder if it is missing. */
  begin: defineMethod('begin-folder-import', {
    ...importing,
    request: v.strictObject({ ...folder, uidValidity: uid, uidNext: count, highestModseq: count }),
    response: v.object({ refusal: v.nullable(v.picklist(ID_REFUSALS)) }),
  }),
  amend: defineMethod('amend-folder-import', {
    ...importing,
    request: v.strictObject({
      ...folder,
      messages: list(importedMessageSchema, limits.maxImportedMessages),
      removed: list(v.strictObject({ uid, successor: v.optional(successor) }), limits.maxImportedMessages),
    }),
  }),
  finish: defineMethod('finish-folder-import', {
    ...importing,
    request: v.strictObject({ ...folder, uidValidity: uid, uidNext: uid, lastUid: count, displaced: uids }),
  }),
  end: defineMethod('end-folder-import', { ...importing, request: v.strictObject({ ...folder, uidValidity: uid }) }),
};
