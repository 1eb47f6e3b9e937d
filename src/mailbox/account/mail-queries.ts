/** The reads of the store that a protocol may use directly. Changes go through `Account`. */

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
  | 'message'
  | 'messages'
  | 'changes'
  | 'listen'
  | 'listenToOutline'
  | 'structure'
  | 'keptStructure'
  | 'body'
  | 'stored'
  | 'searchTexts'
  | 'messageIdentities'
  | 'emailIndex'
  | 'listenToFolders'
  | 'commandsRecordedAt'
  | 'responseTo'
> & {
  readonly settings: Pick<MailboxSettings, 'quota'>;
  readonly imported: Pick<MailStore['imported'], 'rows'>;
};
