/** Texts of the list's view options, its labels, and the notices about new mail. */
import { defineTexts, formatNumber } from './catalogue.ts';

export const t = defineTexts({
  view: ['Sort and view', 'Sortierung und Ansicht'],
  sortBy: ['Sort by', 'Sortieren nach'],
  sorts: [
    {
      date: 'Date',
      from: 'Sender',
      to: 'Recipient',
      subject: 'Subject',
      size: 'Size',
      unread: 'Unread',
      flagged: 'Flag',
    },
    {
      date: 'Datum',
      from: 'Absender',
      to: 'Empfänger',
      subject: 'Betreff',
      size: 'Größe',
      unread: 'Ungelesen',
      flagged: 'Kennzeichnung',
    },
  ],
  order: ['Order', 'Reihenfolge'],
  byDate: [
    ['Newest first', 'Oldest first'],
    ['Neueste zuerst', 'Älteste zuerst'],
  ],
  byText: [
    ['A to Z', 'Z to A'],
    ['A bis Z', 'Z bis A'],
  ],
  bySize: [
    ['Largest first', 'Smallest first'],
    ['Größte zuerst', 'Kleinste zuerst'],
  ],
  show: ['View', 'Ansicht'],
  asConversations: ['Group into conversations', 'Als Unterhaltungen'],
  compact: ['Compact list', 'Kompakte Liste'],
  messages: ['Messages', 'Nachrichten'],

  attachmentsPending: [
    (count: number) =>
      `The results may be incomplete: the attachments of ${count === 1 ? 'one message' : `${formatNumber(count)} messages`} are still being read.`,
    (count: number) =>
      `Die Ergebnisse sind eventuell unvollständig: Die Anhänge von ${count === 1 ? 'einer Nachricht' : `${formatNumber(count)} Nachrichten`} werden noch gelesen.`,
  ],
  attachmentsUnreadable: [
    (count: number) =>
      `${count === 1 ? 'One message has an attachment' : `${formatNumber(count)} messages have attachments`} that cannot be searched, such as a scan or a locked file.`,
    (count: number) =>
      `${count === 1 ? 'Eine Nachricht hat einen Anhang, der' : `${formatNumber(count)} Nachrichten haben einen Anhang, der`} sich nicht durchsuchen lässt, etwa einen Scan oder eine geschützte Datei.`,
  ],
  searchAgain: ['Search again', 'Erneut suchen'],

  notify: ['Notify me of new mail', 'Neue E-Mails melden'],
  notificationsBlocked: [
    'Cannot show notifications: the browser does not allow them. Allow them in its settings for this site.',
    'Der Browser erlaubt keine Mitteilungen. Erlauben Sie sie in seinen Einstellungen für diese Website.',
  ],
  newMessages: [
    (count: number) => `${formatNumber(count)} new messages`,
    (count: number) => `${formatNumber(count)} neue Nachrichten`,
  ],

  labels: ['Labels', 'Labels'],
  moreLabels: ['All labels…', 'Alle Labels …'],
  newLabel: ['New label', 'Neues Label'],
  editLabel: ['Edit label', 'Label bearbeiten'],
  deleteLabel: ['Delete label', 'Label löschen'],
  confirmDeleteLabel: [
    (name: string) => `Delete the label “${name}”? Its messages stay in their folders.`,
    (name: string) => `Das Label „${name}“ löschen? Die Nachrichten bleiben in ihren Ordnern.`,
  ],
  labelExists: [
    'You have a label with this name already. Choose another.',
    'Ein Label mit diesem Namen existiert bereits. Wählen Sie einen anderen.',
  ],
  noLabels: ['You have no labels yet.', 'Sie haben noch keine Labels.'],
  labelAdded: [(name: string) => `Label “${name}” added`, (name: string) => `Label „${name}“ hinzugefügt`],
  labelRemoved: [(name: string) => `Label “${name}” removed`, (name: string) => `Label „${name}“ entfernt`],
  done: ['Done', 'Fertig'],

  banners: ['What happens to new mail', 'Was mit neuen E-Mails geschieht'],
  accessSuspended: [
    'App passwords, passkeys or forwardings are suspended until you confirm them.',
    'App-Passwörter, Passkeys oder Weiterleitungen sind bis zu Ihrer Bestätigung ausgesetzt.',
  ],
  repliesOn: ['Automatic replies are on.', 'Automatische Antworten sind aktiv.'],
  repliesOnUntil: [
    (time: string) => `Automatic replies are on until ${time}.`,
    (time: string) => `Automatische Antworten sind bis ${time} aktiv.`,
  ],
  forwarded: [
    (to: string) => `Your mail is forwarded to ${to}.`,
    (to: string) => `Ihre E-Mails werden an ${to} weitergeleitet.`,
  ],
  turnOff: ['Turn off', 'Ausschalten'],
});
