/** A mock of Microsoft's token endpoint and of Exchange Online's IMAP service, with a clock that pauses advance. */
import { createServer as createHttpServer } from 'node:http';
import { type AddressInfo, createServer, type Server, type Socket } from 'node:net';
import { createInterface } from 'node:readline';
import { text } from 'node:stream/consumers';
import type { TestContext } from 'node:test';
import type { Clock } from '../../../base/clock.ts';
import { HOUR_MS } from '../../../base/units.ts';

export const SECRET = 'se~cret/+value';

export const placeholder = (uid: number): string =>
  `From: Microsoft Exchange Server\r\nSubject: Retrieval using the IMAP4 protocol failed for the following message: ${uid}\r\n\r\nx\r\n`;

export class ExchangeOnline {
  nowMs = 0;
  /** The time that each fetched message takes. */
  messageMs = 0;
  /** How long the IMAP service accepts a token. The endpoint always states an hour. */
  tokenLifeMs = HOUR_MS;
  readonly pausesMs: number[] = [];
  readonly clock: Clock = {
    monotonicMs: () => this.nowMs,
    wallMs: () => this.nowMs,
    after: (delayMs, fire) => {
      if (delayMs > 0) this.pausesMs.push(delayMs);
      this.nowMs += delayMs;
      const immediate = setImmediate(fire);
      return () => clearImmediate(immediate);
    },
  };
  /** When each token was issued. */
  readonly tokens = new Map<string, number>();
  /** The statuses with which the next token requests fail. */
  readonly tokenFailures: number[] = [];
  readonly sentUids: number[] = [];
  expiredSessions = 0;
  /** The folder of the last EXAMINE. */
  examined = '';
  /** Called before each command, and before each message as `MESSAGE`. A result ends the command. */
  interrupt: (verb: string) => string | undefined = () => undefined;
  readonly #folders: Readonly<Record<string, readonly string[]>>;

  constructor(folders: Readonly<Record<string, readonly string[]>>) {
    this.#folders = folders;
  }

  async listen(context: TestContext): Promise<{ port: number; tokenEndpoint: string }> {
    const portOf = async (server: Server): Promise<number> => {
      await new Promise<void>((resolve) => server.listen(0, '127.0.0.1', resolve));
      context.after(() => server.close());
      return (server.address() as AddressInfo).port;
    };
    const endpoint = createHttpServer((request, response) => {
      void text(request).then((body) => {
        const [status, json] = this.#grant(new URLSearchParams(body));
        response.writeHead(status, status === 429 ? { 'retry-after': '40' } : {}).end(JSON.stringify(json));
      });
    });
    const port = await portOf(
      createServer({ noDelay: true }, (socket) => this.#serve(socket.on('error', () => undefined))),
    );
    return { port, tokenEndpoint: `http://127.0.0.1:${await portOf(endpoint)}/tenant/oauth2/v2.0/token` };
  }

  #grant(form: URLSearchParams): [number, object] {
    const failure = this.tokenFailures.shift();
    if (failure !== undefined) return [failure, { error: 'temporarily_unavailable' }];
    const secret = form.get('client_secret');
    if (secret !== SECRET || form.get('grant_type') !== 'client_credentials')
      return [401, { error: 'invalid_client', error_description: `AADSTS7000215: Invalid client secret ${secret}.` }];
    const token = `token-${this.tokens.size}`;
    this.tokens.set(token, this.nowMs);
    return [200, { token_type: 'Bearer', expires_in: 3599, access_token: token }];
  }

  #serve(socket: Socket): void {
    const session = { endsMs: Infinity, user: '', open: [] as readonly string[] };
    const say = (line: string) => socket.write(`* ${line}\r\n`);
    const interruption = (verb: string): string | undefined => {
      if (this.nowMs < session.endsMs) return this.interrupt(verb);
      this.expiredSessions += 1;
      return 'BYE Session invalidated - AccessTokenExpired';
    };
    const answer = (verb: string, words: string): string | undefined => {
      if (verb === 'CAPABILITY') say('CAPABILITY IMAP4 IMAP4rev1 AUTH=PLAIN AUTH=XOAUTH2 SASL-IR NAMESPACE');
      else if (verb === 'AUTHENTICATE') {
        const login = Buffer.from(words.split(' ')[1] ?? '', 'base64').toString();
        const [user = '', token = ''] = login.split('\x01').map((field) => field.replace(/^\w+=(Bearer )?/, ''));
        const endsMs = (this.tokens.get(token) ?? -Infinity) + this.tokenLifeMs;
        if (endsMs <= this.nowMs || user.startsWith('unknown')) return `NO AUTHENTICATE failed for ${token}.`;
        Object.assign(session, { user, endsMs });
      } else if (session.user.startsWith('closed')) return 'BAD User is authenticated but not connected.';
      else if (verb === 'NAMESPACE') say('NAMESPACE (("" "/")) NIL NIL');
      else if (verb === 'LIST') for (const name of Object.keys(this.#folders)) say(`LIST () "/" "${name}"`);
      else if (verb === 'EXAMINE') {
        session.open = this.#folders[this.examined] ?? [];
        say(`${session.open.length} EXISTS\r\n* OK [UIDVALIDITY 14] UIDVALIDITY value`);
      } else if (verb === 'FETCH') return this.#fetch(session.open, words, say, interruption);
      return undefined;
    };
    say('OK The Microsoft Exchange IMAP4 service is ready.');
    createInterface({ input: socket })
      .on('error', () => undefined)
      .on('line', (line) => {
        const [, tag, verb = '', words = ''] = /^(\S+) (?:UID )?(\S+) ?(.*)$/.exec(line) ?? [];
        if (verb === 'EXAMINE') this.examined = words.replaceAll('"', '');
        const end = interruption(verb) ?? answer(verb, words) ?? 'OK completed.';
        if (end.startsWith('BYE')) socket.end(`* ${end}\r\n`);
        // Exchange can write this one without a tag.
        else if (end.startsWith('Server')) socket.end(`${end}\r\n`);
        else if (end.includes('\r\n* BYE')) socket.end(`${tag} ${end}\r\n`);
        else socket.write(`${tag} ${end}\r\n`);
      });
  }

  #fetch(
    messages: readonly string[],
    words: string,
    say: (line: string) => void,
    interruption: (verb: string) => string | undefined,
  ): string | undefined {
    const [set = ''] = words.split(' ');
    for (const [index, message] of messages.entries()) {
      const uid = index + 1;
      if (set === '1:*') say(`${uid} FETCH (UID ${uid} FLAGS ())`);
      if (!set.split(',').includes(String(uid))) continue;
      const end = interruption('MESSAGE');
      if (end !== undefined) return end;
      this.nowMs += this.messageMs;
      this.sentUids.push(uid);
      say(`${uid} FETCH (UID ${uid} FLAGS () BODY[] {${message.length}}\r\n${message})`);
    }
    return undefined;
  }
}
