/** What is set for the mailboxes of a mounted storage group. */
import type { ChangePort } from '../database/change-port.ts';
import type { Folder } from '../mail-store.ts';
import {
  ALL_RIGHTS,
  ANYONE,
  type Annotation,
  type AnnotationChange,
  type AnnotationPlace,
  DELEGATE_RIGHTS,
  type FolderRights,
  type MailboxLimits,
  type MailboxQuota,
  type MailboxSettings,
} from '../mailbox-keeping.ts';
import { quotaOf } from '../messages/room.ts';
import { inOrder, planAnnotations, planLimits, planRights } from './plan-keeping.ts';
import { planMailboxSettings } from './setting-rows.ts';

export class StoredSettings implements MailboxSettings {
  readonly #port: ChangePort;

  constructor(port: ChangePort) {
    this.#port = port;
  }

  of(mailboxId: number): ReturnType<MailboxSettings['of']> {
    return this.#port.present().queries.settings.of(mailboxId);
  }

  set(mailboxId: number, change: object): Promise<void> {
    return this.#port.change((state) => {
      quotaOf(state, mailboxId); // Problem('MailboxNotFound')
      const facts = planMailboxSettings(state, mailboxId, { ...this.of(mailboxId), ...change });
      if (facts.length > 0) this.#port.record(facts);
    });
  }

  limits(mailboxId: number): MailboxLimits {
    return this.#port.present().keeping.limits(mailboxId);
  }

  setLimits(mailboxId: number, change: Partial<MailboxLimits>): Promise<void> {
    return this.#port.change((state) => void this.#port.record([planLimits(state, mailboxId, change)]));
  }

  quota(mailboxId: number): MailboxQuota {
    return quotaOf(this.#port.present(), mailboxId);
  }

  rights(folderId: number): readonly FolderRights[] {
    return this.#port.present().keeping.rights(folderId);
  }

  rightsOf(folderId: number, mailboxId: number, isAnyone = true): string {
    const { keeping, queries } = this.#port.present();
    const ownerId = queries.folderById(folderId)?.mailboxId;
    if (ownerId === mailboxId) return ALL_RIGHTS;
    const isDelegate = queries.access.isDelegate(ownerId ?? 0, queries.mailboxById(mailboxId)?.guid ?? '');
    const grantees = isAnyone ? [mailboxId, ANYONE] : [mailboxId];
    const given = keeping.rights(folderId).filter(({ granteeId }) => grantees.includes(granteeId));
    return inOrder([isDelegate ? DELEGATE_RIGHTS : '', ...given.map(({ rights }) => rights)].join(''));
  }

  setRights(folderId: number, rights: FolderRights): Promise<void> {
    return this.#port.change((state) => {
      const fact = planRights(state, folderId, rights);
      if (fact !== undefined) this.#port.record([fact]);
    });
  }

  sharedFolders(mailboxId: number): readonly Folder[] {
    const { keeping, queries } = this.#port.present();
    const folders = keeping.foldersSharedWith(mailboxId).flatMap((id) => queries.folderById(id) ?? []);
    const isThere = (id: number): boolean => queries.mailboxById(id) !== undefined;
    const whole = queries.access.openTo(queries.mailboxById(mailboxId)?.guid ?? '').filter(isThere);
    const single = folders.filter(({ mailboxId: id }) => !whole.includes(id) && isThere(id));
    return [...single, ...whole.flatMap((id) => queries.folders(id))];
  }

  annotations(place: AnnotationPlace): readonly Annotation[] {
    return this.#port.present().keeping.annotations(place);
  }

  setAnnotations(changes: readonly AnnotationChange[]): Promise<void> {
    return this.#port.change((state) => {
      const facts = changes.map((change) => planAnnotations(state, change));
      this.#port.record(facts.filter(({ values }) => values.length > 0));
    });
  }
}
