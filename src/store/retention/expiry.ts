/**
 * Enforces age limits on the active copy. An expired message is removed as if its user had expunged it, so it stays
 * recoverable for a time, and a hold keeps it. The position of a pass is not stored: a failover starts a new one.
 */

import type { YieldTurn } from '../../base/async/turns.ts';
import { isMailFolder } from '../../mail/collection-names.ts';
import { QUARANTINE_FOLDER } from '../../mail/mailbox-name.ts';
import { ageLimitFor, ageLimitSettings } from '../../settings/mailbox-settings.ts';
import { UNLIMITED } from '../../settings/setting.ts';
import type { ChangePort } from '../change-port.ts';
import type { Period } from '../database/passed-time.ts';
import { runsOf } from '../database/uid-ranges.ts';
import { CHANGE_SLICE_MESSAGES, EXPIRY_INTERVAL_MS, PERIOD_PRECISION } from '../limits.ts';
import type { Folder } from '../mail-types.ts';
import { ALL_MAILBOXES } from '../mailbox-state.ts';
import { planRemoval } from '../messages/plan-messages.ts';
import type { PlanContext } from '../plan-context.ts';

const LIMIT_NAMES = [...Object.keys(ageLimitSettings), 'quarantineAgeLimitMs'];

interface Pass {
  mailboxId: number;
  /** The folders of that mailbox that are still to be checked. */
  folderIds: number[];
}

export class Expiry {
  readonly #port: ChangePort;
  #pass: Pass | undefined;
  #dueAtServedMs = 0;

  constructor(port: ChangePort) {
    this.#port = port;
  }

  /** Finishes an interrupted pass, or makes one that is due. Returns the number of expired messages. */
  async run(periods: readonly Period[], servedMs: number, step?: YieldTurn): Promise<number> {
    if (this.#pass === undefined && servedMs >= this.#dueAtServedMs) {
      this.#pass = { mailboxId: ALL_MAILBOXES, folderIds: [] };
      this.#dueAtServedMs = servedMs + EXPIRY_INTERVAL_MS;
    }
    let expired = 0;
    while (this.#pass !== undefined) {
      const pass = this.#pass;
      expired += await this.#port.change((state) => this.#checkNext(state, periods, pass));
      await step?.();
    }
    return expired;
  }

  #checkNext(state: PlanContext, periods: readonly Period[], pass: Pass): number {
    const folderId = pass.folderIds.at(-1);
    if (folderId === undefined) {
      this.#pass = nextMailbox(state, pass.mailboxId);
      return 0;
    }
    const folder = state.queries.folderById(folderId);
    const expired = folder === undefined ? 0 : this.#expire(state, periods, folder);
    if (expired === 0) pass.folderIds.pop();
    return expired;
  }

  /** Removes one slice. If nothing has expired, it marks the age of new messages instead. */
  #expire(state: PlanContext, periods: readonly Period[], folder: Folder): number {
    const { queries } = state;
    const limitMs = ageLimitOf(state, folder);
    if (limitMs === UNLIMITED || folder.messageCount === 0) return 0;
    const marks = queries.ages.marks(folder.id, periods);
    const expiredUid = Math.max(
      marks.findLast(({ ageMs }) => ageMs >= limitMs)?.lastUid ?? 0,
      queries.ages.lastUnchangedUid(folder.id, periods, limitMs),
    );
    const uids = queries.firstUids(folder.id, CHANGE_SLICE_MESSAGES).filter((uid) => uid <= expiredUid);
    const [newest, lastUid] = [marks.at(-1), folder.uidNext - 1];
    if (uids.length > 0) this.#port.record([planRemoval(state, folder, runsOf(uids))]);
    else if (newest === undefined || (newest.lastUid < lastUid && newest.ageMs * PERIOD_PRECISION >= limitMs))
      this.#port.record([{ type: 'MessagesAged', folderId: folder.id, marks: [{ lastUid, ageMs: 0 }] }]);
    return uids.length;
  }
}

/** Without a default for the storage group, only mailboxes with limits of their own are visited. */
function nextMailbox({ queries }: PlanContext, afterId: number): Pass | undefined {
  const defaults = queries.settings.of(ALL_MAILBOXES);
  const mailboxId = LIMIT_NAMES.some((name) => name in defaults)
    ? queries.mailboxRows.byId(afterId, 1).next
    : queries.settings.nextWithAny(LIMIT_NAMES, afterId);
  if (mailboxId === undefined) return undefined;
  // An event or a contact stays current however old it is.
  const folders = queries.folders(mailboxId).filter(isMailFolder);
  const folderIds = folders.flatMap(({ id, messageCount }) => (messageCount > 0 ? id : []));
  return { mailboxId, folderIds };
}

/** Only the special use counts. If names did, renaming an old folder could expire all its mail at once. */
function ageLimitOf({ queries }: PlanContext, { mailboxId, name, specialUse }: Folder): number {
  if (queries.mailboxById(mailboxId) === undefined) return UNLIMITED;
  const limits = { ...queries.settings.of(ALL_MAILBOXES), ...queries.settings.of(mailboxId) };
  // The exception is the spam quarantine, whose retention no other limit may shorten.
  if (name === QUARANTINE_FOLDER && limits.quarantineAgeLimitMs !== undefined) return limits.quarantineAgeLimitMs;
  return ageLimitFor(limits, specialUse);
}
