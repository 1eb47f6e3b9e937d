/**
 * Finds the mailboxes in an eDiscovery export. Each is inside a folder "Top of Information Store", with Exchange's own
 * data beside it, and sometimes with "ADDRESS (Primary)" around both. Newer exports write blanks as hyphens.
 */
import { INBOX } from '../../../mail/mailbox-name.ts';
import { folded, specialFolder } from '../special-folders.ts';
import { outlookImportLimits as limits } from './limits.ts';

interface Folder {
  readonly id: number;
  readonly parent: number;
  readonly name: string;
}

const among = (...names: string[]) => {
  const all = new Set(names.map(folded));
  return (name: string): boolean => all.has(folded(name));
};

/** In other languages, it is known by its place. */
const isStoreName = among(
  'Top of Information Store',
  'IPM_SUBTREE',
  'Oberste Ebene des Informationsspeichers',
  "Haut de la banque d'informations",
  "Partie supérieure de la banque d'informations",
  "Sommet de la banque d'informations",
  'Bovenste map van gegevensarchief',
  'インフォメーション ストアの先頭',
);

/** Exchange never translates this name. */
export const isRecoverableItems = among('Recoverable Items');

/** Outlook hides these, but an export does not always say so. */
const SYSTEM_NAMES = new Set([
  'ApplicationDataRoot',
  'SubstrateFiles',
  'SkypeSpacesData',
  'TeamsMessagesData',
  'PersonMetadata',
  'ExternalContacts',
  'Yammer Root',
  'Conversation Action Settings',
  'Quick Step Settings',
  'Recipient Cache',
  'GAL Contacts',
  'Organizational Contacts',
  'PeopleCentricConversation Buddies',
]);

/** The spelling must be exact, because a user may well have a folder "External Contacts". */
export function isSystemName(name: string): boolean {
  return SYSTEM_NAMES.has(name.replaceAll('-', ' '));
}

/** `Primary` for "anna@example.com (Primary)". Undefined for any other folder. */
export function locationIn(name: string): string | undefined {
  return /@.*\((\w+)\)$/.exec(name)?.[1] ?? /\((Primary|MainArchive|AuxArchive)\)$/.exec(name)?.[1];
}

/**
 * The id of each folder that holds a mailbox, with the folder here that its content goes below: none for the user's
 * own, and Archive for her online archive. Empty if the file is no export, even if the user has copied one into it.
 */
export function exportedMailboxes(folders: readonly Folder[], root: Folder, top: number): Map<number, string[]> {
  const below = Map.groupBy(folders, ({ id, parent }) => (id === parent ? undefined : parent));
  const hasMail = ({ id }: Folder): boolean =>
    below.get(id)?.some(({ name }) => [INBOX, 'Sent'].includes(specialFolder(name) ?? '')) === true;
  const storesIn = (parent: Folder, depth: number): { id: number; around: string }[] => {
    const children = below.get(parent.id) ?? [];
    if (depth > limits.exportDepth) return [];
    const isOfExport =
      locationIn(parent.name) !== undefined || children.some(({ name }) => name === 'Recoverable-Items');
    return children.flatMap((child) => {
      if (specialFolder(child.name) || isRecoverableItems(child.name) || isSystemName(child.name)) return [];
      const isStore = child.id !== top && (isStoreName(child.name) || (isOfExport && hasMail(child)));
      if (isStore) return { id: child.id, around: parent.name };
      return hasMail(child) ? [] : storesIn(child, depth + 1);
    });
  };
  const stores = folders.some((each) => each.id === top && hasMail(each)) ? [] : storesIn(root, 0);
  const isArchive = (around: string): boolean => locationIn(around)?.endsWith('Archive') === true;
  const primaries = stores.filter(({ around }) => (locationIn(around) ?? 'Primary') === 'Primary');
  // The mail of several people stays apart.
  const levelsOf = ({ id, around }: (typeof stores)[number]): string[] => {
    if (primaries.length > 1) return [around];
    return id === primaries[0]?.id ? [] : [isArchive(around) ? 'Archive' : around];
  };
  return new Map(stores.map((store) => [store.id, levelsOf(store)]));
}
