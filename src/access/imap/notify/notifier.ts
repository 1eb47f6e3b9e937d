/**
 * NOTIFY (RFC 5465) for one session. It keeps what the client knows of the unselected folders, and sends the difference
 * when the store reports a change, so there is no event queue that could overflow.
 *
 * Another copy resumes from the command's arguments, an LSN and a digest. Folders whose messages changed after the LSN
 * get a STATUS. If the digest differs, the missed events are unknown, and the client gets NOTIFICATIONOVERFLOW.
 */
import { FolderWatch } from '../../../mailbox/account/folder-watch.ts';
import type { Folder } from '../../../store/mail-types.ts';
import { notifyLimits } from '../../limits.ts';
import type { NotifyResumeState } from '../resume-state.ts';
import { enableCondstore, type SessionWithFolder } from '../selected-folder.ts';
import { printFolderName } from '../syntax/folder-name.ts';
import { ArgumentReader, type ArgumentText } from '../wire/arguments.ts';
import { untagged } from '../wire/print.ts';
import { type EventFilters, NO_FILTERS, notificationOverflow, readEventFilters } from './event-filters.ts';
import { mayWatch, type Outline, type Place, takeOutline } from './outline.ts';
import { printChanges, printClosed } from './outline-changes.ts';

const NONE: ArgumentText = { text: ' NONE', hasUtf8Names: false };

export class Notifier {
  readonly #session: SessionWithFolder;
  readonly #onChange: () => void;
  #watch: FolderWatch | undefined;
  #arguments: ArgumentText | undefined;
  #filters: EventFilters | undefined;
  #outline: Outline | undefined;
  /** The folders whose messages are watched, as the client knows them. */
  #known = new Map<number, Folder>();
  /** The previous copy's state, until the client has been sent the events since. */
  #resumed: NotifyResumeState | undefined;
  #isLeft = false;

  constructor(session: SessionWithFolder, onChange: () => void) {
    this.#session = session;
    this.#onChange = onChange;
  }

  /** Undefined until the client has sent NOTIFY. */
  get filters(): EventFilters | undefined {
    return this.#filters;
  }

  /** Whether the client has requested events between commands. */
  get isOn(): boolean {
    return this.#filters !== undefined && this.#filters !== NO_FILTERS;
  }

