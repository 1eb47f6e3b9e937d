/** The reads of the store that a protocol may use directly. Rows of messages and all changes go through `Account`. */

import type { MailStore } from '../../store/mail-store.ts';
import type { MailboxSettings } from '../../store/mailbox-state.ts';

/** The read-only part of the store. Callers pass only ids that they got through an account. */
export type MailQueries = Pick<
  MailStore,
  | 'mailboxById'
  | 'mailboxByAddress'
  | 'folderById'
  | 'uids'
  | 'keywords'
  | 'deletedSum'
  | 'listen'
  | 'listenToOutline'
  | 'structure'
  | 'keptStructure'
  | 'body'
  | 'searchTexts'
  | 'messageIdentities'
  | 'emailIndex'
  | 'listenToFolders'
  | 'commandsRecordedAt'
  | 'responseTo'
> & {
  readonly changes: Pick<MailStore['changes'], 'removed'>;
  readonly stored: Omit<MailStore['stored'], 'flags'>;
  readonly settings: Pick<MailboxSettings, 'quota'>;
  readonly imported: Pick<MailStore['imported'], 'rows'>;
};
