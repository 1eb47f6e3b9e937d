/**
 * The folders of a PST or OST file, with their names here. Special folders are found by the references that Outlook
 * keeps to them (MS-OXOSFLD), which work in any language. An export may lack those, so well-known names count too.
 */
import { isProblem } from '../../../base/problem.ts';
import { INBOX } from '../../../mail/mailbox-name.ts';
import { withFormerDecoding } from '../../../mail/message/encoding/former-decoding.ts';
import { Properties } from '../../../mail/outlook/properties.ts';
import { nodeIds, type PstFile } from '../../pst/pst-file.ts';
import { folderNameOf } from '../folder-names.ts';
import { specialFolder } from '../special-folders.ts';
import { exportedMailboxes, isRecoverableItems, isSystemName, locationIn } from './export-layout.ts';
import { outlookImportLimits as limits } from './limits.ts';

export interface OutlookFolder {
  readonly id: number;
  /** As Outlook shows it, for the report. */
  readonly path: string;
  /** The folder for its mail. Undefined if the name is not valid here. */
  readonly folderName: string | undefined;
  /** The calendar or address book for its other items. Empty for the default one. */
  readonly collectionName: string;
  /** The name that 0.5.0 may have given that collection instead. */
  readonly formerCollectionName: string;
  /** Whether it is in the trash, also in that of an online archive. */
  readonly isDeleted: boolean;
  /** Why its items are skipped. */
  readonly refusal: string | undefined;
  /** Whether it is created even if it has no mail. */
  readonly isMailFolder: boolean;
}

const tags = {
  isHidden: 0x10f4,
  name: 0x3001,
  top: 0x35e0,
  outbox: 0x35e2,
  trash: 0x35e3,
  sent: 0x35e4,
  archive: 0x35ff,
  containerClass: 0x3613,
  calendar: 0x36d0,
  contacts: 0x36d1,
  tasks: 0x36d4,
  drafts: 0x36d7,
  /** Conflicts, Sync Issues, Local Failures, Server Failures and Junk. */
  further: 0x36d8,
  /** The id of an OST's folder on the server. */
  serverId: 0x67f4,
};

/** The store of an OST names no folders. These have fixed ids. */
const OST_FOLDERS = { top: 0x2142, trash: 0x2162, inbox: 0x2182, outbox: 0x21a2, sent: 0x21c2 };
/** The usual id of a PST's top folder, for a file whose store is damaged. */
const PST_TOP = 0x8022;

const ROLE_NAMES = [
  ['inbox', INBOX],
  ['sent', 'Sent'],
  ['drafts', 'Drafts'],
  ['trash', 'Trash'],
  ['junk', 'Junk'],
  ['archive', 'Archive'],
] as const;
const DEFAULT_CLASSES = { calendar: 'ipf.appointment', contacts: 'ipf.contact', tasks: 'ipf.task' } as const;
const INTERNAL_CLASS = /^ipf\.(?:configuration|contact\.(?:recipientcache|galcontacts|moc\.|peoplecentric))/;
const SYNC_ISSUES = /^(?:sync.issues|synchronisierungsprobleme|problèmes.de.synchronisation)$/i;

const INTERNAL = "they are Outlook's own data";
const NO_PROPERTIES = new Properties(() => undefined);

interface StoredFolder {
  readonly id: number;
  readonly parent: number;
  readonly name: string;
  readonly containerClass: string;
  readonly properties: Properties;
}

/** `parents` has every folder's parent. `onDamage` is called for each folder whose name cannot be read. */
export function readFolders(
  pst: PstFile,
  parents: ReadonlyMap<number, number>,
  onDamage: (name: string, why: string) => void,
): OutlookFolder[] {
  const stored = new Map([...parents].map(([id, parent]) => [id, storedFolder(pst, id, parent, onDamage)]));
  const special = specialIds(pst, stored);
  return [...stored.values()].map((folder) => described(folder, lineOf(folder, stored), special));
}

function storedFolder(pst: PstFile, id: number, parent: number, onDamage: (name: string, why: string) => void) {
  try {
    const properties = pst.properties(id);
    const containerClass = properties.text(tags.containerClass)?.toLowerCase() ?? '';
    return { id, parent, name: properties.text(tags.name) ?? '', containerClass, properties };
  } catch (error) {
    if (!isProblem(error)) throw error;
    const name = `Recovered folder ${id >>> 5}`;
    if (id !== nodeIds.rootFolder) onDamage(name, error.message);
    return { id, parent, name, containerClass: '', properties: NO_PROPERTIES };
  }
}

