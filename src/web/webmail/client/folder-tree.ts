/** Orders and names an account's folders for display. */
import { locale } from '../../parts/texts/catalogue.ts';
import { roleNames } from '../../parts/texts/mail.ts';
import type { Mailbox } from './types.ts';

export interface FolderNode {
  readonly mailbox: Mailbox;
  readonly path: string;
  readonly ancestorIds: readonly string[];
  readonly hasChildren: boolean;
}

const names = new Map<string | null, string>(Object.entries(roleNames));
const roles = [...names.keys()];
const collator = new Intl.Collator(locale, { numeric: true });

export function folderName({ role, name }: Mailbox): string {
  return names.get(role) ?? name;
}

/** Depth first. A shared folder whose parent is not shared appears at the top level. */
export function folderTree(mailboxes: readonly Mailbox[] = []): FolderNode[] {
  const rank = ({ role }: Mailbox): number => (names.has(role) ? roles.indexOf(role) : roles.length);
  const sorted = mailboxes.toSorted(
    (a, b) => rank(a) - rank(b) || a.sortOrder - b.sortOrder || collator.compare(a.name, b.name),
  );
  const ids = new Set<string | null>(mailboxes.map(({ id }) => id));
  const children = Map.groupBy(sorted, ({ parentId }) => (ids.has(parentId) ? parentId : null));
  const below = (ancestorIds: readonly string[], prefix: string): FolderNode[] =>
    (children.get(ancestorIds.at(-1) ?? null) ?? []).flatMap((mailbox) => {
      const node = { mailbox, ancestorIds, path: prefix + folderName(mailbox), hasChildren: children.has(mailbox.id) };
      return [node, ...below([...ancestorIds, mailbox.id], `${node.path}/`)];
    });
  return below([], '');
}

export function canBecomeParent({ mailbox, ancestorIds }: FolderNode, moved: Mailbox): boolean {
  const isOutside = mailbox.id !== moved.id && !ancestorIds.includes(moved.id);
  return isOutside && mailbox.id !== moved.parentId && mailbox.myRights.mayCreateChild;
}

export function isTrashOrJunk(mailbox: Mailbox | undefined): boolean {
  return mailbox?.role === 'trash' || mailbox?.role === 'junk';
}
