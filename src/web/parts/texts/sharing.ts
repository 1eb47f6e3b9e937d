/** Texts of the dialogs that share a folder, and that share, import and export a calendar or an address book. */
import { defineTexts, formatNumber } from './catalogue.ts';

export const t = defineTexts({
  share: ['Share', 'Freigeben'],
  shareTitle: [(name: string) => `Share “${name}”`, (name: string) => `„${name}“ freigeben`],
  grantee: ['User or group', 'Benutzer oder Gruppe'],
  access: ['Access', 'Zugriff'],
  accessOf: [(address: string) => `Access of ${address}`, (address: string) => `Zugriff von ${address}`],
  levels: [
    { freeBusy: 'Free/busy only', read: 'Read', write: 'Read and write' },
    { freeBusy: 'Nur Frei/Gebucht', read: 'Lesen', write: 'Lesen und schreiben' },
  ],
  folderLevels: [
    {
      Reviewer: 'Read',
      Editor: 'Read, add and delete',
      PublishingEditor: 'Edit, and create subfolders',
      Contributor: 'Add, without reading',
    },
    {
      Reviewer: 'Lesen',
      Editor: 'Lesen, ablegen und löschen',
      PublishingEditor: 'Bearbeiten und Unterordner anlegen',
      Contributor: 'Ablegen, ohne zu lesen',
    },
  ],
  otherLevel: [(level: string) => `Other (${level})`, (level: string) => `Andere (${level})`],
  everyone: ['Everyone in the organisation', 'Alle in der Organisation'],
  newSubfolders: ['New subfolders are shared in the same way.', 'Neue Unterordner werden ebenso freigegeben.'],
  existingSubfolders: ['Share existing ones separately.', 'Geben Sie vorhandene einzeln frei.'],
  sharedWith: ['Shared with', 'Freigegeben für'],
  notShared: ['It is not shared with any user or group.', 'Es besteht keine Freigabe für Benutzer oder Gruppen.'],
  endShare: [
    (address: string) => `Stop sharing with ${address}`,
    (address: string) => `Freigabe für ${address} beenden`,
  ],
  staysPrivate: [
    'Private events stay private: others see only that the time is taken.',
    'Private Termine bleiben privat: Andere sehen nur, dass die Zeit belegt ist.',
  ],

  import: ['Import', 'Importieren'],
  importTitle: [(name: string) => `Import into “${name}”`, (name: string) => `In „${name}“ importieren`],
  fileOf: [
    { calendar: 'Calendar file (.ics)', addressBook: 'Contact file (.vcf or .csv)' },
    { calendar: 'Kalenderdatei (.ics)', addressBook: 'Kontaktdatei (.vcf oder .csv)' },
  ],
  importHelp: [
    {
      calendar: 'A newer version of an existing event replaces it. No invitations are sent.',
      addressBook: 'A newer version of an existing contact replaces it.',
    },
    {
      calendar: 'Eine neuere Fassung eines vorhandenen Termins ersetzt ihn. Es werden keine Einladungen gesendet.',
      addressBook: 'Eine neuere Fassung eines vorhandenen Kontakts ersetzt ihn.',
    },
  ],
  attachmentHelp: [
    {
      calendar: 'Only new events are added. Existing ones stay as they are, and no invitations are sent.',
      addressBook: 'Only new contacts are added. Existing ones stay as they are.',
    },
    {
      calendar: 'Nur neue Termine werden hinzugefügt. Vorhandene bleiben unverändert, und niemand wird eingeladen.',
      addressBook: 'Nur neue Kontakte werden hinzugefügt. Vorhandene bleiben unverändert.',
    },
  ],
  addTo: [
    { calendar: 'Add to calendar', addressBook: 'Add to contacts' },
    { calendar: 'Zum Kalender hinzufügen', addressBook: 'Zu Kontakten hinzufügen' },
  ],
  kinds: [
    { calendar: 'Calendar', addressBook: 'Address book' },
    { calendar: 'Kalender', addressBook: 'Adressbuch' },
  ],
  uploading: ['Uploading…', 'Wird hochgeladen …'],
  importing: ['Importing…', 'Wird importiert …'],
  imported: [
    (...[added, updated, unchanged, skipped]: string[]) =>
      `${added} added, ${updated} updated, ${unchanged} already there, ${skipped} skipped.`,
    (...[added, updated, unchanged, skipped]: string[]) =>
      `${added} hinzugefügt, ${updated} aktualisiert, ${unchanged} bereits vorhanden, ${skipped} übersprungen.`,
  ],
  skipped: ['Skipped', 'Übersprungen'],
  warnings: ['Imported, but to be checked', 'Importiert, aber zu prüfen'],
  line: [(line: number) => `Line ${formatNumber(line)}`, (line: number) => `Zeile ${formatNumber(line)}`],
  moreSkipped: [
    (count: number) => `and ${formatNumber(count)} more`,
    (count: number) => `und ${formatNumber(count)} weitere`,
  ],

  export: ['Export', 'Exportieren'],
  exportTitle: [(name: string) => `Export “${name}”`, (name: string) => `„${name}“ exportieren`],
  format: ['Format', 'Format'],
  formats: [
    { ics: 'iCalendar (.ics)', vcf: 'vCard (.vcf), with all fields', csv: 'Outlook CSV (.csv)' },
    { ics: 'iCalendar (.ics)', vcf: 'vCard (.vcf), mit allen Feldern', csv: 'Outlook-CSV (.csv)' },
  ],
});
