/** What a front end needs from a protocol. After the login it relays bytes without parsing them. */
import type { PlainCredentials } from './sasl-plain.ts';

export type GreetingEffect =
  | { readonly type: 'send'; readonly bytes: Buffer }
  /** Earlier output is sent as plaintext, and then the handshake starts. No plaintext input is left over. */
  | { readonly type: 'startTls' }
  | ({ readonly type: 'authenticate'; readonly tag: string } & PlainCredentials)
  /** One message of a SCRAM exchange. */
  | { readonly type: 'exchange'; readonly message: string; readonly isFirst: boolean }
  | { readonly type: 'close' };

export interface GreetingOptions {
  /** Whether TLS is already active. */
  readonly secure: boolean;
  readonly startTls: boolean;
  /** Accepts passwords without TLS, for loopback only. */
  readonly allowPlaintext: boolean;
  readonly offersScram?: () => boolean;
}

export interface LoginHandover {
  /** The tag of the login command, to which the session responds. */
  readonly tag: string;
  /** Bytes that the client pipelined after its login. */
  readonly rest: Buffer;
}

/**
 * The dialogue before login. It takes bytes and returns effects, which the caller applies in order:
 *
 *     greet() ──► feed(bytes) ──► send · close
 *                             ├─► startTls      carried out, then tlsStarted()
 *                             ├─► authenticate  carried out, then refused(...) or handOver()
 *                             └─► exchange      the same, or challenge(...), after which the client sends more
 */
export interface Greeting {
  greet(): readonly GreetingEffect[];
  feed(bytes: Buffer): readonly GreetingEffect[];
  tlsStarted(): readonly GreetingEffect[];
  refused(reason: 'wrong' | 'disabled' | 'temporary'): readonly GreetingEffect[];
  challenge(message: string): readonly GreetingEffect[];
  handOver(): LoginHandover;
}

export interface FrontProtocol {
  /** Used for ALPN (RFC 7301) and in log lines. */
  readonly name: string;
  /** The service of a copy that runs this protocol's sessions. */
  readonly service: string;
  /** The administration command that sets the connection limits. */
  readonly settingsCommand: string;
  greeting(options: GreetingOptions): Greeting;
  /** The line that the server sends when it closes the connection on its own. */
  farewell(reason: string): string;
}
