/** Texts of the webmail's calendar. */
import { defineTexts, plural } from './catalogue.ts';

type Units = Readonly<Record<string, readonly [one: string, several: string]>>;

const ORDINALS = ['first', 'second', 'third', 'fourth', 'fifth'];
const UNITS: Units = {
  SECONDLY: ['second', 'seconds'],
  MINUTELY: ['minute', 'minutes'],
  HOURLY: ['hour', 'hours'],
  DAILY: ['day', 'days'],
  WEEKLY: ['week', 'weeks'],
  MONTHLY: ['month', 'months'],
  YEARLY: ['year', 'years'],
};
const GERMAN_UNITS: Units = {
  SECONDLY: ['Jede Sekunde', 'Sekunden'],
  MINUTELY: ['Jede Minute', 'Minuten'],
  HOURLY: ['Jede Stunde', 'Stunden'],
  DAILY: ['Jeden Tag', 'Tage'],
  WEEKLY: ['Jede Woche', 'Wochen'],
  MONTHLY: ['Jeden Monat', 'Monate'],
  YEARLY: ['Jedes Jahr', 'Jahre'],
};

export const t = defineTexts({
  calendars: ['Calendars', 'Kalenderliste'],
  myCalendars: ['My calendars', 'Meine Kalender'],
  sharedCalendars: ['Shared with me', 'Für mich freigegeben'],
  sharedMissing: [
    'Some shared calendars may be missing at the moment.',
    'Zurzeit fehlen eventuell freigegebene Kalender.',
  ],
  views: [
    { day: 'Day', week: 'Week', month: 'Month', agenda: 'Agenda', tasks: 'Tasks' },
    { day: 'Tag', week: 'Woche', month: 'Monat', agenda: 'Agenda', tasks: 'Aufgaben' },
  ],
  today: ['Today', 'Heute'],
  previous: ['Previous', 'Zurück'],
  next: ['Next', 'Weiter'],
  nextPrevious: ['Next or previous page', 'Weiter oder zurück'],
  goToDate: ['Go to date', 'Zu Datum wechseln'],
  more: [(count: number) => `+${count} more`, (count: number) => `+${count} weitere`],
  noEvents: ['No events on these days', 'Keine Termine an diesen Tagen'],
  incomplete: [
    'Some events are not shown, because there are too many. Choose a shorter view.',
    'Einige Termine werden nicht angezeigt, weil es zu viele sind. Wählen Sie eine kürzere Ansicht.',
  ],
  search: ['Search events', 'Termine suchen'],
  resultsFor: [(text: string) => `Events with “${text}”`, (text: string) => `Termine mit „${text}“`],
  resultGroups: [
    { coming: 'Upcoming', past: 'Past' },
    { coming: 'Bevorstehend', past: 'Vergangen' },
  ],
  noResults: ['No events found', 'Keine Termine gefunden'],
  notSearched: [
    'Shared calendars are searched only while they are ticked.',
    'Freigegebene Kalender werden nur durchsucht, wenn sie angehakt sind.',
  ],
  moreResults: [
    'Some results are not shown. Add a word to the search.',
    'Einige Treffer werden nicht angezeigt. Ergänzen Sie die Suche um ein Wort.',
  ],
  moveByKeys: ['Move the focused event', 'Fokussierten Termin verschieben'],
  resizeByKeys: ['Move its end', 'Sein Ende verschieben'],
  confirmByKeys: [
    (time: string) => `${time}. Enter saves, Esc cancels.`,
    (time: string) => `${time}. Eingabetaste speichert, Esc bricht ab.`,
  ],

  noTitle: ['(no title)', '(kein Titel)'],
  busy: ['Busy', 'Beschäftigt'],
  free: ['Free', 'Frei'],
  private: ['Private', 'Privat'],
  hiddenFromYou: [
    'Once it is saved, you will see only its time. You cannot change it, and are not reminded.',
    'Nach dem Speichern sehen Sie nur noch die Zeit des Termins. Sie können ihn nicht ändern und werden nicht erinnert.',
  ],
  cannotBePrivate: [
    'You cannot save a private event in this calendar. Choose another calendar, or untick Private.',
    'In diesem Kalender können Sie keinen privaten Termin speichern. Wählen Sie einen anderen, oder entfernen Sie das Häkchen bei „Privat“.',
  ],
  mailStaysReadable: [
    'Others see only its time. Users with access to your mail can still read an invitation that was not private.',
    'Andere sehen nur die Zeit. Wer Zugriff auf Ihre E-Mails hat, kann eine nicht private Einladung weiterhin lesen.',
  ],
  allDay: ['All day', 'Ganztägig'],
  states: [
    { unanswered: 'Not answered', tentative: 'Tentative', declined: 'Declined', cancelled: 'Cancelled' },
    { unanswered: 'Nicht beantwortet', tentative: 'Mit Vorbehalt', declined: 'Abgelehnt', cancelled: 'Abgesagt' },
  ],
  occurrenceGone: ['This occurrence no longer exists.', 'Dieser Termin existiert nicht mehr.'],

  newEvent: ['New event', 'Neuer Termin'],
  edit: ['Edit', 'Bearbeiten'],
  editEvent: ['Edit event', 'Termin bearbeiten'],
  editSeries: ['Edit series', 'Serie bearbeiten'],
  moveEvent: ['Change the time', 'Zeit ändern'],
  movedTo: [(time: string) => `Changed to ${time}`, (time: string) => `Geändert auf ${time}`],
  delete: ['Delete', 'Löschen'],
  deleteEvent: ['Delete event', 'Termin löschen'],
  deleted: ['Event deleted', 'Termin gelöscht'],
  scopes: [
    { occurrence: 'This event', following: 'This and following', series: 'The series' },
    { occurrence: 'Dieser Termin', following: 'Dieser und folgende', series: 'Die Serie' },
  ],
  save: ['Save', 'Speichern'],
  send: ['Save and send', 'Speichern und senden'],
  sendsInvitations: [
    'Saving sends invitations to the attendees.',
    'Beim Speichern erhalten die Teilnehmer eine Einladung.',
  ],
  sendsUpdate: [
    'Saving sends an update to the attendees.',
    'Beim Speichern erhalten die Teilnehmer eine Aktualisierung.',
  ],
  sendsNewSeries: [
    'Saving sends a new invitation for these dates, which the attendees answer again.',
    'Beim Speichern erhalten die Teilnehmer für diese Termine eine neue Einladung, die sie erneut beantworten.',
  ],
  sendsCancellation: ['The attendees get a cancellation.', 'Die Teilnehmer erhalten eine Absage.'],
  sendsDecline: ['The organiser will be told that you declined.', 'Der Organisator erhält Ihre Ablehnung.'],
  discarded: ['Changes discarded', 'Änderungen verworfen'],
  endBeforeStart: [
    'The end is before the start. Correct the times.',
    'Das Ende liegt vor dem Beginn. Korrigieren Sie die Zeiten.',
  ],

  title: ['Title', 'Titel'],
  location: ['Location', 'Ort'],
  notes: ['Notes', 'Notizen'],
  startDate: ['Start date', 'Beginn'],
  startTime: ['Start time', 'Uhrzeit des Beginns'],
  endDate: ['End date', 'Ende'],
  endTime: ['End time', 'Uhrzeit des Endes'],
  zone: ['Time zone', 'Zeitzone'],
  inYourZone: [(time: string) => `In your time zone: ${time}`, (time: string) => `In Ihrer Zeitzone: ${time}`],
  inZone: [
    (time: string, zone: string) => `${time} in the time zone ${zone}`,
    (time: string, zone: string) => `${time} in der Zeitzone ${zone}`,
  ],
  movedFrom: [
    (time: string) =>
      `This event was moved from ${time}. The following ones keep their time unless you change it here.`,
    (time: string) =>
      `Dieser Termin wurde verschoben (vorher ${time}). Die folgenden behalten ihre Zeit, solange Sie sie hier nicht ändern.`,
  ],
  startsOnOtherDay: [
    'The start date is not one of the days on which the series repeats. Choose other days, or another start date.',
    'Der Beginn liegt nicht auf einem Tag, an dem sich die Serie wiederholt. Wählen Sie andere Tage oder einen anderen Beginn.',
  ],
  showAsFree: ['Show as free', 'Als frei anzeigen'],

  repeat: ['Repeat', 'Wiederholung'],
  noRepeat: ['Does not repeat', 'Keine'],
  customRule: ['Keep the current rule', 'Bisherige Regel beibehalten'],
  frequencies: [
    { DAILY: 'Daily', WEEKLY: 'Weekly', MONTHLY: 'Monthly', YEARLY: 'Yearly' },
    { DAILY: 'Täglich', WEEKLY: 'Wöchentlich', MONTHLY: 'Monatlich', YEARLY: 'Jährlich' },
  ],
  intervals: [
    {
      DAILY: 'Interval in days',
      WEEKLY: 'Interval in weeks',
      MONTHLY: 'Interval in months',
      YEARLY: 'Interval in years',
    },
    {
      DAILY: 'Abstand in Tagen',
      WEEKLY: 'Abstand in Wochen',
      MONTHLY: 'Abstand in Monaten',
      YEARLY: 'Abstand in Jahren',
    },
  ],
  repeatOn: ['Days', 'Tage'],
  repeatEnd: ['Series ends', 'Serie endet'],
  repeatEnds: [
    { never: 'Never', until: 'On a date', count: 'After a number' },
    { never: 'Nie', until: 'An einem Datum', count: 'Nach einer Anzahl' },
  ],
  lastDay: ['Last day', 'Letzter Tag'],
  occurrences: ['Number of events', 'Anzahl der Termine'],
  every: [
    (unit: string, count: number) => `Every ${count > 1 ? `${count} ${UNITS[unit]?.[1]}` : UNITS[unit]?.[0]}`,
    (unit: string, count: number) =>
      count > 1 ? `Alle ${count} ${GERMAN_UNITS[unit]?.[1]}` : `${GERMAN_UNITS[unit]?.[0]}`,
  ],
  nth: [
    (at: number) =>
      at === -1 ? 'last' : `${ORDINALS[Math.abs(at) - 1] ?? `no. ${Math.abs(at)}`}${at < 0 ? ' from last' : ''}`,
    (at: number) => (at === -1 ? 'letzten' : `${Math.abs(at)}.${at < 0 ? '-letzten' : ''}`),
  ],
  onNth: [(nth: string, day: string) => `on the ${nth} ${day}`, (nth: string, day: string) => `am ${nth} ${day}`],
  onlyNth: [(nth: string) => `only on the ${nth} of these`, (nth: string) => `nur am ${nth} dieser Tage`],
  onDate: [(date: string) => `on ${date}`, (date: string) => `am ${date}`],
  onDay: [(day: string) => `on day ${day}`, (day: string) => `am Tag ${day}`],
  inMonth: [(month: string) => `in ${month}`, (month: string) => `im ${month}`],
  listedDates: ['on individual dates', 'an einzelnen Daten'],
  times: [(count: number) => plural(count, 'time', 'times'), (count: number) => `${count}-mal`],
  until: [(date: string) => `until ${date}`, (date: string) => `bis ${date}`],

  attendees: ['Attendees', 'Teilnehmer'],
  invite: ['Invite', 'Einladen'],
  nameOrAddress: ['Name or address', 'Name oder Adresse'],
  noAddress: [
    'Choose a suggestion, or enter a complete address.',
    'Wählen Sie einen Vorschlag oder geben Sie eine vollständige Adresse ein.',
  ],
  room: ['Room', 'Raum'],
  chooseRoom: ['Add a room…', 'Raum hinzufügen …'],
  organiser: ['Organiser', 'Organisator'],
  optional: ['Optional', 'Optional'],
  undelivered: ['Not delivered', 'Nicht zugestellt'],
  answers: [
    { ACCEPTED: 'Accepted', TENTATIVE: 'Tentative', DECLINED: 'Declined' },
    { ACCEPTED: 'Zugesagt', TENTATIVE: 'Mit Vorbehalt', DECLINED: 'Abgelehnt' },
  ],
  answerVerbs: [
    { ACCEPTED: 'Accept', TENTATIVE: 'Tentative', DECLINED: 'Decline' },
    { ACCEPTED: 'Zusagen', TENTATIVE: 'Mit Vorbehalt', DECLINED: 'Ablehnen' },
  ],
  answered: ['Your answer was saved', 'Ihre Antwort ist gespeichert'],
  availabilityOn: [(date: string) => `Availability on ${date}`, (date: string) => `Verfügbarkeit am ${date}`],
  available: ['Available', 'Verfügbar'],
  conflict: ['Conflict', 'Konflikt'],
  unknown: ['Unknown', 'Unbekannt'],
  busyOn: [
    (time: string, more: number) =>
      `Busy on ${time}${more > 0 ? `, and on ${plural(more, 'more date', 'more dates')}` : ''}.`,
    (time: string, more: number) =>
      `Belegt am ${time}${more > 0 ? ` und an ${plural(more, 'weiteren Termin', 'weiteren Terminen')}` : ''}.`,
  ],
  comparedUntil: [(day: string) => `Checked until ${day}.`, (day: string) => `Geprüft bis ${day}.`],
  beyondHorizon: [
    (day: string) =>
      `Rooms can be booked until ${day}, and beyond only every day or every week. Choose an earlier end.`,
    (day: string) =>
      `Räume sind bis ${day} buchbar, danach nur für jeden Tag oder jede Woche. Wählen Sie ein früheres Ende.`,
  ],
  freeNow: ['It has no other booking at that time now.', 'Zu dieser Zeit gibt es jetzt keine andere Buchung.'],
  askAgain: ['Ask again', 'Erneut anfragen'],

  reminder: ['Reminder', 'Erinnerung'],
  reminders: ['Reminders', 'Erinnerungen'],
  alsoRemind: [(name: string) => `Also remind ${name}`, (name: string) => `Auch ${name} erinnern`],
  remindsOnlyYou: ['This reminder is only for you.', 'Diese Erinnerung gilt nur für Sie.'],
  noReminder: ['None', 'Keine'],
  atStart: ['At the start', 'Zu Beginn'],
  before: [(length: string) => `${length} before`, (length: string) => `${length} vorher`],
  after: [(length: string) => `${length} after the start`, (length: string) => `${length} nach Beginn`],
  snooze: [(minutes: number) => `Snooze for ${minutes} minutes`, (minutes: number) => `In ${minutes} Minuten erneut`],
  dismiss: ['Dismiss', 'Schließen'],
  allowNotifications: ['Allow notifications', 'Mitteilungen erlauben'],
  editFollowing: ['Edit this and following events', 'Diesen und folgende Termine bearbeiten'],
  failures: [
    { unknown: 'No such user', refused: 'Refused' },
    { unknown: 'Unbekannter Empfänger', refused: 'Abgewiesen' },
  ],
  roomDeclined: [
    (name: string) => `${name} has declined and is not booked`,
    (name: string) => `${name} hat abgelehnt und ist nicht gebucht`,
  ],
  notReached: [
    (name: string) => `The invitation has not reached ${name}`,
    (name: string) => `Die Einladung hat ${name} nicht erreicht`,
  ],
  endsBooking: [
    'The booking ends, and its organiser is told.',
    'Die Buchung endet, und der Organisator wird informiert.',
  ],

  week: [(week: number) => `Week ${week}`, (week: number) => `Kalenderwoche ${week}`],
  shortWeek: ['W', 'KW'],
  previousMonth: ['Show the month before', 'Vorherigen Monat zeigen'],
  nextMonth: ['Show the month after', 'Folgenden Monat zeigen'],
  print: ['Print', 'Drucken'],
  others: ['People and rooms', 'Personen und Räume'],
  addOther: ['Show free/busy times', 'Frei/Gebucht anzeigen'],
  colleague: ['Colleague', 'Person'],
  othersUnknown: [
    (name: string) => `The free/busy times of ${name} are not available.`,
    (name: string) => `Die Frei/Gebucht-Zeiten von ${name} sind nicht verfügbar.`,
  ],
});
