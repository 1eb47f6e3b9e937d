/** The Mailboxes during one Mailbox/set. They are listed once, and each change updates only its own entry. */
import { HIERARCHY_SEPARATOR } from '../../mail/mailbox-name.ts';
import type { Folder } from '../../store/mail-types.ts';
import type { AccountContext } from '../core/method.ts';
import { folderEntry, type MailboxEntry, placeholderId } from './outline.ts';

export class MailboxTree {
  /** At the start of the call. Parents precede their children. */
  readonly outline: readonly MailboxEntry[];
  readonly #context: AccountContext;
  readonly #entries = new Map<string, MailboxEntry>();
  readonly #childIds = new Map<string | null, Set<string>>();
  readonly #takenRoles = new Set<string | null>();

  constructor(context: AccountContext, outline: readonly MailboxEntry[]) {
    this.#context = context;
    this.outline = outline;
    for (const entry of this.outline) this.#add(entry);
  }

  /** The folder and the path are current, also after a parent has moved or an IMAP session has changed them. */
  entry(id: string): MailboxEntry | undefined {
    const entry = this.#entries.get(id);
    if (entry === undefined) return undefined;
    if (entry.folderId !== undefined) {
      const folder = this.#context.store.folderById(entry.folderId);
      return folder && { ...entry, folder, path: folder.name };
    }
    // A placeholder disappears with its last child.
    if (!this.hasChildren(id)) return undefined;
    const parent = this.entry(entry.properties.parentId ?? '');
    const leaf = entry.path.slice(entry.path.lastIndexOf(HIERARCHY_SEPARATOR));
    return parent === undefined ? entry : { ...entry, path: parent.path + leaf };
  }

  hasChildren(id: string): boolean {
    return (this.#childIds.get(id) ?? new Set<string>()).values().some((each) => this.entry(each) !== undefined);
  }

  hasRole(role: string): boolean {
    return this.#takenRoles.has(role);
  }

  /** Call it after a folder was created or changed. */
  put(folder: Folder, place: { readonly parentId: string | null; readonly isSubscribed: boolean }): MailboxEntry {
    const entry = folderEntry(this.#context, folder, place);
    this.remove(entry.id);
    this.#add(entry);
    const replacedId = placeholderId(folder.name);
    for (const childId of new Set(this.#childIds.get(replacedId))) {
      const child = this.remove(childId);
      if (child !== undefined) this.#add({ ...child, properties: { ...child.properties, parentId: entry.id } });
    }
    return entry;
  }

  remove(id: string): MailboxEntry | undefined {
    const entry = this.#entries.get(id);
    if (entry === undefined) return undefined;
    this.#entries.delete(id);
    this.#childIds.get(entry.properties.parentId)?.delete(id);
    this.#takenRoles.delete(entry.properties.role);
    return entry;
  }

  #add(entry: MailboxEntry): void {
    const { parentId, role } = entry.properties;
    this.#entries.set(entry.id, entry);
    this.#childIds.set(parentId, (this.#childIds.get(parentId) ?? new Set<string>()).add(entry.id));
    this.#takenRoles.add(role);
  }
}
