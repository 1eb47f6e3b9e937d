/** The IMAP settings of all access hosts (Set-ImapSettings). They are stored in the register. */
import { connectionSettings } from './connection-settings.ts';
import { defaultsOf, type Settings } from './setting.ts';

export const imapSettings = {
  // After a failover, all users may connect to one host. An office behind NAT has one address.
  ...connectionSettings(50_000, 5_000),
  offersScram: {
    name: 'ScramLogin',
    kind: 'truth',
    byDefault: false,
    description:
      'true: offers SCRAM-SHA-256, which sends no password, for IMAP, POP3, ManageSieve and submission, once every user has logged in or got a new password; never with an LDAP directory. The drawback: passwords are faster to crack from a stolen disk. false (default): off.',
  },
} as const satisfies Settings;

export const defaultImapSettings = defaultsOf(imapSettings);
