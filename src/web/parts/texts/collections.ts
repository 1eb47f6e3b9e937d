/** Texts about calendars and address books as a whole. */
import { defineTexts } from './catalogue.ts';

export const t = defineTexts({
  calendar: ['Calendar', 'Kalender'],
  addressBook: ['Contacts', 'Kontakte'],
  newCalendar: ['New calendar', 'Neuer Kalender'],
  newAddressBook: ['New address book', 'Neues Adressbuch'],
  nameAndColour: ['Name and colour', 'Name und Farbe'],
  colour: ['Colour', 'Farbe'],
  colourNames: [
    ['Blue', 'Green', 'Orange', 'Purple', 'Pink', 'Teal', 'Yellow', 'Grey'],
    ['Blau', 'Grün', 'Orange', 'Violett', 'Pink', 'Türkis', 'Gelb', 'Grau'],
  ],
  confirmDeleteCalendar: [
    (name: string) =>
      `Delete the calendar “${name}” with all its events and tasks? Meetings that were organised in it are cancelled for colleagues and rooms, without mail. Outside attendees are not told: to tell them, delete those meetings first.`,
    (name: string) =>
      `Den Kalender „${name}“ mit allen Terminen und Aufgaben löschen? Darin organisierte Besprechungen werden für Kollegen und Räume ohne E-Mail abgesagt. Externe Teilnehmer erfahren nichts: Löschen Sie solche Besprechungen zuerst, um sie zu informieren.`,
  ],
  confirmDeleteAddressBook: [
    (name: string) => `Delete the address book “${name}” with all its contacts?`,
    (name: string) => `Das Adressbuch „${name}“ mit allen Kontakten löschen?`,
  ],
});
