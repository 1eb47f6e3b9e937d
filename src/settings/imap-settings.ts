/** What is set for all hosts with the role access (Set-ImapSettings). It stands in the register. */
import { neededLevel } from '../base/format-levels.ts';
import { connectionSettings } from './connection-settings.ts';
import { defaultsOf, type Settings } from './setting.ts';

export const imapSettings = {
  // After a takeover everybody may come to one host.
  ...connectionSettings(10_000, 200),
  offersScram: {
    name: 'ScramLogin',
    kind: 'truth',
    level: neededLevel.frontEndSettings,
    byDefault: false,
    description:
      'true: offers SCRAM-SHA-256 for IMAP and submission, by which no password is sent, as soon as everybody has logged in once or has got a new password, and never beside an LDAP directory. It has a price: from a stolen disk a password is guessed faster than without it. false: off, as by default.',
  },
} as const satisfies Settings;

export const defaultImapSettings = defaultsOf(imapSettings);
