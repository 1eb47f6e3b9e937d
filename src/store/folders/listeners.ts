/** The listeners for changes to folders. A listener that throws affects neither the change nor the other listeners. */

import { addListener } from '../../base/listener-sets.ts';
import type { Logger } from '../../base/logger.ts';
import { messageOf } from '../../base/problem.ts';
import { isMailFolder } from '../../mail/collection-names.ts';
import type { Fact } from '../facts.ts';
import type { FolderEvent } from '../mail-types.ts';
import { ANYONE } from '../mailbox-state.ts';
import { isRecentMark } from './recent-marks.ts';

export type FolderListener = (event: FolderEvent) => void;

/** The facts that can change which mailboxes a user may open, or their names. */
const SHARING_FACTS = new Set<Fact['type']>([
  'MailboxNamed',
  'MailboxRemoved',
  'MailboxTypeSet',
  'SettingsSet',
  'FullAccessSet',
  'TakersSet',
  'RightsSet',
  'RightsGranted',
  'FoldersDeleted',
]);

export class Listeners {
  /** See `MailStore.sharingLsn`. */
  sharingLsn: number;
  readonly #byFolder = new Map<number, Set<FolderListener>>();
  readonly #byMailbox = new Map<number, Set<(lsn: number) => void>>();
  readonly #forNewFolders = new Map<number, Set<(folder: { id: number }) => void>>();
  readonly #logger: Logger;
  readonly #first: FolderListener;

  /** `first` receives the events of every folder, before the other listeners. */
  constructor(logger: Logger, appliedLsn: number, first: FolderListener) {
    this.sharingLsn = appliedLsn;
    this.#logger = logger;
    this.#first = first;
  }

  /** A function that is added twice is called twice. */
  add(folderId: number, listener: FolderListener): () => void {
    return addListener(this.#byFolder, folderId, (event) => listener(event));
  }

  /** Listens to `folders`, and to those that the mailbox gets later. */
  addForFolders(mailboxId: number, folders: readonly { id: number }[], listener: FolderListener): () => void {
    const stops = folders.map(({ id }) => this.add(id, listener));
    stops.push(addListener(this.#forNewFolders, mailboxId, ({ id }) => void stops.push(this.add(id, listener))));
    return () => {
      for (const stop of stops) stop();
    };
  }

  addForOutline(mailboxId: number, listener: (lsn: number) => void): () => void {
    return addListener(this.#byMailbox, mailboxId, (lsn) => listener(lsn));
  }

  /** `lsn` belongs to the first of the facts. */
  notifyOutlines(facts: readonly Fact[], lsn: number): void {
    if (facts.some(({ type }) => SHARING_FACTS.has(type))) this.sharingLsn = lsn;
    if (this.#byMailbox.size + this.#forNewFolders.size === 0) return;
    for (const fact of facts) {
      if (fact.type === 'FoldersCreated')
        for (const follow of this.#forNewFolders.get(fact.mailboxId) ?? [])
          fact.folders.filter(isMailFolder).forEach(follow);
      const whose = outlineChangedBy(fact);
      if (whose === undefined) continue;
      for (const listeners of whose === ANYONE ? this.#byMailbox.values() : [this.#byMailbox.get(whose) ?? []])
        for (const listener of listeners) this.#call(() => listener(lsn), { lsn });
    }
  }

  notify(events: readonly FolderEvent[]): void {
    for (const event of events) this.#first(event);
    for (const event of events) {
      for (const listener of this.#byFolder.get(event.folderId) ?? []) this.#call(() => listener(event), event);
    }
  }

  #call(tell: () => void, event: { readonly folderId?: number; readonly lsn: number }): void {
    try {
      tell();
    } catch (error) {
      this.#logger.error(
        { error: messageOf(error), folderId: event.folderId, lsn: event.lsn },
        'folder listener failed',
      );
    }
  }
}

/**
 * The mailbox whose outline the fact changes, or ANYONE. A rename or deletion is reported as a folder event instead.
 */
function outlineChangedBy(fact: Fact): number | undefined {
  switch (fact.type) {
    case 'FoldersCreated':
    case 'SubscriptionSet':
    case 'SpecialUseSet':
    case 'SendingRowsSet':
    case 'ScriptsChanged':
    case 'MailboxRemoved':
      return fact.mailboxId;
    case 'SettingsSet':
      return fact.values.some(({ name }) => name === 'readers') ? ANYONE : fact.mailboxId;
    case 'AnnotationsSet':
      return isRecentMark(fact) || fact.mailboxId === ANYONE ? undefined : fact.mailboxId;
    case 'RightsSet':
      return fact.granteeId;
    // The affected user may not be listening to that mailbox yet.
    case 'MailboxNamed':
    case 'FullAccessSet':
    case 'TakersSet':
    case 'RightsGranted':
      return ANYONE;
    default:
      return undefined;
  }
}
