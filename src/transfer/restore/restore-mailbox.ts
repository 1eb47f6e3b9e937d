/**
 * Finds a mailbox in the backups and merges it into the cluster. It is found by its GUID: an address may have had
 * another owner when the backup was taken, and the mailbox may have been in another storage group.
 */

import { abbreviatedList, isProblem, Problem } from '../../base/problem.ts';
import { call } from '../../base/wire/method.ts';
import { messageMethods } from '../../copy-api/mailboxes/message-methods.ts';
import { searchMethods } from '../../copy-api/mailboxes/search-methods.ts';
import { ProcessExtractor } from '../../integrations/documents/process-extractor.ts';
import { isMailFolder } from '../../mail/collection-names.ts';
import { isInFolder } from '../../mail/mailbox-name.ts';
import type { Packs } from '../../store/bodies/packs.ts';
import { savedData } from '../../store/data/mailbox-data.ts';
import type { Database } from '../../store/database/database.ts';
import type { Purge } from '../../store/discovery/purge-rows.ts';
import { MailboxStateQueries } from '../../store/mailbox-state-queries.ts';
import { StoredMessages } from '../../store/messages/stored-messages.ts';
import { Queries } from '../../store/queries.ts';
import {
  heldMessages,
  MailboxMerger,
  type MergePort,
  type MergeResult,
  type MergeTarget,
  nameInRequests,
  withRetries,
} from '../merge/merge-mailbox.ts';
import { type HeldMessage, missingMessages } from '../merge/merge-plan.ts';
import { backupMail, mailboxInBackup } from './backup-mail.ts';
import { purgedBy } from './purged-contents.ts';
import { restoreCollections } from './restore-collections.ts';

export interface MailboxRestore extends MergeTarget {
  /** The source's address or GUID. */
  readonly source: string;
  /** Given when the administrator has named no source. `source` is then the target's address. */
  readonly sourceGuid?: string | undefined;
  /** Leaves out what Search-Mailbox has deleted from the target. */
  readonly skipsPurged?: boolean | undefined;
  /** Only this mail folder and its subfolders. */
  readonly folder?: string | undefined;
}

/** One storage group as its backup has it. */
export interface RecoveryCopy {
  readonly database: Database;
  readonly packs: Packs;
  readonly lsn: number;
  /** The time whose state it has, if that is known. */
  readonly asOfMs?: number | undefined;
  close(): void;
}

export interface Backups {
  /** The storage groups whose backups may have the mailbox, the most likely first. */
  readonly storageGroups: readonly string[];
  /** `mailbox`: the one whose mail is needed. Problem('BackupMissing' | 'ArchiveEmpty' | 'BackupDamaged' | …) */
  open(storageGroup: string, mailbox: string): Promise<RecoveryCopy>;
}

/** Searching a storage group requires a temporary copy of it. */
const MAX_SEARCHED_GROUPS = 8;
/** The problems of a backup that does not reach back to the restore point. */
const NOT_SO_OLD = ['BackupMissing', 'ArchiveEmpty', 'RestorePointPassed'];
const NO_OBJECTS = { written: 0, exists: 0, collides: 0, purged: 0 };
const NAMED_FOLDERS = 20;

/** Problem('MailboxNotFound' | 'MailboxFull' | …), and those of `backups`. */
export async function restoreMailbox(
  order: MailboxRestore,
  backups: Backups,
  port: MergePort,
  onProgress: (line: string) => void,
): Promise<MergeResult & Pick<RecoveryCopy, 'lsn' | 'asOfMs'> & { readonly sourceGuid: string }> {
  const wanted = order.sourceGuid ?? order.source;
  const open = [...backups.storageGroups];
  const misses: Miss[] = [];
  let absence: Problem | undefined;
  for (let group = open.shift(); group !== undefined && misses.length < MAX_SEARCHED_GROUPS; group = open.shift()) {
    if (misses.length > 0) onProgress(`looking for ${order.source} in the backup of ${group}`);
    let copy: RecoveryCopy;
    try {
      copy = await backups.open(group, wanted);
    } catch (error) {
      // A storage group that is newer than the restore point cannot have had the mailbox.
      if (!isProblem(error) || !NOT_SO_OLD.includes(error.code)) throw error;
      absence ??= error;
      continue;
    }
    try {
      const queries = new Queries(copy.database);
      if (mailboxInBackup(queries, wanted) !== undefined) return await mergeFrom(copy, order, port, onProgress);
      const miss = missOf(queries, order);
      misses.push(miss);
      open.sort((one, other) => Number(other === miss.leftFor) - Number(one === miss.leftFor));
    } finally {
      copy.close();
    }
  }
  throw misses.length === 0 && absence !== undefined ? absence : notFound(order, misses, absence);
}

