/** Texts that all areas of the webmail use, and those of failed requests. */
import { defineTexts } from './catalogue.ts';

export const t = defineTexts({
  cancel: ['Cancel', 'Abbrechen'],
  close: ['Close', 'Schließen'],
  undo: ['Undo', 'Rückgängig'],
  retry: ['Try again', 'Erneut versuchen'],
  loading: ['Loading…', 'Wird geladen …'],
  noSubject: ['(no subject)', '(kein Betreff)'],
  notifications: ['Notifications', 'Meldungen'],
  unreachable: [
    'The server is not responding. Check your connection and try again.',
    'Der Server antwortet nicht. Prüfen Sie Ihre Verbindung und versuchen Sie es erneut.',
  ],
  refused: [
    (reason: string) => `The server refused the request: ${reason}`,
    (reason: string) => `Der Server hat die Anfrage abgelehnt: ${reason}`,
  ],
});

/** By JMAP error type. */
export const errorTexts = defineTexts({
  forbidden: [
    'You do not have permission to do this. Ask the owner of the mailbox or your administrator.',
    'Dafür fehlt Ihnen die Berechtigung. Wenden Sie sich an den Besitzer des Postfachs oder Ihren Administrator.',
  ],
  overQuota: [
    'The mailbox is full. Empty the trash and try again.',
    'Das Postfach ist voll. Leeren Sie den Papierkorb und versuchen Sie es erneut.',
  ],
  notFound: ['This item no longer exists.', 'Dieses Element existiert nicht mehr.'],
  accountNotFound: ['You no longer have access to this mailbox.', 'Sie haben keinen Zugriff mehr auf dieses Postfach.'],
  alreadyExists: [
    'This name is already in use. Choose another.',
    'Dieser Name ist vergeben. Wählen Sie einen anderen.',
  ],
  mailboxHasChild: [
    'This folder has subfolders. Move or delete them first.',
    'Dieser Ordner hat Unterordner. Verschieben oder löschen Sie diese zuerst.',
  ],
});
