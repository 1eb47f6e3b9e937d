/**
 * Finishes an upgrade without a command: raises the format level when its time has come (admin/upgrade/finish-time.ts),
 * and runs the conversions that are due. It sends no request while the register shows nothing to do.
 */
import type { AdminContext, HostReport } from '../../admin/context.ts';
import { runConversions, upgradeSteps } from '../../admin/upgrade/conversions.ts';
import { nextStep } from '../../admin/upgrade/finish-time.ts';
import { raiseLevel } from '../../admin/upgrade/raise-level.ts';
import { Reconciler } from '../../base/async/reconciler.ts';
import type { Clock } from '../../base/clock.ts';
import { HIGHEST_LEVEL } from '../../base/format-levels.ts';
import type { Logger } from '../../base/logger.ts';
import { commandHosts } from '../../base/wire/callers.ts';
import { formatLevelOf } from '../../cluster/register/format-level.ts';
import type { RegisterDocument } from '../../cluster/register/register-document.ts';
import { pendingConversions, setReady } from '../../cluster/register/upgrade.ts';

/** The pauses grow, since a conversion may wait for weeks. Only the register shows that all is done. */
const pauses = { afterChangeMs: 0, firstRetryMs: 1_000, longestRetryMs: 30_000, recheckMs: Number.POSITIVE_INFINITY };

export interface UpgradeFinisherOptions {
  readonly host: string;
  readonly context: (report: (line: string) => void) => AdminContext;
  readonly clock: Pick<Clock, 'monotonicMs' | 'wallMs'>;
  readonly logger: Logger;
}

export function upgradeFinisher(options: UpgradeFinisherOptions): Reconciler<RegisterDocument> {
  return new Reconciler(options, {
    name: 'upgrade',
    pauses,
    stateOf: (document) => {
      const level = formatLevelOf(document);
      return level >= HIGHEST_LEVEL && pendingConversions(document).length === 0 ? undefined : String(level);
    },
    run: (document) => advance(options, document).then(() => false),
  });
}

async function advance(options: UpgradeFinisherOptions, document: RegisterDocument): Promise<void> {
  const { host, clock, logger } = options;
  const context = options.context((line) => logger.info({ line }, 'the upgrade'));
  const reports = await context.hostReports();
  if (firstAble(reports) !== host) return;
  if (formatLevelOf(document) >= HIGHEST_LEVEL) return void (await runConversions(context));
  const step = nextStep(document, reports, clock.wallMs());
  if (step.do === 'record' && (await context.changeRegister((current) => setReady(current, step.readyMs))))
    upgradeSteps.publish('readiness');
  // An administrator may have held the upgrade since the register was read.
  const unless = (current: RegisterDocument): boolean => nextStep(current, reports, clock.wallMs()).do !== 'raise';
  if (step.do === 'raise') await raiseLevel(context, { unless });
}

/** One host does the work, to spare the others. It is harmless if two of them disagree on which. */
function firstAble(reports: readonly HostReport[]): string | undefined {
  const isAble = ({ roles, highestLevel = 0 }: HostReport): boolean =>
    highestLevel >= HIGHEST_LEVEL && commandHosts.some((role) => roles.includes(role));
  return reports
    .filter(isAble)
    .map(({ host }) => host)
    .sort()[0];
}
