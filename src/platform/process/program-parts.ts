/**
 * Lets a running process load the rest of its program after an installation or a rebuild has removed the files. The
 * build writes every part into parts.json as well, and an open file stays readable when it is replaced. A part's name
 * is the hash of its content, so a file of that name is the right one whichever build wrote it.
 */
import { existsSync, openSync, readFileSync } from 'node:fs';
import { registerHooks } from 'node:module';

/** To be called once, at the start of the built program. `folder`: where its files are. */
export function holdProgramParts(folder = new URL('./', import.meta.url)): void {
  const file = openSync(new URL('parts.json', folder), 'r');
  let parts: Readonly<Record<string, string>> | undefined;
  const removedPart = (url: string): string | undefined => {
    if (!url.startsWith(`${folder.href}part-`) || existsSync(new URL(url))) return undefined;
    parts ??= JSON.parse(readFileSync(file, 'utf8')) as Record<string, string>;
    return parts[url.slice(folder.href.length)];
  };
  registerHooks({
    resolve: (specifier, context, next) => {
      const url = URL.parse(specifier, context.parentURL)?.href ?? '';
      return removedPart(url) === undefined ? next(specifier, context) : { url, shortCircuit: true };
    },
    load: (url, context, next) => {
      const source = removedPart(url);
      if (source === undefined) return next(url, context);
      return { source, format: url.endsWith('.json') ? 'json' : 'module', shortCircuit: true };
    },
  });
}
