/** What a front end needs from a protocol. After the login it relays bytes without parsing them. */
import type { Clock } from '../../base/clock.ts';
import type { Logger } from '../../base/logger.ts';
import type { Channel } from '../../base/wire/network.ts';
import type { CopyFinder } from '../../copy-api/client/copy-finder.ts';
import type { CopyLanes } from '../../copy-api/client/copy-lanes.ts';
import type { CopyHello } from '../../copy-api/copy-protocol.ts';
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

/** What the front end knows about a client whose session may use other storage groups than the user's own. */
export interface SessionOrigin {
  /** The user's GUID. */
  readonly guid: string;
  readonly finders: readonly CopyFinder[];
  /** The storage group with the user's mailbox. */
  readonly home: CopyFinder;
  /** The storage group in which the session is now. */
  readonly current: () => CopyFinder;
  /** The fields that name the user to a copy of that storage group. */
  readonly helloFor: (finder: CopyFinder) => CopyHello;
  readonly lanes: CopyLanes;
  readonly clock: Clock;
  readonly logger: Logger;
}

export interface SessionRouter {
  /** Serves a channel on which the session sends requests for other storage groups. */
  serve(channel: Channel): void;
}

export interface FrontProtocol {
  /** Used for ALPN (RFC 7301) and in log lines. */
  readonly name: string;
  /** The service of a copy that runs this protocol's sessions. */
  readonly service: string;
  /** The administration command that sets the connection limits. */
  readonly settingsCommand: string;
  greeting(options: GreetingOptions): Greeting;
  /** Absent if the protocol opens only one mailbox. */
  readonly router?: (origin: SessionOrigin) => SessionRouter;
  /** The line that the server sends when it closes the connection on its own. */
  farewell(reason: string): string;
}
