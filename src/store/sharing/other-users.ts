/**
 * Names the folders of other mailboxes in the storage group (RFC 2342, "other users"): `Other Users/`, the address, `/`
 * and the folder's name. If the user has a folder with such a name, that one takes precedence.
 */
import { HIERARCHY_SEPARATOR, isOthers, OTHER_USERS, writtenMailboxName } from '../../mail/mailbox-name.ts';
import type { Queries } from '../queries.ts';

const PREFIX = OTHER_USERS + HIERARCHY_SEPARATOR;

export interface FolderPlace {
  readonly mailboxId: number;
  /** The folder's own name in that mailbox. */
  readonly name: string;
}

/** Where a name leads, whether or not a folder is there. Undefined if the name is invalid or names an unknown user. */
export function placeOfName(
  store: Pick<Queries, 'folderByName' | 'mailboxByAddress'>,
  ownId: number,
  name: string,
): FolderPlace | undefined {
  const written = writtenMailboxName(name);
  if (written === undefined) return undefined;
  if (!isOthers(written) || store.folderByName(ownId, written) !== undefined)
    return { mailboxId: ownId, name: written };
  const [address = '', ...levels] = written.slice(PREFIX.length).split(HIERARCHY_SEPARATOR);
  const mailbox = store.mailboxByAddress(address);
  const theirs = writtenMailboxName(levels.join(HIERARCHY_SEPARATOR));
  if (mailbox === undefined || theirs === undefined || mailbox.id === ownId) return undefined;
  return { mailboxId: mailbox.id, name: theirs };
}

/** The address in the name of another user's folder, whether or not a mailbox has it. */
export function ownerInName(name: string): string | undefined {
  return name.startsWith(PREFIX) ? name.slice(PREFIX.length).split(HIERARCHY_SEPARATOR, 1)[0] : undefined;
}

/** The folder's name as the owner of mailbox `ownId` sees it. */
export function nameOfFolder(store: Pick<Queries, 'mailboxById'>, ownId: number, folder: FolderPlace): string {
  const mailbox = folder.mailboxId === ownId ? undefined : store.mailboxById(folder.mailboxId);
  return mailbox === undefined ? folder.name : `${PREFIX}${mailbox.address}${HIERARCHY_SEPARATOR}${folder.name}`;
}
