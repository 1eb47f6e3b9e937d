/** The bounds of an event's form. */
export const editingLimits = {
  lineCharacters: 1_000,
  notesCharacters: 100_000,
  /** Attendees that one change may add or remove. */
  attendees: 500,
  /** The earlier occurrences that can keep their texts as exceptions, and their size as JSON. */
  keptOccurrences: 200,
  keptCharacters: 400_000,
  interval: 999,
  count: 9_999,
  reminderMinutes: 1_000_000,
  /** The reminder for a meeting that the user accepts in the webmail. */
  defaultReminderMinutes: 15,
  /** The hour at which a task that is due on a day, and has no reminder, is announced. */
  dueHour: 9,
  /** The alarms of one event that are read. */
  alarms: 5,
} as const;
