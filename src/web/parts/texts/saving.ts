/** What every form says when its object was changed or deleted while it was open. */
import { defineTexts } from './catalogue.ts';

export const t = defineTexts({
  changed: [
    'Not saved: this was changed on another device or in another tab. The form now has those changes and yours. Check it and save again.',
    'Nicht gespeichert: Dies wurde auf einem anderen Gerät oder in einem anderen Tab geändert. Das Formular enthält nun diese Änderungen und Ihre. Prüfen Sie es und speichern Sie erneut.',
  ],
  replaces: [
    (texts: readonly string[]) => `That will replace ${texts.map((text) => `“${text}”`).join(', ')}.`,
    (texts: readonly string[]) => `Damit ersetzen Sie ${texts.map((text) => `„${text}“`).join(', ')}.`,
  ],
  deleted: [
    'Not saved: this was deleted or moved on another device or in another tab. Save again to create it anew.',
    'Nicht gespeichert: Dies wurde auf einem anderen Gerät oder in einem anderen Tab gelöscht oder verschoben. Speichern Sie erneut, um es neu anzulegen.',
  ],
});
