/** POP3, as a front end sees it. */
import { POP3_SERVICE } from '../../copy-api/copy-protocol.ts';
import type { FrontProtocol } from '../front/protocol.ts';
import { Pop3Greeting } from './pop3-greeting.ts';
import { pop3Responses } from './responses.ts';

export const pop3Protocol: FrontProtocol = {
  name: 'pop3',
  service: POP3_SERVICE,
  settingsCommand: 'Set-PopSettings',
  greeting: (options) => new Pop3Greeting(options),
  farewell: (reason) => pop3Responses.farewell(reason),
};
