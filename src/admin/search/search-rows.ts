/** The rows that Search-Mailbox returns: one for each mailbox with matches, and for each storage group that failed. */
import type { Column, Row } from '../command.ts';
import { printSize } from '../parameters/quantities.ts';
import { mailboxSearchLimits as limits } from './limits.ts';
import type { SearchResult } from './search-order.ts';

export const searchColumns: readonly Column[] = [
  { name: 'Identity', type: 'text', description: 'The mailbox, or the storage group that could not be searched.' },
  { name: 'Success', type: 'boolean', description: 'False if something was not searched, exported or deleted.' },
  { name: 'ResultItemsCount', type: 'number', description: 'The matches, including recoverable and held items.' },
  { name: 'ResultItemsSize', type: 'text', description: 'Their size.' },
  { name: 'Deleted', type: 'number', description: 'The matches that this command deleted.' },
  { name: 'Recoverable', type: 'number', description: 'The matches that are now recoverable or held items.' },
  {
    name: 'Unsearchable',
    type: 'number',
    description: 'Further messages that may have -Text in an unreadable attachment.',
  },
  { name: 'Folders', type: 'list', description: `The first ${limits.samples} folders with matches.` },
  { name: 'Senders', type: 'list', description: `The first ${limits.samples} different senders.` },
  { name: 'Subjects', type: 'list', description: `The first ${limits.samples} different subjects.` },
  { name: 'MailboxRemoved', type: 'boolean', description: 'The mailbox was removed. Nothing is deleted from it.' },
  { name: 'StorageGroup', type: 'text', description: 'The storage group.' },
  { name: 'Guid', type: 'text', description: 'The GUID of the mailbox; null for a storage group.' },
  { name: 'Error', type: 'text', description: 'What is incomplete, and the next step.' },
  { name: 'TotalItems', type: 'number', description: 'The matches in all mailboxes, regardless of -ResultSize.' },
  { name: 'TotalDeleted', type: 'number', description: 'The deletions in all mailboxes.' },
  { name: 'TotalUnsearchable', type: 'number', description: 'The unsearchable messages in all mailboxes.' },
  { name: 'Server', type: 'text', description: 'The host that has the export.' },
];

const WITHOUT_ATTACHMENTS =
  'Attachments were not searched, because the upgrade is unfinished. Run Get-ClusterVersion, and search again after it.';

/** `withoutAttachments` are the storage groups in which only the header and the body were searched for a text. */
export function searchRows(
  { mailboxes, failedGroups, total, host }: SearchResult & { readonly host?: string },
  withoutAttachments: readonly string[],
): readonly Row[] {
  const totals = {
    TotalItems: total.found,
    TotalDeleted: total.deleted,
    TotalUnsearchable: total.unsearchable,
    Server: host ?? null,
  };
  const errors = new Map(withoutAttachments.map((storageGroup) => [storageGroup, WITHOUT_ATTACHMENTS]));
  for (const { storageGroup, reason } of failedGroups)
    errors.set(
      storageGroup,
      `The storage group was not searched completely. ${reason.replace(/\.$/, '')}. Search again when it is online.`,
    );
  const groupRows = [...errors].map(([storageGroup, error]) => ({
    ...Object.fromEntries(searchColumns.map(({ name, type }) => [name, type === 'list' ? [] : null])),
    Identity: storageGroup,
    Success: false,
    StorageGroup: storageGroup,
    Error: error,
    ...totals,
  }));
  const mailboxRows = mailboxes.map((mailbox) => ({
    Identity: mailbox.address,
    Success: mailbox.error === null,
    ResultItemsCount: mailbox.found,
    ResultItemsSize: printSize(mailbox.sizeBytes),
    Deleted: mailbox.deleted,
    Recoverable: mailbox.recoverable,
    Unsearchable: mailbox.unsearchable,
    Folders: mailbox.folders,
    Senders: mailbox.senders,
    Subjects: mailbox.subjects,
    MailboxRemoved: mailbox.isRemoved,
    StorageGroup: mailbox.storageGroup,
    Guid: mailbox.guid,
    Error: mailbox.error,
    ...totals,
  }));
  return [...groupRows, ...mailboxRows];
}

/** The warnings, and then the totals. */
export function summaryLines({ mailboxes, total }: SearchResult, rows: readonly Row[]): readonly string[] {
  const failed = rows.filter((row) => row['Success'] === false).slice(0, limits.warnings);
  const hidden = total.rows - mailboxes.length;
  const cut = `Not shown: ${hidden} of ${total.rows} mailboxes with matches. All were processed; -ResultSize limits only the list.`;
  return [
    ...failed.map((row) => `Warning: ${String(row['Identity'])}: ${String(row['Error'])}`),
    ...(hidden > 0 ? [cut] : []),
    ...(total.unsearchable > 0 ? [`Messages with attachments that could not be searched: ${total.unsearchable}.`] : []),
    `Mailboxes searched: ${total.searched}. Messages found: ${total.found}. Deleted: ${total.deleted}.`,
  ];
}
