/** IMAP, as a front end sees it. */
import { IMAP_SERVICE } from '../../copy-api/copy-protocol.ts';
import type { FrontProtocol } from '../front/protocol.ts';
import { ImapGreeting, imapResponses } from './imap-greeting.ts';

export const imapProtocol: FrontProtocol = {
  name: 'imap',
  service: IMAP_SERVICE,
  settingsCommand: 'Set-ImapSettings',
  greeting: (options) => new ImapGreeting(options),
  farewell: (reason) => imapResponses.farewell(reason),
};
