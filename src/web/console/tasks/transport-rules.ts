/** Tasks for transport rules. */
import type { Row } from '../../../admin/command.ts';
import { textOf } from '../labels.ts';
import { type FieldSpec, onObject, type Task } from '../task.ts';
import { actionFields, conditionFields, disclaimerFields } from './rule-fields.ts';

const intro =
  'A rule applies if all its conditions hold and none of its exceptions. Separate alternatives by commas. Mail to a group or a forwarding mailbox is judged by that address, not by where it goes next.';
const naming = (mayOmitDomain: boolean): readonly FieldSpec[] => [
  { name: 'Name' },
  { name: 'Domain', isRequired: !mayOmitDomain, help: 'Limits the rule to mail from and to this domain of yours.' },
];
const creation = { command: 'New-TransportRule', submit: 'Create', done: 'Rule created.' };

export const newRule = (mayOmitDomain: boolean): Task => ({
  ...creation,
  label: 'New rule',
  intro,
  fields: [...naming(mayOmitDomain), ...conditionFields, ...actionFields],
});

export const newDisclaimer = (mayOmitDomain: boolean): Task => ({
  ...creation,
  label: 'Add disclaimer',
  intro: 'Creates a rule that adds a text to outgoing mail.',
  fixed: { FromScope: 'InOrganization', SentToScope: 'NotInOrganization' },
  fields: [
    ...naming(mayOmitDomain),
    ...disclaimerFields.map((field) => ({ ...field, isRequired: field.kind === 'lines' })),
  ],
  initial: { Name: 'Disclaimer' },
});

export const editRule = (rule: Row): Task => ({
  label: 'Edit',
  title: 'Edit rule',
  intro,
  command: 'Set-TransportRule',
  ...onObject(rule),
  fields: [{ name: 'Name' }, { name: 'Priority', help: '0 runs first.' }, ...conditionFields, ...actionFields],
  current: rule,
  done: 'Rule saved.',
});

export function switchRule(rule: Row): Task {
  const verb = rule['State'] === 'Enabled' ? 'Disable' : 'Enable';
  return {
    label: verb,
    title: `${verb} rule`,
    command: `${verb}-TransportRule`,
    ...onObject(rule),
    submit: verb,
    done: `Rule ${verb.toLowerCase()}d.`,
  };
}

export const deleteRule = (rule: Row): Task => ({
  label: 'Delete',
  title: 'Delete rule',
  command: 'Remove-TransportRule',
  ...onObject(rule),
  submit: 'Delete',
  isDestructive: true,
  done: 'Rule deleted.',
});

export const testRules = (): Task => ({
  label: 'Test rules',
  intro: 'Shows what the rules would do to a message. Nothing is sent.',
  command: 'Test-TransportRule',
  fields: [
    { name: 'Sender', suggests: 'users' },
    { name: 'Recipients', label: 'Recipient', suggests: 'users' },
    { name: 'Subject' },
    { name: 'MessageFileData', label: 'Saved message (.eml)' },
    { name: 'Identity', label: 'Only this rule', help: 'It may be disabled.' },
  ],
  submit: 'Test',
  done: (row) => {
    const parts = {
      Rules: textOf(row['Rules']) || 'none',
      Reason: row['Reason'],
      'Copied to': row['CopiedTo'],
      Subject: row['Subject'],
    };
    const details = Object.entries(parts).flatMap(([label, value]) =>
      textOf(value) ? `${label}: ${textOf(value)}` : [],
    );
    return [`Mail to ${textOf(row['Recipient'])} would be ${textOf(row['Result']).toLowerCase()}`, ...details].join(
      '. ',
    );
  },
});
