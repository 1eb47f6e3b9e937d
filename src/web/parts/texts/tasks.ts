/** Texts of the webmail's list of tasks. */
import { defineTexts } from './catalogue.ts';

export const t = defineTexts({
  newTask: ['New task', 'Neue Aufgabe'],
  editTask: ['Edit task', 'Aufgabe bearbeiten'],
  addTask: ['Add a task', 'Aufgabe hinzufügen'],
  addTaskTo: [(list: string) => `Add a task to ${list}`, (list: string) => `Aufgabe zu „${list}“ hinzufügen`],
  add: ['Add', 'Hinzufügen'],
  due: ['Due date', 'Fällig am'],
  dueOn: [(day: string) => `Due ${day}`, (day: string) => `Fällig: ${day}`],
  task: ['Task', 'Aufgabe'],
  remindsWhenDue: [
    'Without a reminder, you are reminded when the task is due.',
    'Ohne Erinnerung werden Sie erinnert, wenn die Aufgabe fällig ist.',
  ],
  list: ['List', 'Liste'],
  repeats: ['Repeats', 'Wiederholt sich'],
  groups: [
    { overdue: 'Overdue', today: 'Today', later: 'Later', undated: 'No date', done: 'Completed' },
    { overdue: 'Überfällig', today: 'Heute', later: 'Später', undated: 'Ohne Datum', done: 'Erledigt' },
  ],
  markDone: [(title: string) => `Completed: ${title}`, (title: string) => `Erledigt: ${title}`],
  tooLong: [
    'Its text is too long for this form. Edit it in the program that wrote it.',
    'Der Text ist für dieses Formular zu lang. Bearbeiten Sie ihn im ursprünglichen Programm.',
  ],
  noTasks: ['No tasks', 'Keine Aufgaben'],
  incomplete: [
    'Some tasks are not shown, because there are too many.',
    'Einige Aufgaben werden nicht angezeigt, weil es zu viele sind.',
  ],
  confirmDelete: [
    (title: string) => `Delete the task “${title}”?`,
    (title: string) => `Die Aufgabe „${title}“ löschen?`,
  ],
  changedElsewhere: [
    'This task has been changed elsewhere. Check it and try again.',
    'Die Aufgabe wurde anderswo geändert. Prüfen Sie sie und versuchen Sie es erneut.',
  ],
});
