/** The state of an IMAP session that commands work on: the account, the selected folder and the output. */
import { assert } from '../../base/assert.ts';
import type { Clock } from '../../base/clock.ts';
import type { Logger } from '../../base/logger.ts';
import type { Account } from '../../mailbox/account/account.ts';
import { viewAt } from '../../mailbox/account/folder-changes.ts';
import type { MailQueries } from '../../mailbox/account/mail-queries.ts';
import type { TimeSlice } from '../../mailbox/account/time-slice.ts';
import type { Folder, IdempotencyKey } from '../../store/mail-types.ts';
import { type SessionLimits, sessionLimits } from '../limits.ts';
import type { StructureCache } from './fetch/structure-cache.ts';
import { Notifier } from './notify/notifier.ts';
import type { Output } from './output.ts';
import type { RecentRegistry } from './recent.ts';
import { RemoteFolders, type RemoteFoldersOptions } from './remote/remote-folders.ts';
import { type EnabledExtensions, enabledIn, type ImapResumeState } from './resume-state.ts';
import { SelectedFolder } from './selected-folder.ts';
import type { SessionServices } from './session-services.ts';
import type { Upload } from './upload.ts';

export interface SessionContextOptions {
  readonly account: Account;
  /** `recent` and `structures` are shared by all sessions on the store. */
  readonly recent: RecentRegistry;
  readonly structures: StructureCache;
  readonly clock: Clock;
  readonly logger: Logger;
  readonly limits?: SessionLimits;
  /** Whether the front end can compress the client's connection. */
  readonly frontCompresses?: boolean;
}

interface SessionParts extends Pick<SessionContext, 'out' | 'upload'>, Pick<RemoteFoldersOptions, 'connect'> {
  readonly continuity: Pick<SessionContext, 'once' | 'hasMoreToReplay'>;
  /** Called when the selected folder, or one that NOTIFY watches, changes. */
  readonly onChange: () => void;
}

export class SessionContext implements SessionServices {
  readonly account: Account;
  readonly store: MailQueries;
  readonly slice: TimeSlice;
  readonly recent: RecentRegistry;
  readonly structures: StructureCache;
  readonly clock: Clock;
  readonly logger: Logger;
  readonly limits: SessionLimits;
  readonly frontCompresses: boolean;
  readonly out: Output;
  readonly upload: Pick<Upload, 'withFile' | 'completed'>;
  readonly remote: RemoteFolders;
  readonly notifier: Notifier;
  readonly enabled: EnabledExtensions = { condstore: false, qresync: false };
  /** The tag of the current command. */
  tag = '';
  readonly #parts: SessionParts;
  #selected: SelectedFolder | undefined;

  constructor(options: SessionContextOptions, parts: SessionParts) {
    this.account = options.account;
    this.store = options.account.store;
    this.slice = options.account.slice;
    this.recent = options.recent;
    this.structures = options.structures;
    this.clock = options.clock;
    this.logger = options.logger;
    this.limits = options.limits ?? sessionLimits;
    this.frontCompresses = options.frontCompresses ?? false;
    this.out = parts.out;
    this.upload = parts.upload;
    this.remote = new RemoteFolders({ account: this.account, enabled: this.enabled, connect: parts.connect });
    this.notifier = new Notifier(this, parts.onChange);
    this.#parts = parts;
  }

  /** Lets the store recognise the current command if it is replayed. */
  get once(): IdempotencyKey {
    return this.#parts.continuity.once;
  }

  /** Whether commands after the current one were sent to the previous copy too, which may have executed them. */
  get hasMoreToReplay(): boolean {
    return this.#parts.continuity.hasMoreToReplay;
  }

  get selected(): SelectedFolder | undefined {
    return this.#selected;
  }

  /** Whether the client follows a folder that it may lose by leaving a group. */
  get dependsOnGroups(): boolean {
    return this.account.groups.length > 0 && this.#followsOthers(this.#selected?.folder);
  }

  #followsOthers(selected: Folder | undefined): boolean {
    return this.notifier.isOn || (selected !== undefined && selected.mailboxId !== this.account.mailboxId);
  }

  /** For commands that are defined with `needsSelected`. */
  selectedFolder(): SelectedFolder {
    assert(this.#selected !== undefined, 'The command table says that a folder is selected');
    return this.#selected;
  }

  select(folder: SelectedFolder | undefined): void {
    this.#selected?.leave();
    this.#selected = folder;
    folder?.onChange(this.#parts.onChange);
  }

  /** Takes over the previous session's state. False if the client's view of its folder cannot be rebuilt. */
  async restore(state: ImapResumeState): Promise<boolean> {
    Object.assign(this.enabled, enabledIn(state));
    if (state.notify !== undefined) this.notifier.resume(state.notify);
    if (this.#followsOthers(this.store.folderById(state.folder?.id ?? 0))) await this.remote.updateGroups();
    if (state.folder === null) return true;
    const folder = this.store.folderById(state.folder.id);
    const known = folder && viewAt(this.account, folder, state.folder);
    if (folder === undefined || known === undefined) return false;
    this.select(
      new SelectedFolder(this, { folder, readOnly: state.folder.readOnly, saved: state.folder.saved, known }),
    );
    return true;
  }
}
