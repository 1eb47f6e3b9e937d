/** What a copy's process needs from a protocol: how to open, feed and close its sessions. */
import * as v from 'valibot';
import { Problem } from '../../base/problem.ts';
import type { Channel } from '../../base/wire/network.ts';
import type { Rpc, RpcHandler } from '../../base/wire/rpc.ts';
import type { CopyHello } from '../../copy-api/copy-protocol.ts';
import type { Account } from '../../mailbox/account/account.ts';
import type { MailStore } from '../../store/mail-store.ts';
import type { FrontProtocol } from '../front/protocol.ts';

/** The state from which another copy resumes a session. The front end stores it, and reads only these fields. */
export interface ResumeState {
  /** The number of input bytes that this session has fully processed. */
  readonly heardBytes: number;
  /** The number of continuation requests (`+`) that the client has received after that point. */
  readonly invited?: number;
  /** The front end starts compressing after the first response that carries this flag. */
  readonly compressed?: boolean;
  /** The session ends here, and the front end resumes it in this storage group. No further input has been executed. */
  readonly moveTo?: string;
}

/** A session's connection to its client, through the front end. */
export interface SessionLink<State = ResumeState> {
  readonly account: Account;
  /** Its protocol-specific fields are not validated yet. */
  readonly hello: CopyHello;
  /** The tag of the login command. */
  readonly tag: string;
  /** The first `repeatedBytes` of input are replayed, and `invited` of their literals have already had a `+`. */
  readonly repeatedBytes: number;
  readonly invited: number;
  /**
   * Resolves when more can be sent, or the client has disconnected. `parts` must not change until `taken` is called.
   * `rest` is the resume state, which is valid as soon as the client has the parts.
   */
  readonly send: (parts: readonly Buffer[], taken: () => void, rest?: State) => Promise<void>;
  readonly close: () => void;
  /** Sends a state without a response. */
  readonly onRest: (rest: State) => void;
  /** 16 bytes that identify the client's connection across failovers. */
  readonly connectionId: Buffer;
  /** Opens a channel for requests to the front end, one at a time. Absent if the session stays in its storage group. */
  readonly connect?: ((handlers: Readonly<Record<string, RpcHandler>>) => Promise<Rpc>) | undefined;
}

export interface Session {
  /** Resolves when the commands in `bytes` have their responses. The buffer may then be reused. */
  feed(bytes: Buffer): Promise<void>;
  /** Closes the session after the current command. */
  bye(text: string): Promise<void>;
  disconnected(): void;
}

export interface SessionProtocol {
  readonly front: Pick<FrontProtocol, 'service' | 'farewell'>;
  /** New sessions use this store. */
  serve?(store: MailStore | undefined): void;
  /** Responds to the requests that a front end passes on from the user's session in another storage group. */
  serveRequests?(channel: Channel, account: Account, onClose: () => void): void;
  /** `begun` resolves after the login response or the resume. Problem('Malformed') */
  open(link: SessionLink): { readonly session: Session; readonly begun: Promise<void> };
}

/** The previous session's state, or undefined after a fresh login. Problem('Malformed') */
export function resumedState<T>(schema: v.GenericSchema<unknown, T>, { hello }: SessionLink): T | undefined {
  const parsed = v.safeParse(v.optional(schema), hello['resume']);
  if (parsed.success) return parsed.output;
  throw new Problem('Malformed', 'Cannot resume a session: its state is not understood');
}
