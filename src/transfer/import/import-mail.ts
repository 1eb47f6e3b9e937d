/**
 * Merges a source's messages into a mailbox and counts them. A message that cannot be read a second time is reported
 * and skipped. One with several labels is stored in several folders, and counts once.
 */
import { isProblem, messageOf } from '../../base/problem.ts';
import { normaliseMailboxName } from '../../mail/mailbox-name.ts';
import { MailboxMerger, type MergePort, type SourceMessage } from '../merge/merge-mailbox.ts';
import { folderOf } from '../merge/merge-plan.ts';
import { IdPreserver, type ImportTarget } from './ids/id-preserver.ts';
import type { OldIds } from './ids/old-ids.ts';
import { ImportedBefore } from './import-history.ts';
import type { SieveFiles } from './sieve-files.ts';
import { importFolders, type SourceFolder } from './source-folders.ts';
import type { LeftOut, Tally } from './tally.ts';

export interface OldMessage extends SourceMessage {
  /** The message's location in the source, as shown to users. It is unique. */
  readonly place: string;
}

export interface OldMail<M extends OldMessage> {
  readonly messages: readonly M[];
  /** Includes the empty folders. A folder that has messages may be missing here. */
  readonly folders?: readonly SourceFolder[];
  readonly ids?: OldIds<M>;
  readonly tally: Tally;
  readonly scripts?: SieveFiles;
  /** Problem('SourceLost') ends the import. Any other error affects only this message. */
  read(message: M): Buffer | Promise<Buffer>;
}

export interface ImportResult {
  /** The sum of the next three. */
  readonly inSource: number;
  readonly imported: number;
  readonly alreadyThere: number;
  readonly leftOut: number;
  readonly report: readonly LeftOut[];
  /** The first file or folder that could not be read. */
  readonly unread?: string | undefined;
}

/** Problem('SourceLost' | 'MailboxFull' | …) */
export async function importMail<M extends OldMessage>(
  source: OldMail<M>,
  target: ImportTarget,
  port: MergePort,
  onProgress: (line: string) => void,
  before = new ImportedBefore(),
): Promise<ImportResult> {
  const { tally, folders = [] } = source;
  const run = { target, port, tally, before };
  await importFolders(folders, run);
  const brought = new Set<string>();
  const failed = new Map<string, string>();
  const fitting = source.messages.filter((message) => {
    const fits = normaliseMailboxName(folderOf(message, target.targetFolder)) !== undefined;
    if (!fits) failed.set(message.place, `invalid folder name: ${folderOf(message, target.targetFolder)}`);
    return fits;
  });
  const read = async (message: M) => {
    try {
      const bytes = await source.read(message);
      brought.add(message.place);
      return { bytes };
    } catch (error) {
      if (isProblem(error, 'SourceLost')) throw error;
      failed.set(message.place, `${messageOf(error)}: run the command again`);
      return undefined;
    }
  };
  // Group by folder: a batch is for one folder, and labelled messages of different folders alternate in a file.
  const messages = [...Map.groupBy(fitting, ({ folderName }) => folderName).values()].flat();
  const guide = keeperOf({ messages, ids: source.ids, tally }, target, port);
  // A source may have only calendars or Outlook files, which print their own progress.
  const say = messages.length > 0 ? onProgress : () => undefined;
  await new MailboxMerger({ messages, subscriptions: [], read, guide }, target, port).run(say);
  // The first line of the report is shown as a warning.
  tally.leftOut.unshift(...(guide?.remarks() ?? []));
  await source.scripts?.bring(
    [...folders, ...source.messages].map(({ folderName }) => folderName),
    run,
  );
  for (const [place, why] of failed) tally.leaveOut(place, why, brought.has(place) ? 0 : 1);
  const places = new Set(source.messages.map(({ place }) => place));
  const alreadyThere = [...places].filter((place) => !brought.has(place) && !failed.has(place)).length;
  const unknown = tally.inSource - brought.size - alreadyThere - tally.notTaken;
  if (unknown > 0) tally.leaveOut('the source', `it counted ${unknown} more messages than it returned`, unknown);
  return {
    inSource: tally.inSource,
    imported: brought.size,
    alreadyThere,
    leftOut: tally.notTaken,
    report: tally.leftOut,
    ...(tally.unread !== undefined && { unread: tally.unread }),
  };
}

/** Undefined if no ids are kept, as below a target folder, where clients know none of the folders. */
function keeperOf<M extends OldMessage>(
  { messages, ids, tally }: { messages: readonly M[]; ids: OldIds<M> | undefined; tally: Tally },
  target: ImportTarget,
  port: MergePort,
): IdPreserver<M> | undefined {
  if (
    ids === undefined ||
    ids.folders.size + ids.unreadable.size + ids.messages.size === 0 ||
    target.targetFolder !== null
  )
    return undefined;
  return new IdPreserver({ messages, ids, unread: tally.unread }, port, target);
}
