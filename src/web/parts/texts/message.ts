/** Texts of the conversation and message view. */
import { defineTexts, formatNumber } from './catalogue.ts';

export const t = defineTexts({
  // The conversation
  expandAll: ['Expand all', 'Alle aufklappen'],
  collapseAll: ['Collapse all', 'Alle zuklappen'],
  moreMessages: [
    (count: number) => `${formatNumber(count)} more messages`,
    (count: number) => `${formatNumber(count)} weitere Nachrichten`,
  ],
  draft: ['Draft', 'Entwurf'],
  isUnread: ['Unread', 'Ungelesen'],
  isFlagged: ['Flagged', 'Gekennzeichnet'],

  // Headers
  from: ['From', 'Von'],
  sender: ['Sent by', 'Gesendet von'],
  replyTo: ['Reply to', 'Antwort an'],
  to: ['To', 'An'],
  cc: ['Cc', 'Cc'],
  bcc: ['Bcc', 'Bcc'],
  subject: ['Subject', 'Betreff'],
  date: ['Date', 'Datum'],
  details: ['Details', 'Details'],
  toNames: [(names: string) => `to ${names}`, (names: string) => `an ${names}`],
  unknownSender: ['Unknown sender', 'Unbekannter Absender'],
  sentBy: [
    (sender: string, author: string) => `Sent by ${sender} on behalf of ${author}`,
    (sender: string, author: string) => `Gesendet von ${sender} im Namen von ${author}`,
  ],
  mayBeForged: ['The sender may be forged.', 'Der Absender ist möglicherweise gefälscht.'],
  dmarcFailed: [
    'This message failed the DMARC check of its domain. Be careful with its links and attachments.',
    'Diese Nachricht hat die DMARC-Prüfung ihrer Domain nicht bestanden. Vorsicht bei Links und Anhängen.',
  ],
  dmarcIncomplete: [
    'The DMARC check of this message could not be completed.',
    'Die DMARC-Prüfung dieser Nachricht konnte nicht abgeschlossen werden.',
  ],

  // The body
  message: ['Message', 'Nachricht'],
  messageText: ['Message text', 'Nachrichtentext'],
  quotedText: ['Quoted text', 'Zitierter Text'],
  remoteBlocked: [
    'Remote pictures are blocked to protect your privacy.',
    'Externe Bilder sind zum Schutz Ihrer Privatsphäre blockiert.',
  ],
  loadPictures: ['Load pictures', 'Bilder laden'],
  truncated: [
    'This message is very long, so only its beginning is shown.',
    'Diese Nachricht ist sehr lang, daher wird nur der Anfang angezeigt.',
  ],
  showMore: ['Show more', 'Mehr anzeigen'],

  // Attachments
  attachment: ['Attachment', 'Anhang'],
  attachments: ['Attachments', 'Anhänge'],
  allAttachments: [
    (count: number) => `Show all ${count} attachments`,
    (count: number) => `Alle ${count} Anhänge anzeigen`,
  ],
  download: ['Download', 'Herunterladen'],
  downloadFile: [(name: string) => `Download ${name}`, (name: string) => `${name} herunterladen`],
  downloading: [(name: string) => `Downloading ${name}…`, (name: string) => `${name} wird heruntergeladen …`],
  noPreview: [
    'This file has no preview. Download it to open it.',
    'Für diese Datei gibt es keine Vorschau. Laden Sie sie zum Öffnen herunter.',
  ],
  fileTruncated: [
    'Only the beginning is shown. Download the file to see all of it.',
    'Es wird nur der Anfang angezeigt. Laden Sie die Datei herunter, um alles zu sehen.',
  ],

  // Actions
  messageActions: ['Message actions', 'Aktionen für diese Nachricht'],
  reply: ['Reply', 'Antworten'],
  replyAll: ['Reply all', 'Allen antworten'],
  forward: ['Forward', 'Weiterleiten'],
  editDraft: ['Edit draft', 'Entwurf bearbeiten'],
  blockSender: ['Block sender', 'Absender blockieren'],
  showSource: ['Show source', 'Quelltext anzeigen'],
  source: ['Message source', 'Quelltext der Nachricht'],
  downloadMessage: ['Download message', 'Nachricht herunterladen'],
  print: ['Print', 'Drucken'],
  printConversation: ['Print conversation', 'Unterhaltung drucken'],
  preparingPrint: ['Preparing to print…', 'Der Druck wird vorbereitet …'],
  tooManyToPrint: [
    (limit: number) => `Cannot print more than ${limit} messages at once. Print single messages from their menus.`,
    (limit: number) =>
      `Es lassen sich höchstens ${limit} Nachrichten auf einmal drucken. Drucken Sie einzelne über deren Menü.`,
  ],
});
