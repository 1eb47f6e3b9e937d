/** Texts of the composer and its settings. */
import { defineTexts, plural } from './catalogue.ts';

export const t = defineTexts({
  newMessage: ['New message', 'Neue Nachricht'],
  from: ['From', 'Von'],
  to: ['To', 'An'],
  cc: ['Cc', 'Cc'],
  bcc: ['Bcc', 'Bcc'],
  subject: ['Subject', 'Betreff'],
  date: ['Date', 'Datum'],
  message: ['Message', 'Nachricht'],
  forwarded: ['Forwarded message:', 'Weitergeleitete Nachricht:'],
  wrote: [
    (date: string, author: string) => `On ${date}, ${author} wrote:`,
    (date: string, author: string) => `Am ${date} schrieb ${author}:`,
  ],
  minimise: ['Minimise', 'Minimieren'],
  restore: ['Continue writing', 'Weiterschreiben'],
  enlarge: ['Larger window', 'Größeres Fenster'],
  shrink: ['Smaller window', 'Kleineres Fenster'],
  options: ['Message options', 'Nachrichtenoptionen'],
  writingAs: [(name: string) => `You are writing as ${name}.`, (name: string) => `Sie schreiben als ${name}.`],
  writingOnBehalf: [
    (name: string) => `You are writing on behalf of ${name}.`,
    (name: string) => `Sie schreiben im Auftrag von ${name}.`,
  ],
  keptInOwnSent: ['The copy goes to your own Sent folder.', 'Die Kopie kommt in Ihren eigenen Ordner „Gesendet“.'],
  keptInSentOf: [
    (mailbox: string) => `The copy goes to the Sent folder of ${mailbox}.`,
    (mailbox: string) => `Die Kopie kommt in den Ordner „Gesendet“ von ${mailbox}.`,
  ],

  suggestions: ['Suggestions', 'Vorschläge'],
  recipientCount: [
    (count: number) => plural(count, 'recipient', 'recipients'),
    (count: number) => plural(count, 'Empfänger', 'Empfänger'),
  ],
  edit: [(name: string) => `Edit ${name}`, (name: string) => `${name} bearbeiten`],
  remove: [(name: string) => `Remove ${name}`, (name: string) => `${name} entfernen`],
  withoutAddress: [
    (names: string) => `Not added, because they have no email address: ${names}`,
    (names: string) => `Nicht hinzugefügt, weil die E-Mail-Adresse fehlt: ${names}`,
  ],
  noRecipients: ['Add at least one recipient.', 'Geben Sie mindestens einen Empfänger an.'],
  invalidAddress: [
    (text: string) => `“${text}” is not an email address. Correct or remove it.`,
    (text: string) => `„${text}“ ist keine E-Mail-Adresse. Korrigieren oder entfernen Sie den Eintrag.`,
  ],
  tooManyRecipients: [
    (limit: number) => `Nothing was added: a field takes up to ${limit} recipients. Split the list.`,
    (limit: number) => `Nichts hinzugefügt: Ein Feld fasst bis zu ${limit} Empfänger. Teilen Sie die Liste auf.`,
  ],
  refusedRecipients: [
    (list: string, reason: string) => `Nothing was sent. ${reason} Correct or remove ${list}.`,
    (list: string, reason: string) =>
      `Es wurde nichts gesendet. Korrigieren oder entfernen Sie ${list}. Der Server meldet: ${reason}`,
  ],

  formatting: ['Formatting', 'Formatierung'],
  bold: ['Bold', 'Fett'],
  italic: ['Italic', 'Kursiv'],
  underline: ['Underline', 'Unterstrichen'],
  bullets: ['Bulleted list', 'Aufzählung'],
  numbers: ['Numbered list', 'Nummerierte Liste'],
  quote: ['Quote', 'Zitat'],
  link: ['Link', 'Link'],
  linkAddress: ['Web or email address', 'Web- oder E-Mail-Adresse'],
  removeLink: ['Remove link', 'Link entfernen'],
  apply: ['Apply', 'Übernehmen'],
  picture: ['Insert picture', 'Bild einfügen'],
  clearFormat: ['Remove formatting', 'Formatierung entfernen'],
  font: ['Font', 'Schriftart'],
  fontSize: ['Font size', 'Schriftgröße'],
  colours: ['Colours', 'Farben'],
  textColour: ['Text colour', 'Textfarbe'],
  highlight: ['Highlight', 'Hervorhebung'],
  defaultStyle: ['Default', 'Standard'],
  richText: ['Rich text', 'Formatierter Text'],
  plainText: ['Plain text', 'Nur Text'],
  losesFormatting: [
    'The formatting will be lost, and pictures will become attachments.',
    'Die Formatierung geht verloren, und Bilder werden zu Anhängen.',
  ],

  attach: ['Attach files', 'Dateien anhängen'],
  attachment: ['Attachment', 'Anhang'],
  attachments: ['Attachments', 'Anhänge'],
  uploading: [(name: string) => `Uploading ${name}`, (name: string) => `${name} wird hochgeladen`],
  attachAgain: [
    'No longer available. Remove it and attach it again.',
    'Nicht mehr verfügbar. Bitte entfernen und erneut anhängen.',
  ],
  fileUnreadable: [
    'Cannot read this file. If it is a folder, attach a ZIP file of it.',
    'Die Datei ist nicht lesbar. Hängen Sie Ordner als ZIP-Datei an.',
  ],
  notUploaded: [
    (name: string) => `${name} has not been uploaded yet. Wait for it, or remove it.`,
    (name: string) => `${name} ist noch nicht hochgeladen. Warten Sie, oder entfernen Sie die Datei.`,
  ],
  fileTooLarge: [
    (name: string, limit: string) => `Cannot attach ${name}: attachments may total ${limit}. Send a link instead.`,
    (name: string, limit: string) => `${name} ist zu groß: Erlaubt sind insgesamt ${limit}. Senden Sie einen Link.`,
  ],
  tooManyFiles: [
    (limit: number) => `A message takes up to ${limit} attachments. Combine them in a ZIP file.`,
    (limit: number) => `Eine Nachricht fasst bis zu ${limit} Anhänge. Packen Sie sie in eine ZIP-Datei.`,
  ],

  saveDraft: ['Save draft', 'Entwurf speichern'],
  saveAndClose: ['Save and close', 'Speichern und schließen'],
  saving: ['Saving…', 'Wird gespeichert …'],
  saved: ['Draft saved', 'Entwurf gespeichert'],
  notSaved: [
    (reason: string) => `Your latest changes are only in this browser. ${reason}`,
    (reason: string) => `Ihre letzten Änderungen liegen nur in diesem Browser. ${reason}`,
  ],
  conflict: [
    'This draft was changed, sent or deleted elsewhere. Your version is kept as a separate draft.',
    'Dieser Entwurf wurde anderswo geändert, gesendet oder gelöscht. Ihre Fassung bleibt als eigener Entwurf erhalten.',
  ],
  discard: ['Discard', 'Verwerfen'],
  discarding: ['Discarding…', 'Wird verworfen …'],
  discardTitle: ['Discard this draft?', 'Entwurf verwerfen?'],
  discardText: ['Its text and attachments will be deleted.', 'Text und Anhänge werden gelöscht.'],
  discardUnconfirmed: [
    'The message may already have been sent. Discarding does not recall it.',
    'Die Nachricht wurde möglicherweise schon gesendet. Das Verwerfen ruft sie nicht zurück.',
  ],
  unsavedTitle: ['A draft is not saved', 'Ein Entwurf ist nicht gespeichert'],
  unsavedText: [
    'A draft in this or another tab has changes that are only in this browser. Logging out deletes them.',
    'Änderungen an einem Entwurf in diesem oder einem anderen Tab liegen nur im Browser. Das Abmelden löscht sie.',
  ],
  logOutAnyway: ['Log out anyway', 'Trotzdem abmelden'],

  send: ['Send', 'Senden'],
  sending: ['Sending…', 'Wird gesendet …'],
  sent: ['Message sent', 'Nachricht gesendet'],
  urgent: ['High importance', 'Hohe Wichtigkeit'],
  requestReceipt: ['Request a read receipt', 'Lesebestätigung anfordern'],
  receiptRequested: ['Read receipt', 'Lesebestätigung'],
  sendLater: ['Send later', 'Später senden'],
  thisMorning: ['This morning', 'Heute Morgen'],
  thisAfternoon: ['This afternoon', 'Heute Nachmittag'],
  tomorrowMorning: ['Tomorrow morning', 'Morgen früh'],
  tomorrowAfternoon: ['Tomorrow afternoon', 'Morgen Nachmittag'],
  mondayMorning: ['Monday morning', 'Montagmorgen'],
  otherTime: ['Another time', 'Anderer Zeitpunkt'],
  sendLaterHelp: [
    'The server sends the message, also when this page is closed.',
    'Der Server sendet die Nachricht, auch wenn diese Seite geschlossen ist.',
  ],
  timeHasPassed: [
    'Nothing was sent: that time has passed. Choose a later one.',
    'Es wurde nichts gesendet: Der Zeitpunkt ist vorbei. Wählen Sie einen späteren.',
  ],
  schedule: ['Schedule', 'Planen'],
  scheduled: ['Scheduled', 'Geplant'],
  scheduledFor: [(time: string) => `Will be sent on ${time}`, (time: string) => `Wird am ${time} gesendet`],
  scheduledIn: [(mailbox: string) => `In the mailbox ${mailbox}`, (mailbox: string) => `Im Postfach ${mailbox}`],
  nothingScheduled: ['No messages are waiting.', 'Es warten keine Nachrichten.'],
  cancelSending: ['Cancel sending', 'Senden abbrechen'],
  deletedNotSent: ['The scheduled message will not be sent.', 'Die geplante Nachricht wird nicht gesendet.'],
  notScheduled: ['This message is no longer scheduled.', 'Diese Nachricht ist nicht mehr geplant.'],
  scheduleFor: [(time: string) => `Schedule for ${time}`, (time: string) => `Für ${time} planen`],
  notRescheduled: [
    (reason: string) => `The message could not be scheduled again, and is in Drafts. ${reason}`,
    (reason: string) => `Die Nachricht ließ sich nicht erneut planen und liegt in den Entwürfen. ${reason}`,
  ],
  noSubjectTitle: ['Send without a subject?', 'Ohne Betreff senden?'],
  noSubjectText: ['The subject of this message is empty.', 'Der Betreff dieser Nachricht ist leer.'],
  checkBeforeSending: [
    'Not sent yet. Check the Sent folder, then send again if you still want to.',
    'Noch nicht gesendet. Prüfen Sie den Ordner „Gesendet“, und senden Sie bei Bedarf erneut.',
  ],
  unconfirmed: [
    'The server has not confirmed the message. Try again; it will not be sent twice.',
    'Der Server hat die Nachricht nicht bestätigt. Versuchen Sie es erneut; sie wird nicht doppelt gesendet.',
  ],
  tooLate: ['Too late to undo: the message is already on its way.', 'Zu spät: Die Nachricht ist schon unterwegs.'],
  undoFailed: [
    (reason: string) => `The message may not have been stopped. ${reason}`,
    (reason: string) => `Die Nachricht wurde möglicherweise nicht angehalten. ${reason}`,
  ],
  textTooLong: [
    'This text is too long to forward or edit here. Forward it as an attachment.',
    'Der Text ist zu lang zum Weiterleiten oder Bearbeiten. Leiten Sie die Nachricht als Anhang weiter.',
  ],
  noIdentity: [
    'This mailbox has no address to send from. Ask your administrator.',
    'Dieses Postfach hat keine Absenderadresse. Wenden Sie sich an Ihren Administrator.',
  ],

  identitiesTitle: ['Names and signatures', 'Namen und Signaturen'],
  identitiesAbout: [
    'You can send from these addresses. Your administrator can add more.',
    'Von diesen Adressen können Sie senden. Ihr Administrator kann weitere hinzufügen.',
  ],
  inMailbox: [
    (address: string, mailbox: string) => `${address}, in the mailbox ${mailbox}`,
    (address: string, mailbox: string) => `${address}, im Postfach ${mailbox}`,
  ],
  senderName: ['Sender name', 'Absendername'],
  replyTo: ['Send replies to', 'Antworten an'],
  replyToHelp: [
    'Leave it empty to get replies at this address.',
    'Leer lassen, um Antworten an diese Adresse zu erhalten.',
  ],
  signature: ['Signature', 'Signatur'],
  signatureTooLong: [
    'Cannot save the signature: it is too long. Remove a picture or some text.',
    'Die Signatur ist zu lang zum Speichern. Entfernen Sie ein Bild oder etwas Text.',
  ],
  save: ['Save', 'Speichern'],
  identitySaved: ['Saved. It applies to new messages.', 'Gespeichert. Die Änderung gilt für neue Nachrichten.'],
  inThisBrowser: ['Writing in this browser', 'Schreiben in diesem Browser'],
  format: ['Format of new messages', 'Format neuer Nachrichten'],
  undoTime: ['Time to undo sending', 'Frist, um das Senden rückgängig zu machen'],
  noUndo: ['None: send at once', 'Keine: sofort senden'],
  seconds: [(count: string) => `${count} seconds`, (count: string) => `${count} Sekunden`],
  handleMailto: ['Open email links here', 'E-Mail-Links hier öffnen'],
});

export const colourNames = defineTexts({
  black: ['Black', 'Schwarz'],
  grey: ['Grey', 'Grau'],
  red: ['Red', 'Rot'],
  orange: ['Orange', 'Orange'],
  yellow: ['Yellow', 'Gelb'],
  green: ['Green', 'Grün'],
  blue: ['Blue', 'Blau'],
  purple: ['Purple', 'Violett'],
});

/** By JMAP error type. */
export const sendErrors = defineTexts({
  tooLarge: [
    'The message is too large. Remove an attachment or a picture.',
    'Die Nachricht ist zu groß. Entfernen Sie einen Anhang oder ein Bild.',
  ],
  tooManyRecipients: [
    'Nothing was sent: there are too many recipients. Split them over several messages.',
    'Es wurde nichts gesendet: zu viele Empfänger. Verteilen Sie sie auf mehrere Nachrichten.',
  ],
  forbiddenFrom: [
    'You may not send from this address. Choose another, or ask your administrator.',
    'Von dieser Adresse dürfen Sie nicht senden. Wählen Sie eine andere, oder fragen Sie Ihren Administrator.',
  ],
});
