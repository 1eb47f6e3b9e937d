/** ManageSieve, as a front end sees it. */
import { MANAGESIEVE_SERVICE } from '../../copy-api/copy-protocol.ts';
import type { FrontProtocol } from '../front/protocol.ts';
import { ManageSieveGreeting } from './managesieve-greeting.ts';
import { manageSieveResponses } from './responses.ts';

export const manageSieveProtocol: FrontProtocol = {
  name: 'managesieve',
  service: MANAGESIEVE_SERVICE,
  settingsCommand: 'Set-ManageSieveSettings',
  greeting: (options) => new ManageSieveGreeting(options),
  farewell: (reason) => manageSieveResponses.farewell(reason),
};
