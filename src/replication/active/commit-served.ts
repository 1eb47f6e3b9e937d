/** The active copy's turn every second: migrate, purge, commit the database, publish the hint, truncate the log. */
import { isProblem } from '../../base/problem.ts';
import type { CopyFiles } from '../copy-files.ts';
import type { CopyOptions, Serving } from '../copy-options.ts';
import type { DeletedItemPurge } from '../maintenance/deleted-item-purge.ts';
import { migrate } from '../maintenance/migrate.ts';
import type { ActiveCopy } from './active-copy.ts';
import { publishHint } from './hints.ts';

export interface ServedParts {
  readonly files: CopyFiles;
  readonly serving: Serving;
  readonly active: ActiveCopy;
  readonly purge: DeletedItemPurge | undefined;
  /** Resolves with the number of files that were deleted. */
  readonly truncateLog: () => Promise<number>;
}

export async function commitServed(options: CopyOptions, parts: ServedParts): Promise<void> {
  const { files, serving, active, purge, truncateLog } = parts;
  try {
    await migrate(serving.store, options.onFatal);
    await purge?.run(serving.store.deletedItems);
    await files.commitMounted(serving.store);
    publishHint(options, serving.epoch, { lsn: active.committedLsn, generation: files.generation });
    if ((await truncateLog()) > 0) active.logTruncated();
  } catch (error) {
    if (!isProblem(error, 'NotActive')) throw error;
    active.lose(error.message);
  }
}
