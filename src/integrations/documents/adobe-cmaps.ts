/**
 * The character maps that PDFs with Chinese, Japanese or Korean text refer to by name, in Base64. scripts/build.mjs
 * replaces this file by its result, because an installed program has no node_modules.
 */
import { readdirSync, readFileSync } from 'node:fs';

const folder = new URL('./', import.meta.resolve('pdfjs-dist/cmaps/LICENSE'));

export const cmaps = readdirSync(folder).map((name) => [name, readFileSync(new URL(name, folder), 'base64')] as const);
