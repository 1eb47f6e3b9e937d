/** Tasks that bring a user's mail back: from the deleted items, or from a backup. */
import type { Row } from '../../../admin/command.ts';
import type { Given } from '../command-line.ts';
import { shownValue, textOf } from '../labels.ts';
import { onObject, type Task } from '../task.ts';

const recovery = {
  command: 'Restore-RecoverableItems',
  fields: [{ name: 'TargetFolder', help: 'Leave it empty to restore messages to the folders that they were in.' }],
  submit: 'Recover',
  done: (row, { lines }) =>
    [`Items recovered: ${textOf(row['Restored'])}.`, ...lines.filter((line) => !line.startsWith('Warning'))].join(' '),
} satisfies Partial<Task>;

function hiddenNote(items: readonly Row[]): string {
  const count = items.filter((item) => item['Hidden'] === true).length;
  return count === 0 ? '' : ` Hidden from the user until now, because of a purge or a hold: ${count}.`;
}

/** `item`: a row of Get-RecoverableItems. */
export const recoverItem = (mailbox: string, item: Row): Task => ({
  ...recovery,
  label: 'Recover',
  subject: textOf(item['Subject']),
  intro: `It was in ${textOf(item['Folder'])}.${hiddenNote([item])}`,
  fixed: { Identity: mailbox, Item: [item['Identity']] },
});

/** `filter`: the parameters with which Get-RecoverableItems has listed `items`. */
export const recoverAll = ({ ResultSize: _size, ...filter }: Given, items: readonly Row[]): Task => ({
  ...recovery,
  label: 'Recover all that match',
  subject: String(filter['Identity']),
  intro: `Restores all that the applied filter has found, whatever is in the search field. Items: ${items.length}.${hiddenNote(items)}`,
  fixed: filter,
});

/** `archive`: the row of Get-Archive for the user's storage group. */
export function restoreToTime(user: Row, archive: Row | undefined): Task {
  const earliest = shownValue(archive?.['EarliestRestorePoint'], 'time');
  const hasArchive = archive !== undefined && archive['Status'] !== 'Disabled';
  return {
    label: 'Restore to an earlier time',
    intro: 'Adds what the mailbox had at that time, and has lost since. Nothing is deleted or overwritten.',
    command: 'Restore-Mailbox',
    ...onObject(user),
    fields: [
      {
        name: 'RestorePoint',
        label: 'Time',
        kind: 'time',
        isRequired: true,
        help: `In your time zone.${earliest && ` The archive reaches back to ${earliest}.`}`,
      },
      { name: 'Folder', label: 'Only this folder', help: 'With its subfolders, such as Clients/Acme. Empty for all.' },
      {
        name: 'TargetFolder',
        help: 'Empty for the original folders. Mail that has only been moved, also to Trash, then stays where it is.',
      },
      {
        name: 'Path',
        label: 'Backup folder',
        isRequired: archive !== undefined && !hasArchive,
        help: hasArchive ? 'Leave it empty to use the archive.' : 'The folder of a manual backup, on this machine.',
      },
    ],
    submit: 'Restore',
    done: (row) => {
      const counts = `Restored: ${textOf(row['Restored'])}. Already in the mailbox: ${textOf(row['AlreadyThere'])}.`;
      return row['AsOf'] ? `${counts} The backup shows the mailbox as of ${shownValue(row['AsOf'], 'time')}.` : counts;
    },
  };
}