/**
 * The folder and its ancestors, the highest first. The root is missing if a parent is lost or the parents form a cycle.
 */
function lineOf(folder: StoredFolder, stored: ReadonlyMap<number, StoredFolder>): StoredFolder[] {
  const line = [folder];
  for (let next = stored.get(folder.parent); next && !line.includes(next); next = stored.get(next.parent)) {
    if (line.length > limits.folderDepth) return [folder];
    line.unshift(next);
  }
  return line;
}

type Role = keyof typeof OST_FOLDERS | keyof typeof DEFAULT_CLASSES | 'drafts' | 'junk' | 'archive';
type SpecialIds = Partial<Record<Role, number | undefined>> & {
  readonly syncIssues: readonly (number | undefined)[];
  /** The top folder, and those inside it that only wrap the mailbox. */
  readonly wrappers: readonly number[];
  /** See `exportedMailboxes`. */
  readonly exported: ReadonlyMap<number, readonly string[]>;
};

function specialIds(pst: PstFile, stored: ReadonlyMap<number, StoredFolder>): SpecialIds {
  const folders = [...stored.values()];
  const byServerId = new Map(
    folders.map(({ id, properties }) => [
      orNothing(() => properties.raw(tags.serverId)?.values[0]?.toString('hex', 2)),
      id,
    ]),
  );
  // An entry id ends with a node id, or with the server's counter for the folder (MS-OXCDATA 2.2.4.1).
  const idsIn = (properties: Properties | undefined, tag: number): (number | undefined)[] =>
    (orNothing(() => properties?.bytesList(tag)) ?? [])
      .map((entry) => (entry.length === 24 ? entry.readUInt32LE(20) : byServerId.get(entry.toString('hex', 38, 44))))
      .map((id) => (stored.has(id ?? 0) ? id : undefined));
  const store = orNothing(() => pst.properties(nodeIds.store));
  const inStore = (role: 'top' | 'trash' | 'outbox' | 'sent') => idsIn(store, tags[role])[0];
  const isOst = inStore('top') === undefined && stored.has(OST_FOLDERS.top);
  const fixed = isOst
    ? OST_FOLDERS
    : {
        top: inStore('top') ?? (stored.has(PST_TOP) ? PST_TOP : nodeIds.rootFolder),
        trash: inStore('trash'),
        outbox: inStore('outbox'),
        sent: inStore('sent'),
      };
  const root = { id: nodeIds.rootFolder, parent: nodeIds.rootFolder, name: '' };
  const exported = exportedMailboxes(isOst ? [] : folders, root, fixed.top);
  const ownExported = exported.keys().find((id) => exported.get(id)?.length === 0);
  const inbox = isOst
    ? stored.get(OST_FOLDERS.inbox)
    : inboxAmong(folders, ownExported ?? fixed.top, exported.size > 0 ? 1 : limits.folderDepth);
  const referred = (tag: number) => [
    ...idsIn(inbox?.properties, tag),
    ...idsIn(stored.get(nodeIds.rootFolder)?.properties, tag),
  ];
  const mailboxTop = inbox?.parent ?? ownExported ?? fixed.top;
  const above =
    inbox === undefined
      ? []
      : lineOf(inbox, stored)
          .slice(0, -1)
          .map(({ id }) => id);
  const defaultOf = (role: keyof typeof DEFAULT_CLASSES) =>
    referred(tags[role])[0] ??
    folders.find(({ parent, name }) => parent === ownExported && name.toLowerCase() === role)?.id ??
    folders.find(({ parent, containerClass }) => parent === mailboxTop && containerClass === DEFAULT_CLASSES[role])?.id;
  return {
    ...fixed,
    inbox: inbox?.id,
    drafts: referred(tags.drafts)[0],
    archive: referred(tags.archive)[0],
    junk: referred(tags.further)[4],
    syncIssues: referred(tags.further).slice(0, 4),
    calendar: defaultOf('calendar'),
    contacts: defaultOf('contacts'),
    tasks: defaultOf('tasks'),
    wrappers: exported.size > 0 ? [...exported.keys()] : [fixed.top, ...above.slice(above.indexOf(fixed.top) + 1)],
    exported,
  };
}

