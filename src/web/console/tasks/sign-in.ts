/** Tasks for the second factor and for single sign-on by OpenID Connect. */
import type { Row } from '../../../admin/command.ts';
import { onObject, type Task } from '../task.ts';

export const editWebLogin = (user: Row): Task => ({
  label: 'Edit',
  title: 'Edit web login',
  command: 'Set-Mailbox',
  ...onObject(user),
  current: user,
  fields: [
    {
      name: 'RequireSecondFactor',
      label: 'Require a second factor',
      help: 'Mail clients then need app passwords. The account policy can require it for all users.',
    },
  ],
  done: 'Web login saved.',
});

export const resetSecondFactor = (user: Row): Task => ({
  label: 'Reset second factor',
  intro: 'Removes the authenticator app and the recovery codes, and ends web sessions. Check who is asking first.',
  command: 'Reset-SecondFactor',
  ...onObject(user),
  submit: 'Reset',
  isDestructive: true,
  done: 'Second factor reset.',
});

export const resetOpenIdLink = (user: Row): Task => ({
  label: 'Reset OpenID link',
  intro: "The next login through the identity provider with this user's address links the mailbox again.",
  command: 'Reset-OpenIdLink',
  ...onObject(user),
  submit: 'Reset',
  isDestructive: true,
  done: 'OpenID link reset.',
});

export const editProvider = (current?: Row): Task => ({
  label: current ? 'Edit' : 'Set up',
  title: current ? 'Edit single sign-on' : 'Set up single sign-on',
  intro:
    "Register a confidential client at your OpenID Connect provider. Its redirect URI is the URL of the users' page, such as https://mail.example.org/.",
  command: 'Set-OpenIdProvider',
  ...(current && { current }),
  fields: [
    { name: 'Issuer', label: 'Issuer URL', isRequired: true },
    {
      name: 'ClientId',
      label: 'Client ID',
      isRequired: true,
      ...(current && { help: "At Entra ID and ADFS, another ID breaks the users' existing links." }),
    },
    { name: 'ClientSecret', label: 'Client secret', isRequired: !current },
    { name: 'Domains', isRequired: true },
    { name: 'DisplayName', label: 'Name on the button' },
    {
      name: 'AddressClaim',
      label: 'Address claim',
      help: 'Default: email. Name another only if users cannot edit it.',
    },
    {
      name: 'TrustAddress',
      label: 'Trust addresses that are not verified',
      help: 'Only if users can neither edit their address at the provider nor register there.',
    },
    { name: 'TrustSecondFactor', label: 'The provider enforces a second factor' },
  ],
  done: 'Single sign-on saved.',
});

export const removeProvider = (): Task => ({
  label: 'Remove single sign-on',
  intro: 'Its sessions stop working, and users without a password can no longer log in.',
  command: 'Remove-OpenIdProvider',
  submit: 'Remove',
  isDestructive: true,
  done: 'Single sign-on removed.',
});
