/** Requests about the rights on mail folders, and about read-only access to a mailbox. */
import * as v from 'valibot';
import { neededLevel } from '../../base/format-levels.ts';
import { type Checked, defineMethod } from '../../base/wire/method.ts';
import { mailAddress as address, text } from '../../base/wire/schemas.ts';
import { byCommands, mailboxGuid } from '../copy-protocol.ts';

const common = { ...byCommands, level: neededLevel.sharedFolders };
const guids = v.array(v.string());
/** The letters of RFC 4314. */
const rights = text(16);
/** As in JMAP, and in IMAP's MAILBOXID. */
const folderId = text(64);
/** The address of EVERYONE_GUID is empty, and that of a stored grant may be outdated. */
const grant = v.object({ guid: mailboxGuid, address, rights });
const sharedFolder = v.object({ id: folderId, name: v.string(), grants: v.array(grant) });
export type SharedFolder = Checked<typeof sharedFolder>;

export const sharingMethods = {
  /** The GUIDs of those with access to the whole mailbox. EVERYONE_GUID is left out if `user` is another customer's. */
  holders: defineMethod('mailbox-holders', {
    ...common,
    request: v.strictObject({ address, user: v.optional(address) }),
    response: v.object({ full: guids, read: guids }),
  }),
  /** It replaces full access. */
  addReader: defineMethod('add-reader', { ...common, request: v.strictObject({ address, userGuid: mailboxGuid }) }),
  /**
   * The mail folder with this id, or those with this path in any case and with either separator. Without both, the
   * folders that are shared.
   */
  folderGrants: defineMethod('folder-grants', {
    ...common,
    request: v.strictObject({ address, folderId: v.optional(folderId), path: v.optional(text(4_096)) }),
    response: v.array(sharedFolder),
  }),
  /**
   * Empty rights end the grant. `version`: the rights that the caller has read for this grantee.
   * Problem('FolderNotFound' | 'ShareInvalid' | 'PreconditionFailed' | 'TooManyRights')
   */
  setFolderGrant: defineMethod('set-folder-grant', {
    ...common,
    request: v.strictObject({ address, folderId, grant, version: v.optional(rights) }),
  }),
};