  /** A failure leaves the filters unchanged. */
  async set(filters: EventFilters, said: ArgumentText): Promise<void> {
    if (said.text.length > notifyLimits.commandBytes) throw notificationOverflow();
    await this.sendEvents();
    if (!(await this.#begin(filters, said))) throw notificationOverflow();
    if (filters.selected?.items.some(({ kind }) => kind === 'modseq') === true) enableCondstore(this.#session);
    if (this.#outline === undefined) return;
    await this.#send(printClosed(this.#session, this.#outline));
    for (const place of this.#outline.folders.values()) {
      if (!isWatched(place) || place.folder === undefined) continue;
      const folder = await this.#session.account.messages.counted(place.folder);
      this.#known.set(folder.id, folder);
      // RFC 5465 3.1: the MODSEQ is included whether or not the client has enabled CONDSTORE.
      if (filters.tellsStatus) await this.#sendStatus(place, folder, place.events.has('FlagChange'));
    }
  }

  /** Replaces `set` after a failover. Nothing is sent until `sendEvents`. */
  resume(state: NotifyResumeState): void {
    this.#arguments = state.said;
    this.#filters = readEventFilters(ArgumentReader.of(state.said), this.#session.limits);
    if (this.#filters.groups.length > 0) this.#resumed = state;
  }

  resumeState(): NotifyResumeState | undefined {
    if (this.#resumed !== undefined || this.#arguments === undefined) return this.#resumed;
    const lsn = this.#watch?.unreportedSinceLsn ?? this.#session.store.commandsRecordedAt;
    return { said: this.#arguments, lsn, digest: this.#outline?.digest ?? '' };
  }

  leave(): void {
    this.#isLeft = true;
    this.#watch?.leave();
  }

  /** Call this only between two response lines. */
  async sendEvents(): Promise<void> {
    if (this.#resumed !== undefined) return this.#catchUp(this.#resumed);
    const [watch, before, filters] = [this.#watch, this.#outline, this.#filters];
    if (watch?.unreportedSinceLsn === undefined || before === undefined || filters === undefined) return;
    const { folderIds, isOutlineChanged } = watch.take();
    if (!isOutlineChanged) return this.#sendMessageEvents(before, folderIds);
    const outline = await this.#readOutline(filters, watch);
    if (outline === undefined) return this.#overflow();
    this.#outline = outline;
    await this.#send(printChanges(this.#session, before, outline));
    await this.#sendMessageEvents(outline, new Set([...this.#known.keys(), ...outline.folders.keys()]));
  }

  /** Returns false, and changes nothing, if the account has too many folders. */
  async #begin(filters: EventFilters, said: ArgumentText): Promise<boolean> {
    const watch = filters.groups.length === 0 ? undefined : new FolderWatch(this.#session.account, this.#onChange);
    const outline = watch && (await this.#readOutline(filters, watch));
    if (watch !== undefined && outline === undefined) return false;
    this.#watch?.leave();
    [this.#watch, this.#outline, this.#filters, this.#arguments] = [watch, outline, filters, said];
    this.#known = new Map();
    this.#resumed = undefined;
    return true;
  }

  /** The session may end during any await. The watch must then be stopped, or it would listen to the store for ever. */
  async #readOutline(filters: EventFilters, watch: FolderWatch): Promise<Outline | undefined> {
    try {
      return await takeOutline(this.#session.account, filters, watch);
    } finally {
      if (this.#isLeft) watch.leave();
    }
  }

  async #catchUp({ said, lsn, digest }: NotifyResumeState): Promise<void> {
    const outline = (await this.#begin(this.#filters ?? NO_FILTERS, said)) ? this.#outline : undefined;
    if (outline?.digest !== digest) return this.#overflow();
    for (const { folder } of outline.folders.values())
      if (folder !== undefined && folder.highestModseq <= lsn) await this.#resumeFolder(folder);
    await this.#sendMessageEvents(outline, outline.folders.keys());
  }

  /** A folder that changes while it is counted stays unknown, so that the client gets a STATUS. */
  async #resumeFolder(known: Folder): Promise<void> {
    const folder = await this.#session.account.messages.counted(known);
    if (folder.highestModseq === known.highestModseq) this.#known.set(folder.id, folder);
  }

  /** RFC 5465 5.8 */
  async #overflow(): Promise<void> {
    await this.#begin(NO_FILTERS, NONE);
    this.#session.out.text(untagged('OK', 'Some events cannot be reported, send NOTIFY again', 'NOTIFICATIONOVERFLOW'));
  }

  /** A newly watched folder always gets a STATUS, because it may have replaced one of the same name (RFC 5465 5.1). */
  async #sendMessageEvents({ folders }: Outline, folderIds: Iterable<number>): Promise<void> {
    const { store, account, enabled, slice } = this.#session;
    for (const id of folderIds) {
      const [place, known] = [folders.get(id), this.#known.get(id)];
      const stored = place !== undefined && isWatched(place) ? store.folderById(id) : undefined;
      const folder = stored && (await account.messages.counted(stored));
      this.#known.delete(id);
      if (place === undefined || folder === undefined || !mayWatch(account, folder)) continue;
      this.#known.set(id, folder);
      if (known === undefined || isNews(place, known, folder, enabled.condstore)) await this.#sendStatus(place, folder);
      else if (slice.isOver()) await slice.step();
    }
  }

  /** Skips the selected folder, which has its own updates (selected-folder.ts). */
  async #sendStatus({ name, events }: Place, folder: Folder, withModseq = false): Promise<void> {
    const session = this.#session;
    if (folder.id === session.selected?.folder.id) return;
    const unseen = events.has('FlagChange') ? ` UNSEEN ${folder.unseenCount}` : '';
    const modseq = withModseq || session.enabled.condstore ? ` HIGHESTMODSEQ ${folder.highestModseq}` : '';
    const always = `MESSAGES ${folder.messageCount} UIDNEXT ${folder.uidNext} UIDVALIDITY ${folder.uidValidity}`;
    await this.#send([`* STATUS ${printFolderName(session, name)} (${always}${unseen}${modseq})\r\n`]);
  }

  async #send(lines: Iterable<string>): Promise<void> {
    const { out, slice } = this.#session;
    for (const line of lines) {
      out.text(line);
      await out.flushIfLarge();
      if (slice.isOver()) await slice.step();
    }
  }
}

function isWatched({ events, isClosed }: Place): boolean {
  return events.has('MessageNew') && !isClosed;
}

/** Without CONDSTORE, a flag change is reported only if it changes the number of unseen messages. */
function isNews({ events }: Place, known: Folder, folder: Folder, hasCondstore: boolean): boolean {
  if (known.uidNext !== folder.uidNext || known.messageCount !== folder.messageCount) return true;
  if (!events.has('FlagChange')) return false;
  return hasCondstore ? known.highestModseq !== folder.highestModseq : known.unseenCount !== folder.unseenCount;
}
