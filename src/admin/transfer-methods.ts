/** The RPC methods that import, export, restore and move mail. Paths are absolute, on the host that is called. */
import * as v from 'valibot';
import { defineMethod } from '../base/wire/method.ts';
import { count } from '../base/wire/schemas.ts';
import { longCall, slowCall } from './host-methods.ts';

const [text, number, truth] = [v.string(), v.number(), v.boolean()];
/** With `targetFolder` null, each message goes to its original folder. */
const mergeTarget = { address: text, guid: v.optional(text), targetFolder: v.nullable(text) };

export const imapAccount = v.object({
  host: text,
  port: count,
  /** Implicit TLS. Otherwise STARTTLS is required, except from a server on this machine. */
  isTls: truth,
  user: text,
  password: v.optional(text),
  /** In place of the password: for OAUTHBEARER (RFC 7628) or XOAUTH2, whichever the server offers. */
  accessToken: v.optional(text),
  /** In place of both: the import requests its own tokens. */
  application: v.optional(
    v.object({ tokenEndpoint: text, clientId: text, clientSecret: text, scope: v.nullable(text) }),
  ),
  acceptsAnyCertificate: truth,
});

export const transferMethods = {
  /** `source` is the mailbox's name in the backup. `path` is the one given to Backup-StorageGroup. */
  restoreMailbox: defineMethod('restore-mailbox', {
    ...longCall,
    /** With `path` null, the source is the cluster's archive. */
    request: v.object({
      ...mergeTarget,
      source: text,
      /** In place of `source`. */
      sourceGuid: v.optional(text),
      /** Storage groups whose backups are searched if that of `storageGroup` lacks the mailbox. */
      otherGroups: v.optional(v.array(text)),
      storageGroup: text,
      /** The storage group in the archive. Default: `storageGroup`. */
      sourceGroup: v.optional(text),
      path: v.nullable(text),
      until: v.nullable(text),
      skipsPurged: v.optional(v.boolean()),
      /** Only this mail folder and its subfolders. */
      folder: v.optional(text),
    }),
    /** `sourceGuid`: the mailbox of the backup. */
    response: v.object({
      restored: count,
      alreadyThere: count,
      inBackup: count,
      lsn: count,
      sourceGuid: text,
      /** The time whose state was restored, if it is known. */
      asOfMs: v.optional(v.number()),
    }),
  }),
  importMailbox: defineMethod('import-mailbox', {
    ...longCall,
    request: v.object({
      storageGroup: text,
      from: v.union([v.object({ path: text }), v.object({ account: imapAccount })]),
      target: v.object(mergeTarget),
      /** Absent if the defaults apply. */
      ids: v.optional(v.object({ uidlFormat: text, reusesXUidl: v.boolean(), mirrors: v.boolean() })),
      /** For Outlook files: X.500 names, each with its mail address. */
      x500Addresses: v.optional(v.array(v.tuple([text, text]))),
    }),
    response: v.object({
      inSource: number,
      imported: number,
      alreadyThere: number,
      leftOut: number,
      report: v.array(v.object({ place: text, why: text })),
      /** The first file or folder that could not be read. Hosts of 0.5.0 do not say. */
      unread: v.optional(text),
    }),
  }),
  /** The Outlook files in a directory, each with the user that it is named after. */
  siteFiles: defineMethod('site-files', {
    ...slowCall,
    request: v.object({ path: text }),
    response: v.array(v.object({ user: text, path: text })),
  }),
  /** `path` must be new or an empty folder. The default `format` is Maildir. */
  exportMailbox: defineMethod('export-mailbox', {
    ...longCall,
    request: v.object({
      storageGroup: text,
      address: text,
      guid: v.optional(text),
      path: text,
      format: v.optional(v.picklist(['Maildir', 'Mbox'])),
    }),
    response: v.object({
      folders: count,
      messages: count,
      keywordsLost: count,
      calendarItems: v.optional(count),
      contacts: v.optional(count),
    }),
  }),
  /** Exports a queued message. `path` must not exist. */
  exportMessage: defineMethod('export-message', {
    ...slowCall,
    request: v.object({ storageGroup: text, messageId: text, path: text }),
    response: v.object({ sizeBytes: count }),
  }),
  /** `endsTies` allows ending what works only within one storage group. `pauseMs` is the mailbox's downtime. */
  moveMailbox: defineMethod('move-mailbox', {
    ...longCall,
    request: v.object({ guid: text, from: text, to: text, endsTies: truth }),
    response: v.object({ address: text, pauseMs: number }),
  }),
};
