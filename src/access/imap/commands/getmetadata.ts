/** GETMETADATA (RFC 5464 4.2), with MAXSIZE and DEPTH. Entries that do not exist are omitted. */
import type { Annotation } from '../../../store/mailbox-state.ts';
import type { SessionLimits } from '../../limits.ts';
import { type Completion, defineCommand } from '../command.ts';
import type { Output } from '../output.ts';
import type { SessionContext } from '../session-context.ts';
import { printFolderName, readFolderName } from '../syntax/folder-name.ts';
import { annotationsAt, readEntry } from '../syntax/metadata-entries.ts';
import type { ArgumentReader } from '../wire/arguments.ts';
import { astring, string } from '../wire/print.ts';
import { ImapSyntaxError } from '../wire/token.ts';

interface MetadataQuery {
  readonly name: string;
  readonly entries: readonly string[];
  readonly maxSizeBytes: number;
  readonly depth: number;
}

const optionNames = new Set(['MAXSIZE', 'DEPTH']);

const depths = new Map([
  ['0', 0],
  ['1', 1],
  ['INFINITY', Number.POSITIVE_INFINITY],
]);

const PRINTABLE = /^[\x20-\x7e]*$/;

/**
 * RFC 5464 puts the options before the name, but its own examples and webmail clients put them after it. Both are
 * accepted.
 */
function parse(args: ArgumentReader, limits: SessionLimits): MetadataQuery {
  const before = args.peekKind() === 'open' ? readOptions(args) : {};
  const name = readFolderName(args);
  const behind = optionNames.has(args.peekInList() ?? '') ? readOptions(args) : {};
  const isList = args.peekKind() === 'open';
  const entries = isList ? args.list(() => readEntry(args, limits)) : [readEntry(args, limits)];
  if (entries.length === 0 || entries.length > limits.metadataEntries)
    throw new ImapSyntaxError('Invalid number of entries');
  return { name, entries, maxSizeBytes: Number.POSITIVE_INFINITY, depth: 0, ...before, ...behind };
}

function readOptions(args: ArgumentReader): Partial<MetadataQuery> {
  let options: Partial<MetadataQuery> = {};
  args.list(() => {
    const option = args.keyword();
    if (option === 'MAXSIZE') options = { ...options, maxSizeBytes: args.number() };
    else if (option === 'DEPTH') options = { ...options, depth: readDepth(args) };
    else throw new ImapSyntaxError('Unknown option');
  });
  return options;
}

function readDepth(args: ArgumentReader): number {
  const depth = depths.get(args.keyword());
  if (depth === undefined) throw new ImapSyntaxError('DEPTH must be 0, 1 or infinity');
  return depth;
}

function run(session: SessionContext, request: MetadataQuery): Completion {
  const { name, entries, maxSizeBytes } = request;
  const asked = annotationsAt(session, name, entries).filter((annotation) => isAsked(annotation.name, request));
  const told = asked.filter(({ value }) => value.length <= maxSizeBytes);
  if (told.length > 0) print(session, name, told);
  const longest = Math.max(
    0,
    ...asked.filter(({ value }) => value.length > maxSizeBytes).map(({ value }) => value.length),
  );
  return longest > 0 ? { code: `METADATA LONGENTRIES ${longest}` } : {};
}

function isAsked(name: string, { entries, depth }: MetadataQuery): boolean {
  return entries.some((entry) => {
    if (name === entry) return true;
    if (!name.startsWith(`${entry}/`)) return false;
    return name.slice(entry.length + 1).split('/').length <= depth;
  });
}

function print(session: SessionContext, name: string, annotations: readonly Annotation[]): void {
  const { out } = session;
  out.text(`* METADATA ${name === '' ? '""' : printFolderName(session, name)} (`);
  for (const [index, { name: entry, value }] of annotations.entries()) {
    out.text(`${index === 0 ? '' : ' '}${astring(entry)} `);
    printValue(out, value);
  }
  out.text(')\r\n');
}

/** Prints the value byte for byte. A value with NUL needs a literal8. */
function printValue(out: Output, value: Buffer): void {
  const text = value.toString('latin1');
  if (PRINTABLE.test(text)) {
    out.text(string(text));
    return;
  }
  out.text(`${value.includes(0) ? '~' : ''}{${value.length}}\r\n`);
  out.bytes(value);
}

export const getMetadata = defineCommand({ name: 'GETMETADATA', parse, folderName: ({ name }) => name, run });
