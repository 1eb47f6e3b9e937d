/**
 * The folders that a mailbox's scripts can file into: its own, and shared ones under the names that LIST gives them.
 * The rights are those that an IMAP session of the mailbox has at the time of the delivery.
 */
import { areSeparated } from '../../mail/customers.ts';
import { isOthers, normaliseMailboxName, parentNames, printFolderId } from '../../mail/mailbox-name.ts';
import type { MailSite } from '../../mail/transit/site.ts';
import type { Folder } from '../mail-types.ts';
import { ALL_RIGHTS } from '../mailbox-state.ts';
import type { PlanContext } from '../plan-context.ts';
import { rightsOf } from '../sharing/folder-rights.ts';
import { type FolderPlace, placeOfName } from '../sharing/other-users.ts';
import { hasAll } from '../sharing/rights.ts';

/** The mailbox's own folders, by their MAILBOXID. */
export function folderNamesById(queries: PlanContext['queries'], mailboxId: number): ReadonlyMap<string, string> {
  const guid = queries.mailboxById(mailboxId)?.guid ?? '';
  const folders = queries.imported.withOwnValidity(queries.folders(mailboxId));
  return new Map(folders.map(({ uidValidity, name }) => [printFolderId(guid, uidValidity), name]));
}

export class ScriptFolders {
  readonly #present: PlanContext;
  readonly #site: MailSite;
  readonly #mailboxId: number;

  constructor(state: PlanContext, site: MailSite, mailboxId: number) {
    this.#present = state;
    this.#site = site;
    this.#mailboxId = mailboxId;
  }

  /** A folder without the insert right looks like a missing one, so that a script cannot probe for it. */
  find(name: string): Folder | undefined {
    const place = placeOfName(this.#present.queries, this.#mailboxId, name);
    const folder = place && this.#folderAt(place);
    return folder !== undefined && this.rightsIn(folder).includes('i') ? folder : undefined;
  }

  /** Where `:create` may create it. In another mailbox that takes the same rights as CREATE and APPEND. */
  placeForNew(name: string): FolderPlace | undefined {
    const place = placeOfName(this.#present.queries, this.#mailboxId, name);
    if (place === undefined || isOthers(place.name) || this.#folderAt(place) !== undefined) return undefined;
    if (place.mailboxId === this.#mailboxId) return place;
    const { queries } = this.#present;
    const parent = parentNames(place.name)
      .flatMap((each) => this.#folderAt({ ...place, name: each }) ?? [])
      .at(-1);
    const isAllowed =
      parent === undefined
        ? queries.memberships.hasFullAccess(place.mailboxId, queries.mailboxById(this.#mailboxId)?.guid ?? '')
        : hasAll(this.rightsIn(parent), 'ik');
    return isAllowed ? place : undefined;
  }

  rightsIn(folder: Folder): string {
    if (folder.mailboxId === this.#mailboxId) return ALL_RIGHTS;
    const addressOf = (id: number): string => this.#present.queries.mailboxById(id)?.address ?? '';
    const customers = this.#site.customers?.() ?? {};
    const isColleague = !areSeparated(customers, addressOf(this.#mailboxId), addressOf(folder.mailboxId));
    const guid = this.#present.queries.mailboxById(this.#mailboxId)?.guid ?? '';
    return rightsOf(this.#present, folder.id, { guid, groups: [] }, isColleague);
  }

  #folderAt({ mailboxId, name }: FolderPlace): Folder | undefined {
    return this.#present.queries.folderByName(mailboxId, normaliseMailboxName(name) ?? name);
  }
}
