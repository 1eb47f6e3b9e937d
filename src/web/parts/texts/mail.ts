/** Texts of the webmail's frame, folders, list and actions. */
import { defineTexts, formatNumber, plural } from './catalogue.ts';

const messages = (count: number) => plural(count, 'message', 'messages');
const nachrichten = (count: number) => plural(count, 'Nachricht', 'Nachrichten');

export const t = defineTexts({
  mail: ['Mail', 'E-Mail'],
  sections: ['Mail, calendar and contacts', 'E-Mail, Kalender und Kontakte'],
  compose: ['New message', 'Neue Nachricht'],
  settings: ['Settings', 'Einstellungen'],
  account: ['Account', 'Konto'],
  logOut: ['Log out', 'Abmelden'],
  reconnecting: ['Reconnecting…', 'Verbindung wird wiederhergestellt …'],
  waiting: ['Waiting for the server…', 'Warten auf den Server …'],
  shortcuts: ['Keyboard shortcuts', 'Tastenkürzel'],
  useShortcuts: ['Use single-key shortcuts', 'Kürzel mit einzelnen Tasten verwenden'],
  nextPrevious: ['Next or previous conversation', 'Nächste oder vorherige Unterhaltung'],
  open: ['Open', 'Öffnen'],
  respond: ['Reply, reply to all, forward', 'Antworten, allen antworten, weiterleiten'],
  toggleRead: ['Mark as read or unread', 'Als gelesen oder ungelesen markieren'],
  goToFolder: ['Go to folder', 'Zu Ordner wechseln'],

  folders: ['Folders', 'Ordner'],
  closeFolders: ['Close folders', 'Ordnerliste schließen'],
  newFolder: ['New folder', 'Neuer Ordner'],
  newSubfolder: ['New subfolder', 'Neuer Unterordner'],
  name: ['Name', 'Name'],
  slashInName: [
    'A folder name cannot contain “/”. Choose another.',
    'Ein Ordnername darf kein „/“ enthalten. Wählen Sie einen anderen.',
  ],
  save: ['Save', 'Speichern'],
  rename: ['Rename', 'Umbenennen'],
  moveFolder: ['Move folder', 'Ordner verschieben'],
  deleteFolder: ['Delete folder', 'Ordner löschen'],
  emptyFolder: ['Empty folder', 'Ordner leeren'],
  markAllRead: ['Mark all as read', 'Alle als gelesen markieren'],
  topLevel: ['Top level', 'Oberste Ebene'],
  findFolder: ['Find a folder', 'Ordner suchen'],
  noFolders: ['No folder matches.', 'Kein passender Ordner.'],
  folderGone: ['This folder is no longer available', 'Dieser Ordner ist nicht mehr verfügbar'],
  toInbox: ['Go to the inbox', 'Zum Posteingang'],
  readOnly: ['Read-only', 'Nur lesen'],
  optionsOf: [(name: string) => `Options for ${name}`, (name: string) => `Optionen für ${name}`],
  subfoldersOf: [(name: string) => `Subfolders of ${name}`, (name: string) => `Unterordner von ${name}`],
  unreadCount: [
    (count: number) => `${formatNumber(count)} unread`,
    (count: number) => `${formatNumber(count)} ungelesen`,
  ],
  confirmEmpty: [
    (name: string, count: number) => `Move ${messages(count)} from “${name}” to Trash?`,
    (name: string, count: number) => `${nachrichten(count)} aus „${name}“ in den Papierkorb verschieben?`,
  ],
  confirmDeleteFolder: [
    (name: string, count: number) => `Permanently delete “${name}” with ${messages(count)}?`,
    (name: string, count: number) => `„${name}“ mit ${nachrichten(count)} endgültig löschen?`,
  ],

  search: ['Search mail', 'E-Mails durchsuchen'],
  clearSearch: ['Clear search', 'Suche beenden'],
  searchFilters: ['Search filters', 'Suchfilter'],
  results: ['Search results', 'Suchergebnisse'],
  noResults: ['Nothing found', 'Nichts gefunden'],
  noResultsHint: [
    'Try fewer words. Add in:anywhere to search Junk and Trash too.',
    'Versuchen Sie es mit weniger Wörtern. Mit in:anywhere werden auch Spam und Papierkorb durchsucht.',
  ],
  badSearch: [(term: string) => `Cannot search for “${term}”`, (term: string) => `Suche nach „${term}“ nicht möglich`],
  badSearchHint: [
    'Put it in quotes to search for these words. Examples: from:mara OR from:tom, is:unread, label:Work, filename:pdf, larger:5MB, after:2026-12-24, in:Inbox',
    'In Anführungszeichen wird genau dieser Text gesucht. Beispiele: from:mara OR from:tom, is:unread, label:Arbeit, filename:pdf, larger:5MB, after:24.12.2026, in:Posteingang',
  ],
  from: ['From', 'Von'],
  to: ['To', 'An'],
  subject: ['Subject', 'Betreff'],
  lastWeek: ['Last 7 days', 'Letzte 7 Tage'],
  anywhere: ['Include Junk and Trash', 'Mit Spam und Papierkorb'],

  conversations: ['Conversations', 'Unterhaltungen'],
  conversation: ['Conversation', 'Unterhaltung'],
  conversationCount: [
    (count: number) => plural(count, 'conversation', 'conversations'),
    (count: number) => plural(count, 'Unterhaltung', 'Unterhaltungen'),
  ],
  messageCount: [messages, nachrichten],
  loadingOlder: ['Loading older mail…', 'Ältere E-Mails werden geladen …'],
  isEmpty: ['No messages here', 'Keine Nachrichten'],
  cannotLoad: ['Cannot load your mail', 'Ihre E-Mails können nicht geladen werden'],
  nothingOpen: ['Select a conversation to read it', 'Wählen Sie eine Unterhaltung aus'],
  nothingOpenHint: ['Press ? for keyboard shortcuts.', 'Mit ? sehen Sie die Tastenkürzel.'],
  conversationGone: ['This conversation no longer exists', 'Diese Unterhaltung existiert nicht mehr'],
  back: ['Back to the list', 'Zurück zur Liste'],
  more: ['More actions', 'Weitere Aktionen'],
  me: ['me', 'ich'],
  nobody: ['(no name)', '(kein Name)'],
  draft: ['Draft', 'Entwurf'],
  unread: ['Unread', 'Ungelesen'],
  flagged: ['Flagged', 'Gekennzeichnet'],
  label: ['Label', 'Label'],
  hasAttachment: ['Has attachment', 'Mit Anhang'],
  select: ['Select', 'Auswählen'],
  selectAll: ['Select all', 'Alle auswählen'],
  clearSelection: ['Clear selection', 'Auswahl aufheben'],
  selected: [
    (count: number) => `${formatNumber(count)} selected`,
    (count: number) => `${formatNumber(count)} ausgewählt`,
  ],

  destroy: ['Delete permanently', 'Endgültig löschen'],
  confirmDestroy: [
    (count: number) => `Permanently delete ${messages(count)}?`,
    (count: number) => `${nachrichten(count)} endgültig löschen?`,
  ],
  destroyed: [(count: number) => `${messages(count)} deleted`, (count: number) => `${nachrichten(count)} gelöscht`],
  moved: [
    (count: number, folder: string) => `${messages(count)} moved to ${folder}`,
    (count: number, folder: string) => `${nachrichten(count)} nach „${folder}“ verschoben`,
  ],
  copied: [
    (count: number, folder: string) => `${messages(count)} copied to ${folder}`,
    (count: number, folder: string) => `${nachrichten(count)} nach „${folder}“ kopiert`,
  ],
  working: [
    (percent: number) => `Working… ${percent}%. Keep this page open.`,
    (percent: number) => `In Arbeit … ${percent} %. Lassen Sie diese Seite geöffnet.`,
  ],
  collecting: ['Finding the messages…', 'Nachrichten werden ermittelt …'],
  cannotBlock: [
    'Cannot block the sender: the message has no valid address. Report it as junk instead.',
    'Die Nachricht hat keine gültige Absenderadresse. Melden Sie sie stattdessen als Spam.',
  ],
  blocked: [
    (address: string) => `New mail from ${address} will go to Junk`,
    (address: string) => `Neue E-Mails von ${address} landen im Spam-Ordner`,
  ],
});

