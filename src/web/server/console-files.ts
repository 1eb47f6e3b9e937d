/** The console as scripts/build.mjs leaves it beside the program. Sources that run as they are have none. */
import { existsSync, readFileSync } from 'node:fs';
import type { ConsoleFiles } from './console-routes.ts';

export function readConsole(folder: URL = new URL('./', import.meta.url)): ConsoleFiles | undefined {
  const [script, style] = [new URL('console.js', folder), new URL('console.css', folder)];
  if (!existsSync(script) || !existsSync(style)) return undefined;
  return { script: readFileSync(script, 'utf8'), style: readFileSync(style, 'utf8') };
}
