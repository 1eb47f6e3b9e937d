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
  size: [binarySize, (bytes: number) => binarySize(bytes).replace('.', ',').replace('bytes', 'Byte')],
});

export const formatSize = t.size;
