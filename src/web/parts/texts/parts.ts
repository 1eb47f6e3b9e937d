/** Texts of the components that the webmail shares with the console. */
import { binarySize } from '../sizes.ts';
import { defineTexts } from './catalogue.ts';

export const t = defineTexts({
  notSet: ['Not set', 'Nicht festgelegt'],
  loading: ['Loading…', 'Wird geladen …'],
  pages: ['Pages', 'Seiten'],
  menu: ['Menu', 'Menü'],
  copy: ['Copy', 'Kopieren'],
  copied: ['Copied', 'Kopiert'],
  keysUnavailable: [
    'Security keys are not available here. Open this page over HTTPS, using a host name.',
    'Passkeys sind hier nicht verfügbar. Öffnen Sie diese Seite über HTTPS und mit einem Hostnamen.',
  ],
  keyRefused: [
    'The security key was not accepted: the request timed out or was cancelled, or the key is not registered. Try again.',
    'Der Passkey wurde nicht akzeptiert: Die Anfrage ist abgelaufen oder wurde abgebrochen, oder er ist nicht registriert. Versuchen Sie es erneut.',
  ],
  size: [binarySize, (bytes: number) => binarySize(bytes).replace('.', ',').replace('bytes', 'Byte')],
});

export const formatSize = t.size;
