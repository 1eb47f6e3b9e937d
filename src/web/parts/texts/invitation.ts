/** Texts of the card that shows an invitation, a cancellation or a reply in a message. */
import { defineTexts } from './catalogue.ts';

export const t = defineTexts({
  methods: [
    { REQUEST: 'Invitation', CANCEL: 'Cancellation', REPLY: 'Reply to an invitation', COUNTER: 'Proposed change' },
    { REQUEST: 'Einladung', CANCEL: 'Absage', REPLY: 'Antwort auf eine Einladung', COUNTER: 'Änderungsvorschlag' },
  ],
  otherMethod: ['Event', 'Termin'],
  oneOccurrence: ['This concerns one occurrence of a series.', 'Dies betrifft einen Termin einer Serie.'],
  cancelledFrom: [
    (day: string) => `All dates from ${day} on are cancelled.`,
    (day: string) => `Alle Termine ab ${day} sind abgesagt.`,
  ],
  changed: ['Changed occurrence:', 'Geänderter Termin:'],
  states: [
    {
      cancelled: 'This event has been cancelled.',
      outdated: 'This message is out of date: the organiser has sent a newer one.',
      foreign: 'Your calendar has this event, but this message is not confirmed as coming from its organiser.',
      pending: 'Your calendar is still being updated. Open this message again later.',
    },
    {
      cancelled: 'Dieser Termin wurde abgesagt.',
      outdated: 'Diese Nachricht ist veraltet: Der Organisator hat eine neuere gesendet.',
      foreign:
        'Der Termin steht in Ihrem Kalender, aber es ist nicht bestätigt, dass diese Nachricht vom Organisator stammt.',
      pending: 'Ihr Kalender wird noch aktualisiert. Öffnen Sie diese Nachricht später erneut.',
    },
  ],
  newOrganiser: [
    (former: string) => `This update replaces the organiser ${former}. Accept it only if you trust its sender.`,
    (former: string) =>
      `Diese Änderung ersetzt den Organisator ${former}. Nehmen Sie sie nur an, wenn Sie dem Absender vertrauen.`,
  ],
  newSender: [
    'This update comes from a new sender. If you accept it, that sender can move and cancel the event.',
    'Diese Änderung kommt von einem neuen Absender. Wenn Sie sie annehmen, kann er den Termin verschieben und absagen.',
  ],
  conflicts: ['At the same time in your calendar:', 'Zur selben Zeit in Ihrem Kalender:'],
  yourAnswer: ['Your answer:', 'Ihre Antwort:'],
  inJunk: [
    'To answer, move this message out of Junk.',
    'Holen Sie die Nachricht aus dem Spam-Ordner, um zu antworten.',
  ],
  showDay: ['Show in calendar', 'Im Kalender anzeigen'],
  unreadable: ['The invitation in this message cannot be read.', 'Die Einladung in dieser Nachricht ist nicht lesbar.'],
});
