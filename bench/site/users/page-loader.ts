/**
 * Runs the webmail's real code in thousands of tabs. Its modules keep their state in variables and use the browser's
 * globals, so they are bundled into one function, which takes the globals as parameters. Each call is a new page.
 */
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { compileFunction } from 'node:vm';
import { build, type Plugin, stop } from 'esbuild';

export type Page = typeof import('./page.ts');
export type OpenPage = (globals: Readonly<Record<string, unknown>>) => Page;

const ENTRY = fileURLToPath(new URL('./page.ts', import.meta.url));

/** `tree` is the folder with the measured version's `src`. */
export async function loadPage(tree: string): Promise<OpenPage> {
  const measuredVersion: Plugin = {
    name: 'measured-version',
    setup: (build) =>
      build.onResolve({ filter: /^(\.\.\/)+src\// }, ({ path }) => ({ path: join(tree, path.replace(/^[./]+/, '')) })),
  };
  const { outputFiles } = await build({
    entryPoints: [ENTRY],
    bundle: true,
    write: false,
    globalName: 'page',
    jsx: 'automatic',
    jsxImportSource: 'preact',
    plugins: [measuredVersion],
  });
  await stop();
  const source = `${outputFiles[0]?.text}\nreturn page;`;
  let run: ReturnType<typeof compileFunction> | undefined;
  return (globals) => {
    run ??= compileFunction(source, Object.keys(globals), { filename: 'webmail.js' });
    return run(...Object.values(globals)) as Page;
  };
}
