/** The port for sender authentication (SPF, DKIM, DMARC) of incoming mail. */

import type { AuthorCheck } from '../policy/sender-filter.ts';
import type { HeldMessage } from './received-bytes.ts';

export interface ReceivedMessage extends HeldMessage {
  /** The envelope sender; '' for the null sender. */
  readonly sender: string;
  readonly clientAddress: string;
  /** As it has said in EHLO. */
  readonly clientName: string;
  /** The client has logged in, so its sender needs no authentication. */
  readonly isSubmitted: boolean;
}

export interface CheckedMessage {
  /** In place of those that were given: without what they falsely say in our name. */
  readonly bytes: Buffer;
  /** The value of the field Authentication-Results; undefined when nothing was looked for. */
  readonly results: string | undefined;
  /** Absent if the checks did not run, or did not finish. */
  readonly author?: AuthorCheck | undefined;
}

export interface SenderChecks {
  /** Within seconds, whatever DNS does. Never rejects. */
  check(message: ReceivedMessage): Promise<CheckedMessage>;
}
