/** Tasks for block and allow lists. `owner` has Mailbox or Domain, or nothing for the organisation. */
import type { Row } from '../../../admin/command.ts';
import type { Given } from '../command-line.ts';
import { textOf } from '../labels.ts';
import type { Task } from '../task.ts';

const command = 'Set-SenderFilterConfig';
const help =
  'One in each line: anna@example.org, example.org, *.example.org or 192.0.2.0/24. You can paste from a spreadsheet.';

export const addSenders = (verb: 'Block' | 'Allow', owner: Given): Task => ({
  label: `${verb} senders`,
  command,
  fixed: owner,
  fields: [
    { name: verb, label: 'Addresses, domains and IP ranges', kind: 'lines', help },
    { name: `${verb}FromFile`, label: 'Or a text or CSV file' },
  ],
  submit: verb,
  done: `${verb} list saved.`,
});

export const removeSender = (row: Row, owner: Given): Task => ({
  label: 'Remove',
  title: 'Remove entry',
  subject: textOf(row['Entry']),
  command,
  fixed: { ...owner, Remove: row['Entry'] },
  submit: 'Remove',
  done: 'Entry removed.',
});
