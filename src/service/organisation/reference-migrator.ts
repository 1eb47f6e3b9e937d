/**
 * Completes the migration of references (admin/recipients/reference-migration.ts) for a storage group that is
 * restored from an old backup after the upgrade's conversions. It then begins a new epoch, so each node checks its own
 * storage groups at every new epoch.
 */
import type { AdminContext } from '../../admin/context.ts';
import { storageGroupsOf } from '../../admin/objects.ts';
import { migrateReferences } from '../../admin/recipients/reference-migration.ts';
import type { Clock } from '../../base/clock.ts';
import type { Logger } from '../../base/logger.ts';
import { isProblem, messageOf } from '../../base/problem.ts';
import { isOn } from '../../cluster/copy-name.ts';
import { isWanted, type RegisterDocument } from '../../cluster/register/register-document.ts';

/** The delay after a new epoch, so that clients are served first. Also the pause between attempts. */
const DELAY_MS = 10_000;

export interface ReferenceMigratorOptions {
  readonly host: string;
  readonly context: () => AdminContext;
  readonly clock: Pick<Clock, 'monotonicMs'>;
  readonly logger: Logger;
}

export class ReferenceMigrator {
  readonly #options: ReferenceMigratorOptions;
  #epochs = '';
  #dueMs = Number.POSITIVE_INFINITY;
  #isRunning = false;

  constructor(options: ReferenceMigratorOptions) {
    this.#options = options;
  }

  /** Called for each read of the register. Never rejects. */
  async seen(document: RegisterDocument): Promise<void> {
    const { host, clock, logger, context } = this.#options;
    if (this.#isRunning) return;
    const own = storageGroupsOf(document).filter(
      ({ name, record }) => isOn(record.active, host) && isWanted(document, name),
    );
    const epochs = own.map(({ name, record }) => `${record.epoch} ${name}`).join('\n');
    if (epochs !== this.#epochs) this.#dueMs = clock.monotonicMs() + DELAY_MS;
    this.#epochs = epochs;
    if (clock.monotonicMs() < this.#dueMs) return;
    this.#isRunning = true;
    const report = await migrateReferences(context(), own).catch((error: unknown) => {
      if (!isProblem(error)) logger.error({ error: messageOf(error) }, 'references: internal error');
    });
    for (const warning of report?.isComplete ? report.warnings : []) logger.warn({ warning }, 'references: unresolved');
    this.#dueMs = report?.isComplete ? Number.POSITIVE_INFINITY : clock.monotonicMs() + DELAY_MS;
    this.#isRunning = false;
  }
}
