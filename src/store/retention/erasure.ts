/**
 * Erases mailboxes (Remove-Mailbox -Permanent). One record makes the erasure final. The active copy then deletes the
 * rows in slices, and its successor continues after a failover. The last record raises `erasedLsn` on every copy that
 * replays it, and each then wipes its own files: maintenance/wipe-packs.ts, maintenance/wipe-pages.ts, and a new
 * content index.
 */

import type { BackgroundJob } from '../../base/async/background-runner.ts';
import { Problem } from '../../base/problem.ts';
import type { ChangePort } from '../change-port.ts';
import type { Fact } from '../facts.ts';
import { PROMPTLY_ERASED_SLICES } from '../limits.ts';
import type { PlanContext } from '../plan-context.ts';
import { planMailboxRemoval } from '../recipients/plan-removal.ts';
import { ARRIVING, MOVED_TO, recipientAnnotation } from '../recipients/recipient-annotations.ts';
import { removalOf } from '../sharing/folder-rights.ts';
import type { FormerMailbox } from './former-mailboxes.ts';
import { planEndOfMailbox } from './plan-retention.ts';

/**
 * What a storage group has of a mailbox. `home`: in use or removed. `moving`: a move's source or unfinished target.
 * `rights`: only what others have shared with it, which names its address.
 */
type Presence = 'home' | 'moving' | 'purged' | 'rights' | 'erased' | 'none';

export class Erasure implements BackgroundJob {
  readonly name = 'erasure';
  readonly #port: ChangePort;
  /** True at first, because an earlier activation may have left rows. */
  #mayHaveRows = true;

  constructor(port: ChangePort) {
    this.#port = port;
  }

  presenceOf(guid: string): Presence {
    const { queries, mailboxState } = this.#port.state();
    if (queries.former.isErased(guid)) return 'erased';
    const found = queries.mailboxByGuid(guid);
    if (found === undefined && queries.former.withGuid(guid).length > 0) return 'purged';
    if (found === undefined) return mailboxState.granted.heldBy(guid).length > 0 ? 'rights' : 'none';
    if (queries.recipients.isGroup(found.mailbox.id)) return 'none';
    return found.isRemoved && queries.recipients.moveOf(found.mailbox.id).storageGroup !== undefined
      ? 'moving'
      : 'home';
  }

  /** One entry for each erased mailbox: this one, or with null the latest. */
  list(guid: string | null, limit: number): (FormerMailbox & { readonly erasedMs: number })[] {
    const { former } = this.#port.state().queries;
    const rows = guid === null ? former.latestErased(limit) : former.withGuid(guid);
    const lastStays = new Map(rows.map((row) => [row.guid, row])).values();
    return [...lastStays].flatMap(({ erasedMs, ...row }) => (erasedMs === null ? [] : { ...row, erasedMs }));
  }

  /**
   * Can be repeated. `isHome` is what the caller has seen: only the home knows about a hold, so a move in between must
   * not go unnoticed. Problem('MailboxOnHold' | 'MailboxNotFound')
   */
  async erase(guid: string, isHome: boolean): Promise<void> {
    await this.#port.change((state) => {
      const presence = this.presenceOf(guid);
      if (presence === 'erased') return;
      if (presence === 'none' || isHome !== (presence === 'home'))
        throw new Problem('MailboxNotFound', `Cannot erase mailbox ${guid}: it has just moved. Run the command again.`);
      this.#port.record(planErasure(state, guid));
    });
    this.#mayHaveRows = true;
    for (let slices = 0; slices < PROMPTLY_ERASED_SLICES && this.#mayHaveRows; slices++) {
      if (slices > 0) await this.#port.yieldTurn();
      await this.run();
    }
  }

  dueMs(): number {
    return this.#mayHaveRows ? 0 : Infinity;
  }

  /** Deletes one slice of an erased mailbox's rows. */
  run(): Promise<void> {
    return this.#port.change((state) => {
      const [mailboxId] = state.queries.former.erasingIds();
      if (mailboxId === undefined) this.#mayHaveRows = false;
      else this.#port.record(planEndOfMailbox(state, mailboxId).facts);
    });
  }
}

/** If a failover keeps only the first records, the mailbox is merely removed, and the command was not acknowledged. */
function planErasure(state: PlanContext, guid: string): Fact[] {
  const found = state.queries.mailboxByGuid(guid);
  const mailboxId = found?.mailbox.id ?? 0;
  const erased: Fact = { type: 'MailboxErased', mailboxId, guid, erasedMs: Math.floor(state.wallMs) };
  if (found === undefined) return [...state.mailboxState.granted.heldBy(guid).map(removalOf), erased];
  if (!found.isRemoved) return [...planMailboxRemoval(state, mailboxId), erased];
  return [erased, recipientAnnotation(mailboxId, { [ARRIVING]: null, [MOVED_TO]: null })];
}
