/** Tasks for age limits, litigation hold and erasure. */
import type { Row } from '../../../admin/command.ts';
import { textOf } from '../labels.ts';
import { addressOf } from '../route.ts';
import { onObject, type Task } from '../task.ts';

const AGE = 'Days since a message came into its folder, or "unlimited". Expired mail becomes a deleted item.';

export const editRetention = (user: Row): Task => ({
  label: 'Edit',
  title: 'Edit retention',
  intro: `${AGE} Clear a field to use the storage group's default.`,
  command: 'Set-Mailbox',
  ...onObject(user),
  fields: ['AgeLimitForTrash', 'AgeLimitForJunk', 'AgeLimitForAllMail'].map((name) => ({ name, cleared: 'default' })),
  current: user,
  done: 'Retention saved.',
});

export const editDefaultRetention = (database: Row): Task => ({
  ...editRetention(database),
  title: 'Edit default retention',
  intro: `${AGE} By default nothing expires.`,
  command: 'Set-MailboxDatabase',
});

export function changeHold(user: Row): Task {
  const isOnHold = user['LitigationHoldEnabled'] === true;
  const label = isOnHold ? 'Lift hold' : 'Place on hold';
  return {
    label,
    subject: textOf(user['Identity']),
    intro: isOnHold
      ? 'Deleted mail that only the hold has kept is purged within minutes.'
      : 'All deleted mail is kept and stays searchable, and the user cannot be deleted.',
    command: 'Set-Mailbox',
    fixed: { Identity: user['Identity'], LitigationHoldEnabled: !isOnHold },
    submit: label,
    isDestructive: isOnHold,
    done: isOnHold ? 'Hold lifted.' : 'Mailbox placed on hold.',
  };
}

export const eraseUser = (user: Row): Task => ({
  label: 'Erase',
  title: 'Erase user',
  subject: textOf(user['Identity']),
  intro: 'The mailbox and its mail are wiped from every copy. This cannot be undone. Backups are not changed.',
  command: 'Remove-Mailbox',
  fixed: { Identity: user['Guid'], Permanent: true },
  submit: 'Erase',
  isDestructive: true,
  done: 'Erasure started.',
  next: () => addressOf('erased', textOf(user['Guid'])),
});
