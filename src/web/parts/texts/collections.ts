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
    (name: string) => `Delete the calendar “${name}” with all its events?`,
    (name: string) => `Den Kalender „${name}“ mit allen Terminen löschen?`,
  ],
  confirmDeleteAddressBook: [
    (name: string) => `Delete the address book “${name}” with all its contacts?`,
    (name: string) => `Das Adressbuch „${name}“ mit allen Kontakten löschen?`,
  ],
});
