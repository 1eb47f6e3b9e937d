/** ManageSieve before a login (RFC 5804 2.1 to 2.4). */

import { MANAGESIEVE_SERVICE } from '../../copy-api/copy-protocol.ts';
import { LoginGreeting } from '../front/login-greeting.ts';
import type { FrontProtocol, GreetingOptions } from '../front/protocol.ts';
import { manageSieveLimits } from '../limits.ts';
import { type SieveCommand, SieveCommandReader, shapeOf } from './command-reader.ts';
import { capabilities, manageSieveResponses, noop, response } from './responses.ts';

/** The protocol has no tags. */
const TAG = '*';

export class ManageSieveGreeting extends LoginGreeting {
  protected readonly input = new SieveCommandReader(manageSieveLimits.beforeLogin);

  constructor(options: GreetingOptions) {
    super(options, manageSieveResponses);
  }

  /** The capabilities are also sent unsolicited after STARTTLS. */
  protected firstWords(): string {
    return capabilities(this.offer);
  }

  protected readResponse(): { readonly response: string } | 'tooLong' | undefined {
    const line = this.input.next();
    if (line === undefined) return undefined;
    if (line.fault === 'outOfStep') return 'tooLong';
    const isString = line.fault === undefined && shapeOf(line) === ' s';
    // Anything but a string cancels the authentication.
    return { response: isString ? String(line.arguments[0]) : '*' };
  }

  protected readCommand(): boolean {
    const command = this.input.next();
    if (command === undefined) return false;
    // No command is called PROXY, so the name alone identifies that protocol. Its second word is not parsed here.
    if (this.endsAsForeign(command.name, 'UNKNOWN')) return true;
    if (command.fault === 'outOfStep') this.bye('The command is too long');
    else this.#dispatch(command);
    return true;
  }

  #dispatch(command: SieveCommand): void {
    const [first, second] = command.arguments;
    switch (command.fault ?? shapeOf(command)) {
      case 'CAPABILITY':
        return this.send(this.firstWords());
      case 'NOOP':
      case 'NOOP s':
        return this.send(noop(first));
      case 'STARTTLS':
        return this.startTls(TAG);
      case 'AUTHENTICATE s':
      case 'AUTHENTICATE ss':
        return this.beginSasl(TAG, String(first).toUpperCase(), second?.toString());
      case 'LOGOUT':
        this.send(response('OK', 'Goodbye'));
        return this.close();
      default:
        return this.bad(TAG, 'Unknown command, wrong arguments, or not allowed before login');
    }
  }
}

export const manageSieveProtocol: FrontProtocol = {
  name: 'managesieve',
  service: MANAGESIEVE_SERVICE,
  settingsCommand: 'Set-ManageSieveSettings',
  greeting: (options) => new ManageSieveGreeting(options),
  farewell: (reason) => manageSieveResponses.farewell(reason),
};
