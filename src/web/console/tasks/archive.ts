/** Tasks for the archive. `archive`: a row of Get-Archive. */
import type { Row } from '../../../admin/command.ts';
import { textOf } from '../labels.ts';
import { type FieldSpec, onObject, type Task } from '../task.ts';

const keep: FieldSpec = { name: 'Keep', help: 'How far back a point-in-time restore can go, such as 30d or 8w.' };
const drillInterval: FieldSpec = {
  name: 'DrillInterval',
  help: 'How often the archive is restored as a test, such as 7d or 30d. Each drill downloads a base.',
};
const bucketFields: readonly FieldSpec[] = [
  { name: 'Endpoint', help: "For an S3 store other than Amazon's: https://s3.example.com.", cleared: '' },
  { name: 'Region', cleared: '' },
  { name: 'AccessKeyId' },
  { name: 'SecretAccessKey' },
  { name: 'SessionToken', help: 'Only for temporary credentials.' },
];

const enable = (label: string, place: Omit<FieldSpec, 'name'>, fields: readonly FieldSpec[]): Task => ({
  label,
  command: 'Enable-Archive',
  fields: [
    { name: 'To', ...place },
    ...fields,
    { name: 'KeyFile', help: 'Nothing can be restored without this file. Keep a copy away from the cluster.' },
    keep,
    drillInterval,
  ],
  initial: { Keep: '30d' },
  submit: 'Enable',
  done: 'Archive enabled. The first bases are being sent.',
});

export const archiveToBucket = (): Task =>
  enable('Archive to an S3 bucket', { label: 'Bucket and path', help: 'Such as s3://backups/mail.' }, bucketFields);

export const archiveToFolder = (): Task =>
  enable(
    'Archive to a folder',
    { label: 'Folder', help: 'An absolute path on a share that every mailbox host has mounted.' },
    [],
  );

export const editArchive = (archive: Row): Task => ({
  label: 'Edit',
  title: 'Edit archive settings',
  subject: textOf(archive['To']),
  command: 'Set-Archive',
  fields: [keep, drillInterval, ...(textOf(archive['To']).startsWith('s3:') ? bucketFields : [])],
  current: archive,
  done: 'Settings saved.',
});

export const disableArchive = (archive: Row): Task => ({
  label: 'Disable archive',
  subject: textOf(archive['To']),
  intro: 'Archived data is kept, and can be restored with the key file.',
  command: 'Disable-Archive',
  submit: 'Disable',
  isDestructive: true,
  done: 'Archive disabled.',
});

export const testArchive = (archive: Row): Task => ({
  label: 'Run drill',
  intro: 'Restores the storage group from the archive into a temporary folder, and compares it with the active copy.',
  command: 'Test-Archive',
  ...onObject(archive),
  submit: 'Run drill',
  failure: (row) => (row['Result'] === 'Passed' ? undefined : `The drill did not pass. ${textOf(row['Error'])}`),
  done: 'The drill passed.',
});
