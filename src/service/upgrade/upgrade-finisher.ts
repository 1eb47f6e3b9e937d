/**
 * Finishes an upgrade without a command: raises the format level when its time has come (admin/upgrade/finish-time.ts),
 * and runs the conversions that are due. It sends no request while the register shows nothing to do.
 */
import type { AdminContext, HostReport } from '../../admin/context.ts';
import { runConversions, upgradeSteps } from '../../admin/upgrade/conversions.ts';
import { nextStep } from '../../admin/upgrade/finish-time.ts';
import { raiseLevel } from '../../admin/upgrade/raise-level.ts';
import type { Clock } from '../../base/clock.ts';
import { HIGHEST_LEVEL } from '../../base/format-levels.ts';
import type { Logger } from '../../base/logger.ts';
import { isProblem, messageOf } from '../../base/problem.ts';
import { commandHosts } from '../../base/wire/callers.ts';
import { formatLevelOf } from '../../cluster/register/format-level.ts';
import type { RegisterDocument } from '../../cluster/register/register-document.ts';
import { pendingConversions, setReady } from '../../cluster/register/upgrade.ts';

/** The pause between attempts doubles from the first to the second value, since a conversion may wait for weeks. */
const FIRST_PAUSE_MS = 1_000;
const LONGEST_PAUSE_MS = 30_000;

export interface UpgradeFinisherOptions {
  readonly host: string;
  readonly context: (report: (line: string) => void) => AdminContext;
  readonly clock: Pick<Clock, 'monotonicMs' | 'wallMs'>;
  readonly logger: Logger;
}

export class UpgradeFinisher {
  readonly #options: UpgradeFinisherOptions;
  #level = 0;
  #dueMs = 0;
  #pauseMs = FIRST_PAUSE_MS;
  #isRunning = false;

  constructor(options: UpgradeFinisherOptions) {
    this.#options = options;
  }

  /** Called for each read of the register. Never rejects. */
  async seen(document: RegisterDocument): Promise<void> {
    const { clock, logger } = this.#options;
    const level = formatLevelOf(document);
    if (this.#isRunning || (level >= HIGHEST_LEVEL && pendingConversions(document).length === 0)) return;
    if (level !== this.#level) [this.#level, this.#dueMs, this.#pauseMs] = [level, 0, FIRST_PAUSE_MS];
    if (clock.monotonicMs() < this.#dueMs) return;
    this.#isRunning = true;
    await this.#advance(document).catch((error: unknown) => {
      if (!isProblem(error)) logger.error({ error: messageOf(error) }, 'upgrade: internal error');
    });
    this.#dueMs = clock.monotonicMs() + this.#pauseMs;
    this.#pauseMs = Math.min(2 * this.#pauseMs, LONGEST_PAUSE_MS);
    this.#isRunning = false;
  }

  async #advance(document: RegisterDocument): Promise<void> {
    const { host, clock, logger } = this.#options;
    const context = this.#options.context((line) => logger.info({ line }, 'the upgrade'));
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
