/**
 * Derives a description of a command's parameters from its schema, for the command-line parser, the help text and the
 * OpenAPI document. Only the schema decides what is valid.
 */
import { z } from 'zod';
import { assert } from '../../base/assert.ts';
import type { Command } from '../command.ts';
import { FILE_FORMAT, KEY_FILE_FORMAT, PICTURE_FORMAT, SECRET_FORMAT } from './schemas.ts';

/** A `switch` is off unless it is named. A `boolean` needs a value, because omitting it leaves a setting unchanged. */
export type ParameterKind = 'text' | 'number' | 'switch' | 'boolean' | 'choice' | 'list';

export interface ParameterInfo {
  readonly name: string;
  readonly kind: ParameterKind;
  readonly choices: readonly string[];
  readonly required: boolean;
  readonly positional: boolean;
  /** The shell prompts for the value if it is omitted. */
  readonly isSecret: boolean;
  /** The shell reads the named file and sends its text. */
  readonly isFile: boolean;
  /** The shell creates the file if it does not exist. */
  readonly isKeyFile?: boolean;
  /** The shell sends the file's bytes in Base64. */
  readonly isPicture?: boolean;
  readonly defaultValue: string | undefined;
  readonly description: string;
}

interface PropertySchema {
  readonly type?: string;
  readonly enum?: readonly string[];
  readonly format?: string;
  readonly default?: unknown;
  readonly description?: string;
}

export interface ParametersSchema {
  readonly type: 'object';
  readonly properties: Readonly<Record<string, PropertySchema>>;
  readonly required?: readonly string[];
  readonly additionalProperties: false;
}

/** Help text on how the shell treats each format. The console's forms treat them differently. */
const shellNotes: Readonly<Record<string, string>> = {
  [SECRET_FORMAT]:
    'Without a value, it is prompted for or read from standard input; a value typed here may be seen by other users of this machine.',
  [FILE_FORMAT]: 'In the shell: the path of the file. Over HTTP: its text.',
  [KEY_FILE_FORMAT]: 'In the shell: the path of the file, which is created if it does not exist. Over HTTP: its text.',
  [PICTURE_FORMAT]: 'In the shell: the path of the file. Over HTTP: its bytes in Base64.',
};

/** The JSON Schema (draft 2020-12) of the command's input. */
export function parametersSchema(command: Command): ParametersSchema {
  const { $schema: _, ...schema } = z.toJSONSchema(command.parameters, { io: 'input' });
  return schema as unknown as ParametersSchema;
}

export function parametersOf(command: Command): readonly ParameterInfo[] {
  const schema = parametersSchema(command);
  return Object.entries(schema.properties).map(([name, property]) => ({
    name,
    kind: kindOf(name, property),
    choices: property.enum ?? [],
    required: schema.required?.includes(name) ?? false,
    positional: command.positional.includes(name),
    isSecret: property.format === SECRET_FORMAT,
    isFile: [FILE_FORMAT, KEY_FILE_FORMAT, PICTURE_FORMAT].includes(property.format ?? ''),
    isKeyFile: property.format === KEY_FILE_FORMAT,
    isPicture: property.format === PICTURE_FORMAT,
    defaultValue: typeof property.default === 'string' ? property.default : JSON.stringify(property.default),
    description: [property.description, shellNotes[property.format ?? '']].filter(Boolean).join(' '),
  }));
}

/**
 * Removes the spaces that come with pasted values and would make a name unknown, except from passwords and files. Also
 * splits list items at semicolons, as Outlook writes them.
 */
export function trimValues(
  command: Command,
  values: Readonly<Record<string, unknown>>,
): Readonly<Record<string, unknown>> {
  const trimmed = Object.entries(values).map(([name, value]) => [name, trimmedValue(value)] as const);
  // The common case needs no schema.
  if (trimmed.every(([name, value]) => value === values[name])) return values;
  const exact = new Set(parametersOf(command).flatMap((each) => (each.isSecret || each.isFile ? [each.name] : [])));
  return Object.fromEntries(trimmed.map(([name, value]) => [name, exact.has(name) ? values[name] : value]));
}

/** Returns the identical value if nothing changes. */
function trimmedValue(value: unknown): unknown {
  if (typeof value === 'string') return value.trim();
  if (!Array.isArray(value)) return value;
  const isChange = typeof value[0] === 'string' && value[0].trim().startsWith('@{');
  const items = value.flatMap((item: unknown): readonly unknown[] =>
    typeof item === 'string' ? itemsIn(item.trim(), isChange) : [item],
  );
  return items.length === value.length && items.every((item, index) => item === value[index]) ? value : items;
}

/** Keeps the semicolons of Exchange's syntax: in `@{add=…; remove=…}`, and before a cost, as in `SMTP:*;1`. */
function itemsIn(text: string, isChange: boolean): readonly string[] {
  if (isChange || !text.includes(';')) return [text];
  const items = text.split(/;(?!\d+(?:;|$))/).map((item) => item.trim());
  return items.some((item) => item !== '') ? items.filter((item) => item !== '') : [text];
}

function kindOf(name: string, property: PropertySchema): ParameterKind {
  if (property.enum !== undefined) return 'choice';
  if (property.type === 'boolean') return property.default === undefined ? 'boolean' : 'switch';
  if (property.type === 'integer' || property.type === 'number') return 'number';
  if (property.type === 'array') return 'list';
  assert(property.type === 'string', `Parameter ${name} has a type that the command line cannot express`);
  return 'text';
}