async function mergeFrom(
  copy: RecoveryCopy,
  order: MailboxRestore,
  port: MergePort,
  onProgress: (line: string) => void,
) {
  const source = {
    queries: new Queries(copy.database),
    mailboxState: new MailboxStateQueries(copy.database),
    packs: copy.packs,
  };
  const mail = backupMail(source, order.sourceGuid ?? order.source);
  const stored = new StoredMessages(source.queries, source.packs);
  const isPurged = purgedBy(await purgesOf(order, port), stored, new ProcessExtractor().extract);
  const isChosen = folderTest(source.queries, mail.mailbox.id, order.folder);
  const inChosen = ({ folderName }: HeldMessage): boolean => isChosen(folderName);
  let purgedMail = 0;
  const missing = async () => {
    const held = await heldMessages(port, nameInRequests(order));
    // All folders are compared, so that a copy in another folder does not stand in for a lost message.
    const all = missingMessages(mail.messages, held, order.targetFolder).filter(inChosen);
    const wanted: (typeof all)[number][] = [];
    for (const each of all) if (!(await isPurged(each.bodyId, each.internalDateMs, true))) wanted.push(each);
    purgedMail = all.length - wanted.length;
    return wanted;
  };
  const chosen = { messages: mail.messages.filter(inChosen), subscriptions: mail.subscriptions.filter(isChosen) };
  const messages = await new MailboxMerger({ ...mail, ...chosen, guide: { missing } }, order, port).run(onProgress);
  const isWhole = order.folder === undefined;
  const backup = { ...source, mailbox: mail.mailbox, isPurged };
  const { written, exists, collides, purged } = isWhole ? await restoreCollections(backup, order, port) : NO_OBJECTS;
  const objects = written + exists + collides + purged;
  if (purgedMail + purged > 0)
    onProgress(
      `Warning: Search-Mailbox has deleted ${purgedMail + purged} of the items. Only -IncludePurged restores them.`,
    );
  if (objects > 0) onProgress(`${written} of ${objects} events and contacts were restored`);
  if (collides > 0)
    onProgress(`Warning: the room is not free for ${collides} of the bookings. Give -TargetFolder to see them.`);
  // With a target folder the administrator wants to look at mail, and not to change the mailbox.
  if (isWhole && order.guid !== undefined && order.targetFolder === null) {
    const request = { address: order.guid, saved: savedData(source, mail.mailbox) };
    for (const note of await withRetries(port.rest, () => call(port, messageMethods.restoreData, request)))
      onProgress(note);
  }
  const [restored, alreadyThere] = [messages.restored + written, messages.alreadyThere - purgedMail + exists];
  return {
    restored,
    alreadyThere,
    inBackup: messages.inBackup + objects,
    lsn: copy.lsn,
    ...(copy.asOfMs !== undefined && { asOfMs: copy.asOfMs }),
    sourceGuid: mail.mailbox.guid,
  };
}

/** Problem('FolderNotFound') */
function folderTest(queries: Queries, mailboxId: number, wanted: string | undefined): (name: string) => boolean {
  if (wanted === undefined) return () => true;
  const isChosen = (name: string): boolean => isInFolder(name, wanted);
  const folders = queries.folders(mailboxId).filter(isMailFolder);
  const names = folders.map(({ name }) => name);
  if (names.some(isChosen)) return isChosen;
  const next = `Choose an earlier time, or one of ${abbreviatedList(names, NAMED_FOLDERS)}`;
  throw new Problem('FolderNotFound', `Cannot restore ${wanted}: the mailbox had no such folder then. ${next}.`);
}

async function purgesOf({ guid, skipsPurged }: MailboxRestore, port: MergePort): Promise<readonly Purge[]> {
  if (!skipsPurged || guid === undefined) return [];
  return await withRetries(port.rest, () => call(port, searchMethods.purges, { guid }));
}

/** What a backup that lacks the mailbox reveals about it. */
interface Miss {
  readonly leftFor: string | undefined;
  /** The GUID of another mailbox that had its address. */
  readonly namesake: string | undefined;
}

function missOf(queries: Queries, { source, sourceGuid }: MailboxRestore): Miss {
  const id = queries.mailboxByGuid(sourceGuid ?? source.toLowerCase())?.mailbox.id;
  const removed = queries
    .removedMailboxes()
    .filter((each) => queries.recipients.moveOf(each.id).storageGroup === undefined);
  const namesake = queries.mailboxByAddress(source) ?? removed.findLast(({ address }) => address === source);
  const leftFor = id === undefined ? queries.recipients.departureOf(source) : queries.recipients.moveOf(id);
  return {
    leftFor: id === undefined && sourceGuid !== undefined ? undefined : leftFor?.storageGroup,
    namesake: namesake?.guid,
  };
}

function notFound({ source }: MailboxRestore, misses: readonly Miss[], absence: Problem | undefined): Problem {
  const refusal = (state: string) => new Problem('MailboxNotFound', `Cannot restore ${source}: ${state}`);
  const leftFor = misses.findLast((each) => each.leftFor !== undefined)?.leftFor;
  if (leftFor !== undefined)
    return refusal(`it was in ${leftFor} when this backup was taken. Restore it from a backup of that storage group.`);
  const namesake = misses.find((each) => each.namesake !== undefined)?.namesake;
  if (namesake !== undefined)
    return refusal(
      `in the backup this address belongs to another mailbox, or to a removed one. To restore that mailbox's mail, add -SourceMailbox ${namesake}.`,
    );
  const next = 'If it was in another storage group, name that with -SourceStorageGroup, or its folder with -Path.';
  return refusal(`the backup has no such mailbox. ${absence?.message ?? next}`);
}
