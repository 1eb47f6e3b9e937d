/** The outcome of a login, by any mechanism. */

import type { NamedMailbox } from './login-mailbox.ts';

/** The inherited fields name the mailbox that is opened. */
export interface AcceptedLogin extends NamedMailbox {
  readonly outcome: 'ok';
  /** The user who logged in, if not the owner. A delegate may change the mail, but not the account. */
  readonly delegate?: NamedMailbox | undefined;
  /** The delegate may only read. */
  readonly isReadOnly?: boolean | undefined;
  /** The name of the app password, if the login used one. */
  readonly appPassword?: string | undefined;
}

/** `disabled`: the credentials are right, but the protocol is turned off for the user or the mailbox. */
export type LoginResult = AcceptedLogin | RefusedLogin;

export interface RefusedLogin {
  readonly outcome: 'wrong' | 'unavailable' | 'disabled';
  /** With `unavailable`, after which a client keeps its password: too many wrong ones have come from its address. */
  readonly isLimited?: true;
}

/** For the protocols that can tell a person why. */
export const TOO_MANY_GUESSES = 'too many wrong passwords have come from your network. Try again in 15 minutes';
