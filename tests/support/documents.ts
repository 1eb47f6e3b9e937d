/** The command lines that stand in README.md and docs/, as a shell would hand them over. */
import { execFileSync } from 'node:child_process';
import { readTexts } from '../../scripts/source-tree.ts';

export interface DocumentedCommand {
  /** `docs/operations/moving-a-server.md:8`. */
  readonly place: string;
  /** Behind the name of the program. */
  readonly words: readonly string[];
}

const COMMAND = /^\s*(?:\$ )?(?:sudo )?(?:bin\/)?holdfast (.*)$/;

/** Lines of code blocks; `\` at the end joins the next one. */
export function codeLines(path: string, text: string): readonly { readonly place: string; readonly line: string }[] {
  const found: { place: string; line: string }[] = [];
  let isCode = false;
  let joined = '';
  for (const [index, line] of text.split('\n').entries()) {
    if (line.trimStart().startsWith('```')) isCode = !isCode;
    else if (isCode && line.endsWith('\\')) joined += line.slice(0, -1);
    else if (isCode) {
      found.push({ place: `${path}:${index + 1}`, line: joined + line });
      joined = '';
    }
  }
  return found;
}

export function documentedCommands(): readonly DocumentedCommand[] {
  const commands = readTexts('README.md', 'docs/**/*.md')
    .filter(({ path }) => !path.endsWith('/reference/commands.md'))
    .flatMap(({ path, text }) => codeLines(path, text))
    .flatMap(({ place, line }) => {
      const [, words] = COMMAND.exec(line) ?? [];
      return words === undefined ? [] : [{ place, words }];
    });
  const script = commands
    .map(({ words }) => `printf '%s\\0' ${words.replace(/ [<>|].*$/, '')}; printf '\\0'`)
    .join('\n');
  const split = execFileSync('/bin/sh', ['-c', script], { encoding: 'utf8', env: { HOME: '/home' } }).split('\0\0');
  return commands.map(({ place }, index) => ({ place, words: split[index]?.split('\0') ?? [] }));
}
