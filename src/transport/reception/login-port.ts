/** How the reception has logins checked, and learns that their accounts have changed. */
import type { CurrentAddresses } from '../../directory/login/own-addresses.ts';

interface LoginMailbox {
  readonly mailboxId: number;
  readonly address: string;
  readonly storageGroup: string;
  /** Absent below format level 7. */
  readonly guid?: string | undefined;
  /** Further addresses of the same mailbox, if it has some. */
  readonly others?: readonly string[] | undefined;
}

/** `delegate`: who has logged in, where the name was that of another one's mailbox too. */
export type LoginOutcome =
  | (LoginMailbox & { readonly outcome: 'ok'; readonly delegate?: LoginMailbox | undefined })
  | { readonly outcome: 'wrong' | 'unavailable' };

/** A login in several steps, in which no password is sent. What is said in it is without its base64. */
export interface LoginExchange {
  next(message: string): Promise<{ readonly outcome: 'challenge'; readonly message: string } | LoginOutcome>;
}

export interface LoginPort {
  (request: {
    user: string;
    authorizationId?: string | undefined;
    password: string;
    remoteAddress: string;
  }): Promise<LoginOutcome>;
  /** Absent: never. */
  readonly scram?: { isOffered(): boolean; begin(remoteAddress: string): LoginExchange } | undefined;
  /** Calls `end` when the account of this very outcome has changed. Returns the undo. */
  readonly watch?: ((login: LoginOutcome, end: () => void) => () => void) | undefined;
  /** The addresses that the user of this very outcome has now. Absent: they stay as at the login. */
  readonly addresses?: ((login: LoginOutcome) => Promise<CurrentAddresses>) | undefined;
}
