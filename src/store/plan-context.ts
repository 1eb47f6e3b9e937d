/** What planners read. They turn a request into facts on the active copy, in the step that applies them. */

import type { Tally } from './database/database.ts';
import type { PlainMailboxes } from './delivery/plain-mailboxes.ts';
import type { MailboxStateQueries } from './mailbox-state-queries.ts';
import type { Queries } from './queries.ts';

/** The current state, from which changes are planned. */
export interface PlanContext {
  readonly queries: Queries;
  readonly mailboxState: MailboxStateQueries;
  readonly plain: PlainMailboxes;
  readonly tally: Readonly<Tally>;
  readonly wallMs: number;
}
