/** The settings of the spam quarantine (Set-ContentFilterConfig). */
import type { Identified } from '../transit/recipient-reference.ts';
import type { PolicyPart } from './policy-part.ts';

export interface ContentFilterConfig {
  /** Its address is the one that it had when it was chosen. */
  readonly mailbox: Identified | null;
  /** The GUIDs of earlier quarantine mailboxes, whose messages can still be released. */
  readonly formerGuids: readonly string[];
  /** Whether mail that the spam filter would file into Junk is held too. */
  readonly holdsJunk: boolean;
  readonly retentionDays: number;
}

export const contentFilterPart: PolicyPart<ContentFilterConfig> = {
  name: 'content-filter',
  empty: { mailbox: null, formerGuids: [], holdsJunk: false, retentionDays: 30 },
};
