/** IMAP before login (RFC 3501 6.1, 6.2). The protocol-independent part is in front/login-greeting.ts. */

import { assert } from '../../base/assert.ts';
import { IMAP_SERVICE } from '../../copy-api/copy-protocol.ts';
import { LoginGreeting, type LoginResponses, type Refusal } from '../front/login-greeting.ts';
import type { FrontProtocol, GreetingOptions } from '../front/protocol.ts';
import type { GreetingLimits } from '../limits.ts';
import { capabilitiesBeforeLogin } from './capability.ts';
import { RemoteRouter } from './remote/router.ts';
import { idResponse, parseId } from './syntax/id.ts';
import { ArgumentReader } from './wire/arguments.ts';
import { CommandReader } from './wire/command-reader.ts';
import { tagged, untagged } from './wire/print.ts';
import { type Command, ImapSyntaxError } from './wire/token.ts';

/** RFC 5530. */
const codes: Readonly<Record<Exclude<Refusal, 'bad'>, string>> = {
  wrong: 'AUTHENTICATIONFAILED',
  disabled: 'CONTACTADMIN',
  temporary: 'UNAVAILABLE',
  mechanism: 'CANNOT',
  needsTls: 'PRIVACYREQUIRED',
};

const imapResponses: LoginResponses = {
  ok: (tag, text) => tagged(tag, 'OK', text),
  refusal: (tag, why, text) => (why === 'bad' ? tagged(tag, 'BAD', text) : tagged(tag, 'NO', text, codes[why])),
  challenge: (base64) => `+ ${base64}\r\n`,
  farewell: (reason) => untagged('BYE', reason),
};

export class ImapGreeting extends LoginGreeting {
  protected readonly input: CommandReader;

  constructor(options: GreetingOptions & { readonly limits?: GreetingLimits }) {
    super(options, imapResponses);
    this.input = new CommandReader(this.limits.command);
  }

  protected firstWords(afterTls: boolean): string {
    return afterTls ? '' : untagged('OK', 'Holdfast ready', `CAPABILITY ${this.#capabilities()}`);
  }

  protected readResponse(): { readonly response: string } | 'tooLong' | undefined {
    const line = this.input.nextRawLine(this.limits.saslLineBytes);
    return line === undefined || line === 'tooLong' ? line : { response: line.toString('latin1') };
  }

  protected readCommand(): boolean {
    const event = this.input.next();
    switch (event?.type) {
      case undefined:
        return false;
      case 'continuation':
        this.send('+ Go on\r\n');
        this.input.acceptLiteral();
        return true;
      case 'upload':
      case 'piece':
        assert(false, 'Before a login no literal is a message');
        return false;
      case 'refused':
        this.send(tagged(event.tag ?? '*', event.status, event.text, event.code));
        if (event.fatal) this.bye('Protocol synchronisation lost');
        else this.countBad();
        return true;
      case 'command':
        this.#onCommand(event.command);
        return true;
    }
  }

  #onCommand(command: Command): void {
    if (this.endsAsForeign(command.tag, command.name)) return;
    try {
      this.#dispatch(command, new ArgumentReader(command.arguments));
    } catch (error) {
      if (!(error instanceof ImapSyntaxError)) throw error;
      this.bad(command.tag, error.message);
    }
  }

  #dispatch({ tag, name }: Command, args: ArgumentReader): void {
    const completed = (): string => tagged(tag, 'OK', `${name} completed`);
    switch (name) {
      case 'CAPABILITY':
        args.end();
        return this.send(untagged('CAPABILITY', this.#capabilities()) + completed());
      case 'NOOP':
        args.end();
        return this.send(completed());
      case 'ID':
        parseId(args);
        return this.send(idResponse() + completed());
      case 'LOGOUT':
        args.end();
        this.send(untagged('BYE', 'Logging out') + completed());
        return this.close();
      case 'STARTTLS':
        args.end();
        return this.startTls(tag);
      case 'LOGIN':
        return this.#onLogin(tag, args);
      case 'AUTHENTICATE':
        return this.#onAuthenticate(tag, args);
      default:
        return this.bad(tag, 'Unknown command, or not allowed before login');
    }
  }

  #onLogin(tag: string, args: ArgumentReader): void {
    const user = args.astring();
    const password = args.astring();
    args.end();
    this.login(tag, user, password);
  }

  /** RFC 3501 6.2.2, with the initial response of RFC 4959. */
  #onAuthenticate(tag: string, args: ArgumentReader): void {
    const mechanism = args.keyword();
    const initial = args.atEnd ? undefined : args.word();
    args.end();
    this.beginSasl(tag, mechanism, initial);
  }

  #capabilities(): string {
    const { startTls, mechanisms } = this.offer;
    return capabilitiesBeforeLogin({ startTls, login: mechanisms.length > 0, scram: mechanisms.length > 1 });
  }
}

export const imapProtocol: FrontProtocol = {
  name: 'imap',
  service: IMAP_SERVICE,
  settingsCommand: 'Set-ImapSettings',
  greeting: (options) => new ImapGreeting(options),
  router: (origin) => new RemoteRouter(origin),
  farewell: (reason) => imapResponses.farewell(reason),
};
