/** The settings of the mailboxes of a mounted storage group. */

import type { ListEdit } from '../../mail/policy/sender-lists.ts';
import type { ChangePort } from '../change-port.ts';
import type { Folder } from '../mail-types.ts';
import type {
  Annotation,
  AnnotationChange,
  AnnotationPlace,
  FolderGrant,
  MailboxLimits,
  MailboxQuota,
  MailboxSettings,
  RightsHolder,
} from '../mailbox-state.ts';
import { ALL_MAILBOXES } from '../mailbox-state.ts';
import { quotaOf } from '../messages/quota.ts';
import {
  allGrantsOn,
  mailboxRightsOf,
  planRights,
  rightsHeldBy,
  rightsOf,
  sharedFolders,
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

  grants(folderId: number): readonly FolderGrant[] {
    return allGrantsOn(this.#port.state(), folderId);
  }

  granteesIn(mailboxId: number): readonly string[] {
    return this.#port.state().mailboxState.granted.granteesIn(mailboxId);
  }

  rightsHeldBy(guid: string): ReturnType<MailboxSettings['rightsHeldBy']> {
    return rightsHeldBy(this.#port.state(), guid);
  }

  rightsOf(folderId: number, holder: RightsHolder, isColleague: boolean): string {
    return rightsOf(this.#port.state(), folderId, holder, isColleague);
  }

  setRights(folderId: number, grant: FolderGrant): Promise<void> {
    return this.#port.change((state) => {
      const facts = planRights(state, folderId, grant);
      if (facts.length > 0) this.#port.record(facts);
    });
  }

  sharedFolders(holder: RightsHolder): readonly Folder[] {
    return sharedFolders(this.#port.state(), holder);
  }

  mailboxRightsOf(mailboxId: number, holder: RightsHolder, isColleague: boolean): string {
    return mailboxRightsOf(this.#port.state(), mailboxId, holder, isColleague);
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
