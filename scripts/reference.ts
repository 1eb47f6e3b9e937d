/**
 * `npm run reference`: writes the generated parts of the manual. The page of all commands comes from the registry, and
 * the table of format levels from the comments in format-levels.ts. A tidy test fails when either is stale.
 */
import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import type { Command } from '../src/admin/command.ts';
import { describeParameters, syntaxOf } from '../src/admin/help/help.ts';
import { registry } from '../src/admin/registry.ts';
import { neededLevel } from '../src/base/format-levels.ts';
import { projectRoot } from './source-tree.ts';
import { wrapMarkdown } from './wrap.ts';

export const referencePath = 'docs/reference/commands.md';
export const versionsPath = 'docs/reference/versions.md';

/** A heading's anchor on GitHub, for names of letters and hyphens. */
const anchorOf = (name: string): string => `#${name.toLowerCase()}`;

/** A table cell is one line, and an unescaped bar would end it, even inside code. */
const code = (text: string): string => `\`${text.replaceAll('|', '\\|').replaceAll('\n', ' ')}\``;

/** Escapes text so that Markdown does not take it for HTML. */
const prose = (text: string): string => text.replaceAll('|', '\\|').replaceAll('<', '&lt;').replaceAll('\n', ' ');

function parameterRows(command: Command): string[] {
  return describeParameters(command).map((line) => {
    const [name, description] = splitAt(line, ': ');
    return `| ${code(name)} | ${prose(description)} |`;
  });
}

function splitAt(line: string, mark: string): [string, string] {
  const at = line.indexOf(mark);
  return [line.slice(0, at), line.slice(at + mark.length)];
}

function propertyRows(command: Command): string[] {
  return command.columns.map(({ name, type, description }) => {
    const inTable = command.table.includes(name) ? ' *' : '';
    return `| ${code(name)}${inTable} | ${type} | ${prose(description)} |`;
  });
}

function boundNote({ confinedTo, unboundOnly }: Command): string[] {
  const without =
    unboundOnly === undefined ? '' : `, without ${unboundOnly.map((name) => code(`-${name}`)).join(', ')}`;
  return confinedTo === undefined ? [] : [`Open to [domain administrators](../guide/hosting-customers.md)${without}.`];
}

function section(command: Command): string {
  const { name, synopsis, description, permission, change, aliases, columns, examples } = command;
  const changes = change === undefined ? [] : [`It changes something${change.asks ? ' and asks before' : ''}.`];
  const otherNames = Object.entries(aliases).map(([alias, parameter]) => `\`-${alias}\` is \`-${parameter}\`.`);
  const properties = ['', '| property | type | meaning |', '| --- | --- | --- |', ...propertyRows(command)];
  return [
    `## ${name}`,
    '',
    prose(`${synopsis} ${description}`),
    '',
    ['Role:', `${permission}.`, ...boundNote(command), ...changes, ...otherNames].join(' '),
    '',
    '```',
    syntaxOf(command),
    '```',
    '',
    '| parameter | meaning |',
    '| --- | --- |',
    ...parameterRows(command),
    ...(columns.length === 0 ? [] : properties),
    '',
    ...examples.flatMap((example) => [prose(example.what), '', '```', `holdfast ${example.line}`, '```', '']),
  ].join('\n');
}

/** The whole page, as it is to be committed. */
export function referencePage(): string {
  const { commands } = registry;
  const index = commands.map(({ name, synopsis }) => `| [${name}](${anchorOf(name)}) | ${prose(synopsis)} |`);
  const lines = [
    '# Commands',
    '',
    '`npm run reference` makes this page from the registry of commands; edit the commands, not the page. `Get-Help NAME`',
    'prints the same in the shell, `GET /openapi.json` of the HTTP interface says it to programs. Names and parameters may',
    'be written in any case and shortened as long as they stay unambiguous. A star marks what the default table shows.',
    '',
    '| command | what it does |',
    '| --- | --- |',
    ...index,
    '',
    ...commands.map(section),
  ];
  return wrapMarkdown(lines.join('\n'));
}

const read = (path: string): string => readFileSync(join(projectRoot, path), 'utf8');

function levelRows(): string[] {
  const source = read('src/base/format-levels.ts').replaceAll(/(?<=^ {2}\/\/ .*)\n {2}\/\//gm, '');
  return Object.entries<number>(neededLevel).map(([feature, level]) => {
    const [, written, below] = new RegExp(`// (.+)\\. Below: (.+)\\.\n {2}${feature}: `).exec(source) ?? [];
    if (below === undefined) throw new Error(`neededLevel.${feature} needs a comment: "What is written. Below: …."`);
    return `| ${level} | ${written} | ${below} |\n`.replaceAll('](docs/', '](../');
  });
}

/** The committed page, with the rows after the first of its table of levels regenerated. */
export function versionsPage(): string {
  return read(versionsPath).replace(/(?<=^\| level \| written .*\n.*\n.*\n)(\|.*\n)*/m, () => levelRows().join(''));
}

if (import.meta.main) {
  writeFileSync(join(projectRoot, referencePath), referencePage());
  writeFileSync(join(projectRoot, versionsPath), versionsPage());
}
