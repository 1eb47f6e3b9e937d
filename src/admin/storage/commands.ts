/** The commands on storage groups, their copies and databases. */
import type { Command } from '../command.ts';
import { backupStorageGroup } from './commands/backup-storage-group.ts';
import { disableStorageGroupCopy } from './commands/disable-storage-group-copy.ts';
import { dismountDatabase } from './commands/dismount-database.ts';
import { enableDatabaseCopy } from './commands/enable-database-copy.ts';
import { enableStorageGroupCopy } from './commands/enable-storage-group-copy.ts';
import { getContentIndexStatus } from './commands/get-content-index-status.ts';
import { getLogTruncation } from './commands/get-log-truncation.ts';
import { getLossReport } from './commands/get-loss-report.ts';
import { getMailboxDatabase } from './commands/get-mailbox-database.ts';
import { getQuarantinedChange } from './commands/get-quarantined-change.ts';
import { getStorageGroup } from './commands/get-storage-group.ts';
import { getStorageGroupCopyStatus } from './commands/get-storage-group-copy-status.ts';
import { mountDatabase } from './commands/mount-database.ts';
import { moveDatabasePath } from './commands/move-database-path.ts';
import { moveStorageGroupPath } from './commands/move-storage-group-path.ts';
import { newStorageGroup } from './commands/new-storage-group.ts';
import { optimizeStorageGroupCopy } from './commands/optimize-storage-group-copy.ts';
import { removeStorageGroup } from './commands/remove-storage-group.ts';
import { restoreQuarantinedMail } from './commands/restore-quarantined-mail.ts';
import { restoreStorageGroupCopy } from './commands/restore-storage-group-copy.ts';
import { resumeStorageGroupCopy } from './commands/resume-storage-group-copy.ts';
import { setMailboxDatabase } from './commands/set-mailbox-database.ts';
import { setStorageGroup } from './commands/set-storage-group.ts';
import { setStorageGroupCopy } from './commands/set-storage-group-copy.ts';
import { suspendStorageGroupCopy } from './commands/suspend-storage-group-copy.ts';
import { testStorageGroupCopy } from './commands/test-storage-group-copy.ts';
import { updateContentIndex } from './commands/update-content-index.ts';
import { updateStorageGroupCopy } from './commands/update-storage-group-copy.ts';

export const storageCommands: readonly Command[] = [
  backupStorageGroup,
  disableStorageGroupCopy,
  dismountDatabase,
  enableDatabaseCopy,
  enableStorageGroupCopy,
  getContentIndexStatus,
  getLogTruncation,
  getLossReport,
  getMailboxDatabase,
  getQuarantinedChange,
  getStorageGroup,
  getStorageGroupCopyStatus,
  mountDatabase,
  moveDatabasePath,
  moveStorageGroupPath,
  newStorageGroup,
  optimizeStorageGroupCopy,
  removeStorageGroup,
  restoreQuarantinedMail,
  restoreStorageGroupCopy,
  resumeStorageGroupCopy,
  setMailboxDatabase,
  setStorageGroup,
  setStorageGroupCopy,
  suspendStorageGroupCopy,
  testStorageGroupCopy,
  updateContentIndex,
  updateStorageGroupCopy,
];
