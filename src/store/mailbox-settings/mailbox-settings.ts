/** The settings of the mailboxes of a mounted storage group. */

import { isMailFolder } from '../../mail/collection-names.ts';
import type { ListEdit } from '../../mail/policy/sender-lists.ts';
import type { ChangePort } from '../change-port.ts';
import type { Folder } from '../mail-types.ts';
import type {
  Annotation,
  AnnotationChange,
  AnnotationPlace,
  FolderRights,
  MailboxLimits,
  MailboxQuota,
  MailboxSettings,
} from '../mailbox-state.ts';
import { ALL_MAILBOXES } from '../mailbox-state.ts';
import { quotaOf } from '../messages/quota.ts';
import {
  activeRights,
  givenRights,
  inactiveRights,
  planRights,
  removalOf,
  rightsHeldBy,
  rightsOf,
} from '../sharing/folder-rights.ts';
import { planSenderLists } from './plan-sender-lists.ts';
import { planAnnotations, planLimits, planMailboxSettings } from './plan-settings.ts';

export class StoredSettings implements MailboxSettings {
  readonly #port: ChangePort;

  constructor(port: ChangePort) {
    this.#port = port;
  }

  of(mailboxId: number): ReturnType<MailboxSettings['of']> {
    return this.#port.state().queries.settings.of(mailboxId);
  }

  set(mailboxId: number, change: object): Promise<void> {
    return this.#port.change((state) => {
      if (mailboxId !== ALL_MAILBOXES) quotaOf(state, mailboxId); // Problem('MailboxNotFound')
      const facts = planMailboxSettings(state, mailboxId, { ...this.of(mailboxId), ...change });
      if (facts.length > 0) this.#port.record(facts);
    });
  }

  editSenderLists(mailboxId: number, edits: readonly ListEdit[]): Promise<void> {
    return this.#port.change((state) => {
      const facts = planSenderLists(state, mailboxId, edits);
      if (facts.length > 0) this.#port.record(facts);
    });
  }

  limits(mailboxId: number): MailboxLimits {
    return this.#port.state().mailboxState.limits(mailboxId);
  }

  setLimits(mailboxId: number, change: Partial<MailboxLimits>): Promise<void> {
    return this.#port.change((state) => void this.#port.record([planLimits(state, mailboxId, change)]));
  }

  quota(mailboxId: number): MailboxQuota {
    return quotaOf(this.#port.state(), mailboxId);
  }

  usedBytes(mailboxId: number): number {
    return this.#port.state().mailboxState.quota(mailboxId)?.usedBytes ?? 0;
  }

  rights(folderId: number): readonly FolderRights[] {
    return activeRights(this.#port.state(), folderId);
  }

  givenRights(folderId: number, granteeId: number): string {
    return givenRights(this.#port.state(), folderId, granteeId);
  }

  inactiveRights(folderId: number): ReturnType<MailboxSettings['inactiveRights']> {
    return inactiveRights(this.#port.state(), folderId);
  }

  removeRights(folderId: number, guid: string): Promise<void> {
    return this.#port.change(({ mailboxState }) => {
      if (mailboxState.granted.rightsOf(folderId, guid) !== '') this.#port.record([removalOf({ folderId, guid })]);
    });
  }

  rightsHeldBy(guid: string): ReturnType<MailboxSettings['rightsHeldBy']> {
    return rightsHeldBy(this.#port.state(), guid);
  }

  rightsOf(folderId: number, mailboxId: number, isAnyone = true): string {
    return rightsOf(this.#port.state(), folderId, mailboxId, isAnyone);
  }

  setRights(folderId: number, rights: FolderRights): Promise<void> {
    return this.#port.change((state) => {
      const facts = planRights(state, folderId, rights);
      if (facts.length > 0) this.#port.record(facts);
    });
  }

  sharedFolders(mailboxId: number): readonly Folder[] {
    const { mailboxState, queries } = this.#port.state();
    const guid = queries.mailboxById(mailboxId)?.guid ?? '';
    const granted = mailboxState.granted
      .heldBy(guid)
      .flatMap(({ folderId, rights }) => (rights.includes('l') ? folderId : []));
    const ids = new Set([...mailboxState.foldersSharedWith(mailboxId), ...granted]);
    const folders = [...ids].flatMap((id) => queries.folderById(id) ?? []);
    const isThere = (id: number): boolean => queries.mailboxById(id) !== undefined;
    const opened = queries.memberships.granteesOf(guid).flatMap((each) => queries.access.openTo(each));
    const whole = [...new Set(opened)].filter((id) => id !== mailboxId && isThere(id));
    const single = folders.filter(({ mailboxId: id }) => !whole.includes(id) && isThere(id));
    return [...single, ...whole.flatMap((id) => queries.folders(id))].filter(isMailFolder);
  }

  annotations(place: AnnotationPlace): readonly Annotation[] {
    return this.#port.state().mailboxState.annotations(place);
  }

  annotatedFolderIds(mailboxId: number, owner: number): ReadonlySet<number> {
    return this.#port.state().mailboxState.annotatedFolderIds(mailboxId, owner);
  }

  setAnnotations(changes: readonly AnnotationChange[]): Promise<void> {
    return this.#port.change((state) => {
      const facts = changes.map((change) => planAnnotations(state, change));
      this.#port.record(facts.filter(({ values }) => values.length > 0));
    });
  }
}
