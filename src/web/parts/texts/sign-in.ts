/** Texts of the login, and of the settings for passwords, the second factor and sessions. */
import { defineTexts } from './catalogue.ts';

export const t = defineTexts({
  myMailbox: ['My mailbox', 'Mein Postfach'],
  sessionEnded: [
    'Your session has ended. Log in again to continue; your input has been kept.',
    'Ihre Sitzung ist beendet. Melden Sie sich erneut an; Ihre Eingaben bleiben erhalten.',
  ],
  suspended: ['Suspended access', 'Ausgesetzte Zugriffe'],
  suspendedAbout: [
    'These have no effect until you confirm them, because someone else may have set them up. Confirm only your own, and remove the others. Mail that is not forwarded stays in your mailbox.',
    'Diese Einträge sind bis zu Ihrer Bestätigung unwirksam, weil jemand anderes sie eingerichtet haben könnte. Bestätigen Sie nur Ihre eigenen und entfernen Sie die übrigen. Nicht weitergeleitete E-Mails bleiben in Ihrem Postfach.',
  ],
  suspendedAppPassword: [(name: string) => `App password “${name}”`, (name: string) => `App-Passwort „${name}“`],
  suspendedPasskey: [(name: string) => `Passkey “${name}”`, (name: string) => `Passkey „${name}“`],
  suspendedForwarding: [(to: string) => `Forwarding to ${to}`, (to: string) => `Weiterleitung an ${to}`],
  suspendedRules: ['Forwarding by a script to other addresses', 'Weiterleitung per Skript an weitere Adressen'],
  confirmSelected: ['Confirm selected', 'Auswahl bestätigen'],
  selectSuspended: ['Select what is yours first.', 'Wählen Sie zuerst Ihre eigenen Einträge aus.'],
  confirmedAccess: ['What you have confirmed works again.', 'Die bestätigten Einträge sind wieder wirksam.'],
  logIn: ['Log in', 'Anmelden'],
  address: ['Email address', 'E-Mail-Adresse'],
  password: ['Password', 'Passwort'],
  withPasskey: ['Log in with a passkey', 'Mit Passkey anmelden'],
  withProvider: [(name: string) => `Log in with ${name}`, (name: string) => `Mit ${name} anmelden`],
  code: ['Code', 'Code'],
  codeHelp: [
    'The six digits from your authenticator app, or a recovery code.',
    'Die sechs Ziffern aus Ihrer Authenticator-App oder ein Wiederherstellungscode.',
  ],
  mustEnrol: [
    'Your administrator requires a second factor. Set it up to continue.',
    'Ihr Administrator verlangt einen zweiten Faktor. Richten Sie ihn ein, um fortzufahren.',
  ],

  secondFactor: ['Second factor', 'Zweiter Faktor'],
  factorAbout: [
    'With a second factor, this page also asks for a code from your phone. Mail programs then work only with app passwords.',
    'Mit einem zweiten Faktor fragt diese Seite zusätzlich nach einem Code von Ihrem Telefon. E-Mail-Programme funktionieren dann nur mit App-Passwörtern.',
  ],
  authenticator: ['Authenticator app', 'Authenticator-App'],
  noFactor: ['You have no second factor.', 'Sie haben keinen zweiten Faktor.'],
  setUp: ['Set up', 'Einrichten'],
  scan: [
    'Scan this code with an authenticator app, or enter the key below it.',
    'Scannen Sie diesen Code mit einer Authenticator-App oder geben Sie den Schlüssel darunter ein.',
  ],
  qrCode: ['QR code for the authenticator app', 'QR-Code für die Authenticator-App'],
  openApp: ['Open in an app on this device', 'In einer App auf diesem Gerät öffnen'],
  firstCodeHelp: ['The six digits that the app shows now.', 'Die sechs Ziffern, die die App jetzt anzeigt.'],
  turnOn: ['Turn on', 'Einschalten'],
  turnOff: ['Turn off', 'Ausschalten'],
  onSince: [(time: string) => `On since ${time}.`, (time: string) => `Eingeschaltet seit ${time}.`],
  factorRequired: [
    'Your administrator requires a second factor. If you turn this one off, your next login sets up a new one.',
    'Ihr Administrator verlangt einen zweiten Faktor. Wenn Sie diesen ausschalten, richten Sie bei der nächsten Anmeldung einen neuen ein.',
  ],
  newCodes: ['New recovery codes', 'Neue Wiederherstellungscodes'],
  codesLeft: [
    (count: number) => `Recovery codes left: ${count}.`,
    (count: number) => `Verbleibende Wiederherstellungscodes: ${count}.`,
  ],
  keepCodes: [
    'Keep these recovery codes in a safe place. If you lose your phone, each one replaces a code once. They are not shown again.',
    'Bewahren Sie diese Wiederherstellungscodes sicher auf. Wenn Sie Ihr Telefon verlieren, ersetzt jeder einmal einen Code. Sie werden nicht erneut angezeigt.',
  ],
  needAppPasswords: [
    'Each of your mail programs needs an app password, which you create in the settings.',
    'Jedes Ihrer E-Mail-Programme braucht ein App-Passwort, das Sie in den Einstellungen erstellen.',
  ],
  codesSaved: ['I have saved them', 'Ich habe sie gespeichert'],

  changeYours: ['Change your password', 'Ihr Passwort ändern'],
  changePassword: ['Change password', 'Passwort ändern'],
  currentPassword: ['Current password', 'Aktuelles Passwort'],
  newPassword: ['New password', 'Neues Passwort'],
  newAgain: ['New password again', 'Neues Passwort wiederholen'],
  atLeast: [(count: number) => `At least ${count} characters.`, (count: number) => `Mindestens ${count} Zeichen.`],
  differ: [
    'The two new passwords differ. Type them again.',
    'Die beiden neuen Passwörter sind verschieden. Geben Sie sie erneut ein.',
  ],
  changed: [
    'Your password is changed. Enter the new one in the mail programs that used it. App passwords and passkeys stay valid.',
    'Ihr Passwort ist geändert. Tragen Sie das neue in den E-Mail-Programmen ein, die das alte verwenden. App-Passwörter und Passkeys bleiben gültig.',
  ],
  inDirectory: [
    "Your mail uses the password of your organisation's directory, so it is changed there.",
    'Ihr Postfach verwendet das Passwort aus dem Verzeichnis Ihrer Organisation. Es wird dort geändert.',
  ],
  askHow: ['Ask your administrator how.', 'Fragen Sie Ihren Administrator, wie das geht.'],
  changeThere: ['Change it there', 'Dort ändern'],
  passkeys: ['Passkeys', 'Passkeys'],
  passkeyAdded: [
    'The passkey is added. Use it the next time you log in here.',
    'Der Passkey ist hinzugefügt. Verwenden Sie ihn bei der nächsten Anmeldung.',
  ],
  passkeyRemoved: [
    (name: string) => `The passkey ${name} is removed.`,
    (name: string) => `Der Passkey ${name} ist entfernt.`,
  ],
  noPasskeys: [
    'A passkey opens this page with your fingerprint, face or PIN. You have none yet.',
    'Ein Passkey öffnet diese Seite per Fingerabdruck, Gesicht oder PIN. Sie haben noch keinen.',
  ],
  remove: ['Remove', 'Entfernen'],
  addPasskey: ['Add a passkey', 'Passkey hinzufügen'],
  passkeyName: ['Passkey name', 'Name des Passkeys'],
  passkeyExample: ['For example: Laptop', 'Zum Beispiel: Laptop'],
  passkeyUnavailable: [
    'To add one, use a current browser and the server name, not its IP address.',
    'Verwenden Sie zum Hinzufügen einen aktuellen Browser und den Namen des Servers statt seiner IP-Adresse.',
  ],
  createdOn: [(time: string) => `Created on ${time}`, (time: string) => `Erstellt am ${time}`],

  appPasswords: ['App passwords', 'App-Passwörter'],
  appAbout: [
    'Give each device a password of its own. If you lose one, revoke its password; the others keep working.',
    'Geben Sie jedem Gerät ein eigenes Passwort. Geht eines verloren, widerrufen Sie sein Passwort; die anderen funktionieren weiter.',
  ],
  newAppPassword: ['New app password', 'Neues App-Passwort'],
  create: ['Create', 'Erstellen'],
  device: ['Device', 'Gerät'],
  deviceExample: ['For example: Work phone', 'Zum Beispiel: Diensthandy'],
  yourAppPasswords: ['Your app passwords', 'Ihre App-Passwörter'],
  noAppPasswords: [
    'You have none. To lock out a device that has your main password, change that password.',
    'Sie haben keine. Um ein Gerät auszusperren, das Ihr Hauptpasswort kennt, ändern Sie dieses.',
  ],
  revoke: ['Revoke', 'Widerrufen'],
  revoked: [
    (name: string) => `${name} can no longer log in.`,
    (name: string) => `${name} kann sich nicht mehr anmelden.`,
  ],
  enterOn: [
    (name: string) => `Enter this on ${name} in place of your password. It is shown only once.`,
    (name: string) => `Geben Sie dies auf ${name} statt Ihres Passworts ein. Es wird nur einmal angezeigt.`,
  ],
  tokenHelp: [
    'If a JMAP client asks for an API token, give it this instead:',
    'Wenn ein JMAP-Programm nach einem API-Token fragt, geben Sie stattdessen dies ein:',
  ],
  token: ['API token', 'API-Token'],
  done: ['Done', 'Fertig'],

  logins: ['Recent logins', 'Letzte Anmeldungen'],
  loginsAbout: [
    'The last login from each place. If one was not you, change your password and tell your administrator.',
    'Die letzte Anmeldung von jedem Ort. Stammt eine nicht von Ihnen, ändern Sie Ihr Passwort und informieren Sie Ihren Administrator.',
  ],
  incomplete: [
    'One of the servers is not responding, so some logins may be missing.',
    'Einer der Server antwortet nicht, daher können Anmeldungen fehlen.',
  ],
  time: ['Time', 'Zeit'],
  ipAddress: ['IP address', 'IP-Adresse'],
  protocol: ['Protocol', 'Protokoll'],
  method: ['Method', 'Verfahren'],
  byDelegate: [
    (name: string) => `Opened by ${name} (full access)`,
    (name: string) => `Geöffnet von ${name} (Vollzugriff)`,
  ],
  byAppPassword: [(name: string) => `App password “${name}”`, (name: string) => `App-Passwort „${name}“`],
  byPasskey: [(name: string) => `Passkey “${name}”`, (name: string) => `Passkey „${name}“`],
  passkey: ['Passkey', 'Passkey'],
  provider: ['Single sign-on', 'Single Sign-on'],
  sessions: ['Browsers that are logged in', 'Angemeldete Browser'],
  thisBrowser: ['This browser', 'Dieser Browser'],
  waitsForCode: ['waiting for a code', 'wartet auf einen Code'],
  end: ['End', 'Beenden'],
});
