/**
 * The folders that a mailbox's scripts can file into: its own, and shared ones under the names that LIST gives them.
 * The rights are those at the time of the delivery. Only the folders and groups of this storage group count.
 */
import { areSeparated } from '../../mail/customers.ts';
import { isOthers, normaliseMailboxName, parentNames, printFolderId } from '../../mail/mailbox-name.ts';
import type { MailSite } from '../../mail/transit/site.ts';
import type { Folder } from '../mail-types.ts';
import { ALL_RIGHTS, DELEGATE_RIGHTS, type RightsHolder } from '../mailbox-state.ts';
import type { PlanContext } from '../plan-context.ts';
import { mailboxRightsOf, rightsOf } from '../sharing/folder-rights.ts';
import { type FolderPlace, placeOfName } from '../sharing/other-users.ts';
import { hasAll } from '../sharing/rights.ts';

/** The mailbox's own folders, by their MAILBOXID. */
export function folderNamesById(queries: PlanContext['queries'], mailboxId: number): ReadonlyMap<string, string> {
  const guid = queries.mailboxById(mailboxId)?.guid ?? '';
  const folders = queries.imported.withOwnValidity(queries.folders(mailboxId));
  return new Map(folders.map(({ uidValidity, name }) => [printFolderId(guid, uidValidity), name]));
}

type Source = Pick<PlanContext, 'queries' | 'mailboxState'>;
type Site = Pick<MailSite, 'customers'>;

export class ScriptFolders {
  readonly #present: Source;
  readonly #site: Site;
  readonly #mailboxId: number;

  constructor(state: Source, site: Site, mailboxId: number) {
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
    const parent = parentNames(place.name)
      .flatMap((each) => this.#folderAt({ ...place, name: each }) ?? [])
      .at(-1);
    const isAllowed =
      parent === undefined
        ? mailboxRightsOf(this.#present, place.mailboxId, ...this.#standingIn(place.mailboxId)) === DELEGATE_RIGHTS
        : hasAll(this.rightsIn(parent), 'ik');
    return isAllowed ? place : undefined;
  }

  rightsIn(folder: Folder): string {
    if (folder.mailboxId === this.#mailboxId) return ALL_RIGHTS;
    return rightsOf(this.#present, folder.id, ...this.#standingIn(folder.mailboxId));
  }

  #standingIn(ownerId: number): [holder: RightsHolder, isColleague: boolean] {
    const [user, owner] = [this.#mailboxId, ownerId].map((id) => this.#present.queries.mailboxById(id));
    const isSeparated = areSeparated(this.#site.customers?.() ?? {}, user?.address ?? '', owner?.address ?? '');
    return [{ guid: user?.guid ?? '', groups: [] }, !isSeparated];
  }

  #folderAt({ mailboxId, name }: FolderPlace): Folder | undefined {
    return this.#present.queries.folderByName(mailboxId, normaliseMailboxName(name) ?? name);
  }
}
