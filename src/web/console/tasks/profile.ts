/** Tasks for what the global address list shows about a user. */
import type { Row } from '../../../admin/command.ts';
import { type FieldSpec, onObject, type Task } from '../task.ts';

export const profileFields: readonly FieldSpec[] = [
  { name: 'Title', label: 'Job title' },
  ...['Department', 'Company', 'Office', 'Phone', 'MobilePhone', 'HomePhone', 'Fax'].map((name) => ({ name })),
].map((field) => ({ ...field, cleared: '' }));

/** `current`: a row of Get-User. */
export const editProfile = (current: Row): Task => ({
  label: 'Edit',
  title: 'Edit profile',
  intro: 'All colleagues see these fields in the global address list.',
  command: 'Set-User',
  ...onObject(current),
  current,
  fields: profileFields,
  done: 'Profile saved.',
});

export const changePhoto = (user: Row): Task => ({
  label: 'Choose',
  title: 'Choose photo',
  command: 'Set-UserPhoto',
  ...onObject(user),
  fields: [{ name: 'PictureData', label: 'Photo', help: 'It is cut to a square and scaled down.', isRequired: true }],
  done: 'Photo saved.',
});

export const removePhoto = (user: Row): Task => ({
  label: 'Remove',
  title: 'Remove photo',
  command: 'Remove-UserPhoto',
  ...onObject(user),
  submit: 'Remove',
  isDestructive: true,
  done: 'Photo removed.',
});
