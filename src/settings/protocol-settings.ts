/** The protocols that one user may log in with (Set-CASMailbox). They are stored like mailbox-settings.ts. */
import type { Settings, ValuesOf } from './setting.ts';

const common = { kind: 'truth', byDefault: true } as const;

export const protocolSettings = {
  isImapEnabled: { ...common, name: 'ImapEnabled', description: 'Whether IMAP logins are allowed.' },
  isPopEnabled: {
    ...common,
    name: 'PopEnabled',
    description: 'Whether POP3 logins are allowed, while Set-PopSettings has POP3 turned on.',
  },
  isManageSieveEnabled: {
    ...common,
    name: 'ManageSieveEnabled',
    description: 'Whether ManageSieve logins are allowed. Existing rules run either way.',
  },
  isJmapEnabled: {
    ...common,
    name: 'JmapEnabled',
    description: 'Whether JMAP and webmail are allowed. The settings on the self-service page work either way.',
  },
  isDavEnabled: {
    ...common,
    name: 'DavEnabled',
    description: "Whether CalDAV and CardDAV are allowed. The webmail's calendar and contacts work either way.",
  },
  isSmtpDisabled: {
    ...common,
    name: 'SmtpClientAuthenticationDisabled',
    byDefault: false,
    description: 'Whether SMTP logins are refused, so that the user cannot submit mail.',
  },
} as const satisfies Settings;

export type ProtocolSettings = ValuesOf<typeof protocolSettings>;
export type LoginProtocol = 'IMAP' | 'POP3' | 'ManageSieve' | 'JMAP' | 'DAV' | 'SMTP';

export function disabledProtocolsOf(settings: Partial<ProtocolSettings>): readonly LoginProtocol[] {
  const disabled: LoginProtocol[] = [];
  if (settings.isImapEnabled === false) disabled.push('IMAP');
  if (settings.isPopEnabled === false) disabled.push('POP3');
  if (settings.isManageSieveEnabled === false) disabled.push('ManageSieve');
  if (settings.isJmapEnabled === false) disabled.push('JMAP');
  if (settings.isDavEnabled === false) disabled.push('DAV');
  if (settings.isSmtpDisabled === true) disabled.push('SMTP');
  return disabled;
}
