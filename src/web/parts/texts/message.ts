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
  isUrgent: ['High importance', 'Hohe Wichtigkeit'],
  isAnswered: ['Answered', 'Beantwortet'],
  isForwarded: ['Forwarded', 'Weitergeleitet'],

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
  alwaysLoadPictures: ['Always from this sender', 'Immer von diesem Absender'],
  picturesAllowed: [
    (address: string) => `Pictures from ${address} now always load. You can change that in the settings.`,
    (address: string) =>
      `Bilder von ${address} werden jetzt immer geladen. Das lässt sich in den Einstellungen ändern.`,
  ],
  truncated: [
    'This message is very long, so only its beginning is shown.',
    'Diese Nachricht ist sehr lang, daher wird nur der Anfang angezeigt.',
  ],
  showMore: ['Show more', 'Mehr anzeigen'],

  // The sender's requests
  receiptRequested: [
    (address: string) => `${address} asks for a read receipt.`,
    (address: string) => `${address} bittet um eine Lesebestätigung.`,
  ],
  sendReceipt: ['Send receipt', 'Bestätigung senden'],
  ignoreReceipt: ['Ignore', 'Ignorieren'],
  receiptSent: ['Read receipt sent', 'Lesebestätigung gesendet'],
  receiptSubject: [(subject: string) => `Read: ${subject}`, (subject: string) => `Gelesen: ${subject}`],
  receiptText: [
    (subject: string, date: string, reader: string) => `Your message “${subject}” of ${date} was opened by ${reader}.`,
    (subject: string, date: string, reader: string) =>
      `Ihre Nachricht „${subject}“ vom ${date} wurde von ${reader} geöffnet.`,
  ],
  isFromList: ['This message is from a mailing list.', 'Diese Nachricht stammt von einer Mailingliste.'],
  unsubscribe: ['Unsubscribe', 'Abbestellen'],
  unsubscribeByMail: ['This request will be sent from your address:', 'Diese Anfrage wird von Ihrer Adresse gesendet:'],
  unsubscribeSent: ['You have asked to be removed from this list.', 'Sie haben diese Liste abbestellt.'],
  unsubscribeByPage: [
    (host: string) => `The sender handles this on a page at ${host}. It opens in a new tab.`,
    (host: string) => `Der Absender nutzt dafür eine Seite auf ${host}. Sie öffnet sich in einem neuen Tab.`,
  ],
  openPage: ['Open the page', 'Seite öffnen'],
  openInstead: [
    (host: string) => `Open the page at ${host} instead`,
    (host: string) => `Stattdessen die Seite auf ${host} öffnen`,
  ],

  // Attachments
  report: ['Report', 'Bericht'],
  originalHeaders: ['Original headers', 'Ursprüngliche Kopfzeilen'],
  downloadAll: ['Download all', 'Alle herunterladen'],
  page: ['Page', 'Seite'],
  zoomIn: ['Zoom in', 'Vergrößern'],
  zoomOut: ['Zoom out', 'Verkleinern'],
  pdfLocked: [
    'This file needs a password. Download it to open it.',
    'Diese Datei ist mit einem Passwort geschützt. Laden Sie sie zum Öffnen herunter.',
  ],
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
  forwardAttached: ['Forward as attachment', 'Als Anhang weiterleiten'],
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

export const protectionTexts = defineTexts({
  signed: [
    'This message has a digital signature. The webmail does not check it.',
    'Diese Nachricht hat eine digitale Signatur. Die Webmail prüft sie nicht.',
  ],
  unreadable: [
    'This message is in an S/MIME form that the webmail cannot show. Open it in a mail program.',
    'Diese Nachricht hat ein S/MIME-Format, das die Webmail nicht anzeigen kann. Öffnen Sie sie in einem Mailprogramm.',
  ],
  smime: [
    'This message is encrypted with S/MIME. Open it in a mail program that has your key.',
    'Diese Nachricht ist mit S/MIME verschlüsselt. Öffnen Sie sie in einem Mailprogramm, das Ihren Schlüssel hat.',
  ],
  pgp: [
    'This message is encrypted with OpenPGP. Open it in a mail program that has your key.',
    'Diese Nachricht ist mit OpenPGP verschlüsselt. Öffnen Sie sie in einem Mailprogramm, das Ihren Schlüssel hat.',
  ],
  microsoft: [
    'This message is encrypted with Microsoft’s rights management. The webmail cannot show it. Open it in Outlook.',
    'Diese Nachricht ist mit Microsofts Rechteverwaltung verschlüsselt und hier nicht lesbar. Öffnen Sie sie in Outlook.',
  ],
});

/** The outcomes and causes of a bounce. */
export const reportTexts = defineTexts({
  failed: [(address: string) => `Not delivered to ${address}.`, (address: string) => `Nicht zugestellt an ${address}.`],
  delayed: [
    (address: string) => `Not yet delivered to ${address}. The server keeps trying.`,
    (address: string) => `Noch nicht zugestellt an ${address}. Der Server versucht es weiter.`,
  ],
  delivered: [(address: string) => `Passed on to ${address}.`, (address: string) => `Weitergegeben an ${address}.`],
  unknownAddress: ['The address does not exist.', 'Die Adresse existiert nicht.'],
  mailboxFull: ['The mailbox is full.', 'Das Postfach ist voll.'],
  tooLarge: ['The message is too large.', 'Die Nachricht ist zu groß.'],
  unreachable: ['The recipient’s server could not be reached.', 'Der Server des Empfängers war nicht erreichbar.'],
  refused: ['The recipient’s server refused the message.', 'Der Server des Empfängers hat die Nachricht abgelehnt.'],
});
