/** What a copy's process must know of a protocol: how a session of it is opened, fed and ended. */
import * as v from 'valibot';
import { Problem } from '../../base/problem.ts';
import type { CopyHello } from '../../copy-api/copy-protocol.ts';
import type { Account } from '../../mailbox/account/account.ts';
import type { MailStore } from '../../store/mail-store.ts';
import type { FrontProtocol } from '../front/protocol.ts';

/** By it another copy goes on with a session. The front end keeps it, and reads no more of it than this. */
export interface ResumeState {
  /** Of what the client said to this session: so much is answered. */
  readonly heardBytes: number;
  /** So often the client was told to go on with a literal since. */
  readonly invited?: number;
  /** Behind the answer with which this comes first, the front end compresses. */
  readonly compressed?: boolean;
}

/** A session's way to its client. */
export interface SessionLink<State = ResumeState> {
  readonly account: Account;
  /** With the protocol's own fields unchecked. */
  readonly hello: CopyHello;
  /** Of the login. */
  readonly tag: string;
  /** The client said so much of what comes first to another copy, which may have carried it out. */
  readonly repeatedBytes: number;
  readonly invited: number;
  /**
   * Resolves when there is room, or the client is gone. The parts stay as they are until `taken` is called.
   * `rest`: as soon as the client has them, another copy can go on by it.
   */
  readonly send: (parts: readonly Buffer[], taken: () => void, rest?: State) => Promise<void>;
  readonly close: () => void;
  /** For a state that comes without an answer. Absent with `connectionId`: the front end cannot use one. */
  readonly onRest?: (rest: State) => void;
  /** 16 bytes, the same for the sessions that go on with this one. */
  readonly connectionId?: Buffer;
}

export interface Session {
  /** Resolves when the commands in `bytes` are answered. After it nobody looks at `bytes`. */
  feed(bytes: Buffer): Promise<void>;
  /** Ends it from our side, behind the command that is under way. */
  bye(text: string): Promise<void>;
  /** The client is gone. */
  disconnected(): void;
}

export interface SessionProtocol {
  readonly front: Pick<FrontProtocol, 'service' | 'farewell'>;
  /** Sessions work on this store from now on. */
  serve?(store: MailStore | undefined): void;
  /** `begun`: the login is answered, or the session has gone on. Problem('Malformed') */
  open(link: SessionLink): { readonly session: Session; readonly begun: Promise<void> };
}

/** What the session before this one has left. Undefined: the client has just logged in. Problem('Malformed') */
export function resumedState<T>(schema: v.GenericSchema<unknown, T>, { hello }: SessionLink): T | undefined {
  const parsed = v.safeParse(v.optional(schema), hello['resume']);
  if (parsed.success) return parsed.output;
  throw new Problem('Malformed', 'Cannot resume a session: its state is not understood');
}
