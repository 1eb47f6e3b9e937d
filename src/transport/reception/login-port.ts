/** How the reception has logins checked, and learns that their accounts have changed. */

export type LoginOutcome =
  | {
      readonly outcome: 'ok';
      readonly mailboxId: number;
      readonly address: string;
      readonly storageGroup: string;
      /** Further addresses of the same mailbox, if it has some. */
      readonly others?: readonly string[] | undefined;
    }
  | { readonly outcome: 'wrong' | 'unavailable' };

/** A login in several steps, in which no password is sent. What is said in it is without its base64. */
export interface LoginExchange {
  next(message: string): Promise<{ readonly outcome: 'challenge'; readonly message: string } | LoginOutcome>;
}

export interface LoginPort {
  (request: { user: string; password: string; remoteAddress: string }): Promise<LoginOutcome>;
  /** Absent: never. */
  readonly scram?: { isOffered(): boolean; begin(remoteAddress: string): LoginExchange } | undefined;
  /** Calls `end` when the account of this very outcome has changed. Returns the undo. */
  readonly watch?: ((login: LoginOutcome, end: () => void) => () => void) | undefined;
}
