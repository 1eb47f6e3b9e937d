/** Texts of contact groups. */
import { defineTexts, plural } from './catalogue.ts';

export const t = defineTexts({
  group: ['Group', 'Gruppe'],
  newGroup: ['New group', 'Neue Gruppe'],
  editGroup: ['Edit group', 'Gruppe bearbeiten'],
  name: ['Name', 'Name'],
  members: ['Members', 'Mitglieder'],
  findMembers: ['Find members', 'Mitglieder suchen'],
  memberCount: [
    (count: number) => plural(count, 'member', 'members'),
    (count: number) => plural(count, 'Mitglied', 'Mitglieder'),
  ],
  noAddress: ['No email address', 'Keine E-Mail-Adresse'],
  nobodyFound: ['No contact in this address book matches.', 'Kein Kontakt in diesem Adressbuch passt.'],
});
