/** SETMETADATA (RFC 5464 4.3). It sets all entries or none, and the value NIL removes an entry. */
import type { SessionLimits } from '../../limits.ts';
import { type Completion, defineCommand } from '../command.ts';
import { CommandRefused } from '../errors.ts';
import type { SessionContext } from '../session-context.ts';
import { readFolderName } from '../syntax/folder-name.ts';
import { annotatedFolder, readEntry, scopeOf } from '../syntax/metadata-entries.ts';
import type { ArgumentReader } from '../wire/arguments.ts';
import { ImapSyntaxError } from '../wire/token.ts';

interface MetadataChange {
  readonly name: string;
  readonly values: readonly { readonly name: string; readonly value: Buffer | null }[];
}

function parse(args: ArgumentReader, limits: SessionLimits): MetadataChange {
  const name = readFolderName(args);
  const values = args.list(() => ({ name: readEntry(args, limits), value: args.nstringBytes() }));
  if (values.length === 0 || values.length > limits.metadataEntries)
    throw new ImapSyntaxError('Invalid number of entries');
  return { name, values };
}

async function run(session: SessionContext, { name, values }: MetadataChange): Promise<Completion> {
  const maxBytes = session.limits.metadataValueBytes;
  if (values.some(({ value }) => (value?.length ?? 0) > maxBytes)) {
    throw new CommandRefused(`METADATA MAXSIZE ${maxBytes}`, 'The value is too big');
  }
  // If an entry is named twice, the last value wins.
  const last = [...new Map(values.map((each) => [each.name, each])).values()];
  const scopes = [...new Set(last.map((each) => scopeOf(each.name)))];
  const changes = scopes.map((scope) => ({ scope, values: last.filter((each) => scopeOf(each.name) === scope) }));
  await session.account.setAnnotations(annotatedFolder(session, name), changes);
  return {};
}

export const setMetadata = defineCommand({ name: 'SETMETADATA', parse, folderName: ({ name }) => name, run });
