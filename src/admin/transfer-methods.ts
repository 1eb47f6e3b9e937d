/** The RPC methods that import, export, restore and move mail. Paths are absolute, on the host that is called. */
import * as v from 'valibot';
import { defineMethod } from '../base/wire/method.ts';
import { count } from '../base/wire/schemas.ts';
import { longCall, slowCall } from './host-methods.ts';

const [text, number, truth] = [v.string(), v.number(), v.boolean()];
/** `targetFolder` null: every message into the folder that it was in. */
const mergeTarget = { address: text, guid: v.optional(text), targetFolder: v.nullable(text) };

export const imapAccount = v.object({
  host: text,
  port: count,
  /** TLS from the first byte; otherwise STARTTLS, which only a server on this machine may lack. */
  isTls: truth,
  user: text,
  password: v.optional(text),
  /** In place of the password: for OAUTHBEARER (RFC 7628) or XOAUTH2, whichever the server offers. */
  accessToken: v.optional(text),
  /** A certificate that nobody vouches for is good enough. */
  acceptsAnyCertificate: truth,
});

export const transferMethods = {
  /** `source`: the mailbox as the backup calls it. `path`: as Backup-StorageGroup was given. */
  restoreMailbox: defineMethod('restore-mailbox', {
    ...longCall,
    /** `path` null: the cluster's archive, and so from format level 7 on. */
    question: v.object({
      ...mergeTarget,
      source: text,
      /** In place of `source`, for a host that knows the field. */
      sourceGuid: v.optional(text),
      /** Whose backups are searched if that of `storageGroup` lacks the mailbox. */
      otherGroups: v.optional(v.array(text)),
      storageGroup: text,
      /** In the archive; absent: `storageGroup`. */
      sourceGroup: v.optional(text),
      path: v.nullable(text),
      until: v.nullable(text),
    }),
    answer: v.object({ restored: count, alreadyThere: count, inBackup: count, lsn: count }),
  }),
  importMailbox: defineMethod('import-mailbox', {
    ...longCall,
    level: 6,
    question: v.object({
      storageGroup: text,
      from: v.union([v.object({ path: text }), v.object({ account: imapAccount })]),
      target: v.object(mergeTarget),
      /** Sent from format level 8 on. */
      ids: v.optional(v.object({ uidlFormat: text, reusesXUidl: v.boolean(), mirrors: v.boolean() })),
    }),
    answer: v.object({
      /** Not told by a host of an earlier version. */
      inSource: v.optional(number),
      imported: number,
      alreadyThere: number,
      leftOut: number,
      report: v.array(v.object({ place: text, why: text })),
    }),
  }),
  /** `path`: not there, or an empty folder. `format` absent: a Maildir. */
  exportMailbox: defineMethod('export-mailbox', {
    ...longCall,
    level: 6,
    question: v.object({
      storageGroup: text,
      address: text,
      guid: v.optional(text),
      path: text,
      format: v.optional(v.picklist(['Maildir', 'Mbox'])),
    }),
    answer: v.object({ folders: count, messages: count, keywordsLost: count }),
  }),
  /** Of a message that waits. `path`: not there yet. */
  exportMessage: defineMethod('export-message', {
    ...slowCall,
    level: 6,
    question: v.object({ storageGroup: text, messageId: text, path: text }),
    answer: v.object({ sizeBytes: count }),
  }),
  /** `from`, `to`: storage groups. `endsTies`: what only reaches within one may end. `pauseMs`: nobody served it. */
  moveMailbox: defineMethod('move-mailbox', {
    ...longCall,
    level: 6,
    question: v.object({ guid: text, from: text, to: text, endsTies: truth }),
    answer: v.object({ address: text, pauseMs: number }),
  }),
  copySendingSettings: defineMethod('copy-sending-settings', {
    ...slowCall,
    level: 6,
    question: v.object({ from: text, to: text }),
  }),
};