export const actionLabels = defineTexts({
  archive: ['Archive', 'Archivieren'],
  delete: ['Delete', 'Löschen'],
  move: ['Move to', 'Verschieben'],
  copy: ['Copy to', 'Kopieren'],
  junk: ['Report junk', 'Als Spam melden'],
  notJunk: ['Not junk', 'Kein Spam'],
  read: ['Mark as read', 'Als gelesen markieren'],
  unread: ['Mark as unread', 'Als ungelesen markieren'],
  flag: ['Flag', 'Kennzeichnen'],
  unflag: ['Remove flag', 'Kennzeichnung entfernen'],
});

export const markedTexts = defineTexts({
  read: ['Marked as read', 'Als gelesen markiert'],
  unread: ['Marked as unread', 'Als ungelesen markiert'],
  flag: ['Flagged', 'Gekennzeichnet'],
  unflag: ['Flag removed', 'Kennzeichnung entfernt'],
});

/** In the order of the folder list. */
export const roleNames = defineTexts({
  inbox: ['Inbox', 'Posteingang'],
  drafts: ['Drafts', 'Entwürfe'],
  sent: ['Sent', 'Gesendet'],
  archive: ['Archive', 'Archiv'],
  junk: ['Junk', 'Spam'],
  trash: ['Trash', 'Papierkorb'],
});
