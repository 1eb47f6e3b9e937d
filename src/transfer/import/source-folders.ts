/**
 * Creates the folders of a source, also empty ones, and sets their subscriptions. It runs before the messages are
 * stored, because a folder that a message creates is always subscribed.
 *
 * A repeated import sends only what has changed in the source since the last one. So a folder that the user has
 * deleted, renamed or unsubscribed in the meantime stays that way.
 */
import { call } from '../../base/wire/method.ts';
import { directoryLimits } from '../../copy-api/limits.ts';
import { messageMethods } from '../../copy-api/mailboxes/message-methods.ts';
import { INBOX, normaliseMailboxName } from '../../mail/mailbox-name.ts';
import { type MergePort, type MergeTarget, nameInRequests, withRetries } from '../merge/merge-mailbox.ts';
import { folderOf } from '../merge/merge-plan.ts';
import type { ImportedBefore } from './import-history.ts';
import type { Tally } from './tally.ts';

export interface SourceFolder {
  /** Its name here, without the target folder. Several folders of a source can have the same one. */
  readonly folderName: string;
  /** Undefined if the source does not say. */
  readonly isSubscribed?: boolean | undefined;
  /** The directory that holds `cur`, or the mbox file. */
  readonly path?: string | undefined;
}

/** The mailbox that an import writes to, and where it records what happened. */
export interface ImportRun {
  readonly target: MergeTarget;
  readonly port: MergePort;
  readonly tally: Tally;
  readonly before: ImportedBefore;
}

/** A folder that cannot be created is a remark in the report. */
export async function importFolders(
  folders: readonly SourceFolder[],
  { target, port, tally, before }: ImportRun,
): Promise<void> {
  const changed = [...Map.groupBy(folders, ({ folderName }) => folderName)]
    .map(([folderName, same]) => ({ folderName, isSubscribed: subscriptionOf(folderName, same) }))
    .map((folder) => ({ name: folderOf(folder, target.targetFolder), isSubscribed: folder.isSubscribed }))
    .filter(({ name, isSubscribed }) => name !== INBOX && before.folders.get(name) !== isSubscribed)
    .map((folder) => ({ ...folder, isRepeated: before.folders.has(folder.name) }))
    // A parent comes first, or its child would create it without a subscription.
    .sort((one, other) => (one.name < other.name ? -1 : 1))
    .filter(({ name }) => normaliseMailboxName(name) !== undefined);
  for (let first = 0; first < changed.length; first += directoryLimits.maxImportedFolders) {
    const some = changed.slice(first, first + directoryLimits.maxImportedFolders);
    const request = { address: nameInRequests(target), folders: some };
    const refused = await withRetries(port.rest, () => call(port, messageMethods.importFolders, request));
    for (const { name, why } of refused) tally.remark(name, `this folder was not imported: ${why}`);
    for (const { name, isSubscribed } of some)
      if (!refused.some((each) => each.name === name)) before.folders.set(name, isSubscribed);
    before.save();
  }
}

/** Clients show the inbox without a subscription, so a list often lacks it. Below a target folder it needs one. */
function subscriptionOf(folderName: string, same: readonly SourceFolder[]): boolean | null {
  const stated = same.flatMap(({ isSubscribed }) => isSubscribed ?? []);
  return stated.length === 0 || folderName === INBOX ? null : stated.includes(true);
}
