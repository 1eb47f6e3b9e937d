/**
 * Completes the migration of references (admin/recipients/reference-migration.ts) for a storage group that is
 * restored from an old backup after the upgrade's conversions. It then begins a new epoch, so each node checks its own
 * storage groups at every new epoch.
 */
import type { AdminContext } from '../../admin/context.ts';
import { storageGroupsOf } from '../../admin/objects.ts';
import { migrateReferences } from '../../admin/recipients/reference-migration.ts';
import { Reconciler } from '../../base/async/reconciler.ts';
import type { Clock } from '../../base/clock.ts';
import type { Logger } from '../../base/logger.ts';
import { epochsOf, type RegisterDocument, servedBy } from '../../cluster/register/register-document.ts';

/** The delay after a new epoch, so that clients are served first. Also the pause between attempts. */
const DELAY_MS = 10_000;

export interface ReferenceMigratorOptions {
  readonly host: string;
  readonly context: () => AdminContext;
  readonly clock: Pick<Clock, 'monotonicMs'>;
  readonly logger: Logger;
}

export function referenceMigrator(options: ReferenceMigratorOptions): Reconciler<RegisterDocument> {
  const { host, context, logger } = options;
  return new Reconciler(options, {
    name: 'references',
    pauses: {
      afterChangeMs: DELAY_MS,
      firstRetryMs: DELAY_MS,
      longestRetryMs: DELAY_MS,
      recheckMs: Number.POSITIVE_INFINITY,
    },
    stateOf: (document) => epochsOf(document, servedBy(document, host)),
    run: async (document) => {
      const served = servedBy(document, host);
      const own = storageGroupsOf(document).filter(({ name }) => served.includes(name));
      const { isComplete, warnings } = await migrateReferences(context(), own);
      for (const warning of isComplete ? warnings : []) logger.warn({ warning }, 'references: unresolved');
      return isComplete;
    },
  });
}