/**
 * Only the inbox and the root refer to other special folders. An export may put the whole mailbox inside further
 * folders, but an inbox among several, or beside other mail, is a folder that the user has archived.
 */
function inboxAmong(folders: readonly StoredFolder[], top: number, maxDepth: number): StoredFolder | undefined {
  const refersToOthers = ({ id, properties }: StoredFolder): boolean =>
    id !== nodeIds.rootFolder && [tags.drafts, tags.calendar].some((tag) => orNothing(() => properties.bytes(tag)));
  const below = Map.groupBy(folders, ({ parent }) => parent);
  for (let [parent, depth] = [top, 0]; depth < maxDepth; depth++) {
    const children = below.get(parent) ?? [];
    const inbox = children.find(refersToOthers) ?? children.find(({ name }) => specialFolder(name) === INBOX);
    const [only, ...others] = children.filter(
      ({ name }) =>
        specialFolder(name) !== 'Trash' && !(isRecoverableItems(name) && name.includes('-')) && !isSystemName(name),
    );
    if (inbox !== undefined || only === undefined || others.length > 0) return inbox;
    parent = only.id;
  }
  return undefined;
}

function described(folder: StoredFolder, line: readonly StoredFolder[], special: SpecialIds): OutlookFolder {
  const wrapperAt = line.findLastIndex(({ id }) => special.wrappers.includes(id));
  const own = line.slice(wrapperAt + 1);
  const above = special.exported.get(line[wrapperAt]?.id ?? 0) ?? [];
  const names = own.map(({ id }) => ROLE_NAMES.find(([role]) => special[role] === id)?.[1]);
  // A special folder is at the top here, wherever the file has it.
  const start = Math.max(0, names.findLastIndex(Boolean));
  const levels = own.map(({ name }, index) => names[index] ?? name).slice(start);
  const isDefault = [special.calendar, special.contacts, special.tasks].includes(folder.id) || own.length === 0;
  const isOutside = line[0]?.id === nodeIds.rootFolder && own.length === line.length;
  const holdsMail = ['', 'ipf.note', 'ipf.imap'].includes(folder.containerClass) && folder.id !== special.outbox;
  const refusal = refusalOf(own, special, isOutside);
  const formerName = withFormerDecoding(() => orNothing(() => folder.properties.text(tags.name))) ?? '';
  return {
    id: folder.id,
    path: [...above, ...(own.length === 0 ? [folder] : own).flatMap(({ name }) => name || [])].join('/'),
    folderName: folderNameOf([...above, ...levels]),
    collectionName: isDefault ? '' : folder.name,
    formerCollectionName: isDefault && special.exported.size === 0 ? '' : formerName,
    isDeleted: specialFolder(levels[0] ?? '') === 'Trash',
    refusal,
    isMailFolder: holdsMail && refusal === undefined && folder.properties !== NO_PROPERTIES,
  };
}

function refusalOf(own: readonly StoredFolder[], special: SpecialIds, isOutside: boolean): string | undefined {
  // A later part of an export may have such folders without the mailbox beside them.
  const first = own[locationIn(own[0]?.name ?? '') === undefined ? 0 : 1]?.name ?? '';
  // Exchange exports it unless it is given -ExcludeDumpster.
  if ((isOutside ? own.map(({ name }) => name) : [first]).some(isRecoverableItems))
    return 'they were deleted for good there';
  if (isOutside) return "they are outside the mailbox's folders";
  const isInternal = ({ id, name, containerClass, properties }: StoredFolder): boolean =>
    (special.exported.size > 0 && isSystemName(name)) ||
    special.syncIssues.includes(id) ||
    INTERNAL_CLASS.test(containerClass) ||
    orNothing(() => properties.flag(tags.isHidden)) === true;
  return SYNC_ISSUES.test(first) || isSystemName(first) || own.some(isInternal) ? INTERNAL : undefined;
}

/** For data whose loss changes only how folders are named. */
export function orNothing<T>(read: () => T): T | undefined {
  try {
    return read();
  } catch (error) {
    if (!isProblem(error)) throw error;
    return undefined;
  }
}
