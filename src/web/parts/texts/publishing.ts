/** Texts of the part of the share dialog that publishes a calendar. */
import { defineTexts } from './catalogue.ts';

export const t = defineTexts({
  title: ['Publish as a link', 'Als Link veröffentlichen'],
  about: [
    'Anyone who has the link can read this calendar without a login, and subscribe to it in Outlook, Google or Apple Calendar.',
    'Wer den Link kennt, kann diesen Kalender ohne Anmeldung lesen und in Outlook, Google oder Apple Kalender abonnieren.',
  ],
  forbidden: [
    'Your organisation does not allow publishing calendars.',
    'Ihre Organisation erlaubt das Veröffentlichen von Kalendern nicht.',
  ],
  suspended: [
    'The link of this calendar does not work while your organisation forbids publishing.',
    'Der Link dieses Kalenders funktioniert nicht, solange Ihre Organisation das Veröffentlichen verbietet.',
  ],
  link: ['link', 'Link'],
  shows: ['The link shows', 'Der Link zeigt'],
  details: [
    { freeBusy: 'Free/busy only', full: 'All details, with attendees' },
    { freeBusy: 'Nur Frei/Gebucht', full: 'Alle Details, mit Teilnehmern' },
  ],
  publish: ['Publish', 'Veröffentlichen'],
  published: ['The calendar is published.', 'Der Kalender ist veröffentlicht.'],
  apply: ['Apply to this link', 'Für diesen Link übernehmen'],
  saved: ['Saved. The link stays the same.', 'Gespeichert. Der Link bleibt derselbe.'],
  show: ['Show link', 'Link anzeigen'],
  renew: ['Renew link', 'Link erneuern'],
  confirmRenew: [
    'The present link stops working. Subscribers need the new one.',
    'Der bisherige Link funktioniert dann nicht mehr. Abonnenten brauchen den neuen.',
  ],
  renewed: ['The link is new. The previous one no longer works.', 'Der Link ist neu. Der bisherige ist ungültig.'],
  end: ['Stop publishing', 'Veröffentlichung beenden'],
  confirmEnd: [
    'The link stops working. Subscribers may keep what they have already loaded.',
    'Der Link funktioniert dann nicht mehr. Abonnenten können behalten, was sie bereits geladen haben.',
  ],
  changedElsewhere: [
    (detail: string) => `Nothing was changed: on another device or in another tab, the link was set to “${detail}”.`,
    (detail: string) =>
      `Nichts wurde geändert: Auf einem anderen Gerät oder in einem anderen Tab wurde der Link auf „${detail}“ gestellt.`,
  ],
  endedElsewhere: [
    'Nothing was changed: publishing was ended on another device or in another tab.',
    'Nichts wurde geändert: Die Veröffentlichung wurde auf einem anderen Gerät oder in einem anderen Tab beendet.',
  ],
  ended: ['The calendar is no longer published.', 'Der Kalender ist nicht mehr veröffentlicht.'],
});
