/** Tasks for the spam quarantine. */
import type { Row } from '../../../admin/command.ts';
import { textOf } from '../labels.ts';
import type { Task } from '../task.ts';

export function subjectOf(message: Row): string {
  return textOf(message['Subject']).trim() || '(no subject)';
}

function onMessage(message: Row): Pick<Task, 'subject' | 'fixed' | 'fields'> {
  const recipients = message['RecipientAddress'] as readonly string[];
  const user = { name: 'User', label: 'Only for', help: `Leave it empty for all: ${textOf(recipients)}.` };
  return {
    subject: subjectOf(message),
    fixed: { Identity: message['Identity'] },
    fields: recipients.length > 1 ? [user] : [],
  };
}

export const releaseHeld = (message: Row): Task => ({
  label: 'Release',
  title: 'Release message',
  intro: 'The message is delivered with its links and attachments, and is not filtered again.',
  command: 'Release-QuarantineMessage',
  ...onMessage(message),
  submit: 'Release',
  done: 'Message released.',
});

export const deleteHeld = (message: Row): Task => ({
  label: 'Delete',
  title: 'Delete message',
  intro: 'Neither the sender nor the recipients are notified.',
  command: 'Delete-QuarantineMessage',
  ...onMessage(message),
  submit: 'Delete',
  isDestructive: true,
  done: 'Message deleted.',
});

export const editQuarantine = (config: Row): Task => ({
  label: 'Edit',
  title: 'Edit spam quarantine',
  command: 'Set-ContentFilterConfig',
  fields: [
    {
      name: 'QuarantineMailbox',
      label: 'Quarantine mailbox',
      help: 'Best a new shared mailbox. Without one, quarantined mail goes to Junk.',
      suggests: 'users',
      cleared: 'none',
    },
    { name: 'SCLQuarantineEnabled', label: 'Hold all spam instead of filing it into Junk' },
    { name: 'QuarantineRetentionPeriod', label: 'Days until a message expires' },
  ],
  current: config,
  done: 'Spam quarantine saved.',
});
