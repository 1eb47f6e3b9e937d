/**
 * Holds a host back while the register has a format level below those at which this version runs. The host then votes
 * and reports its version, but starts no process and changes no file, so the earlier version can still be installed
 * again. Once every host runs this version, one of them lifts the level, and all start.
 */
import type { AdminContext } from '../../admin/context.ts';
import { hostMethods } from '../../admin/host-methods.ts';
import { upgradeSteps } from '../../admin/upgrade/conversions.ts';
import { describeBehind, hostsBehind } from '../../admin/upgrade/hosts-behind.ts';
import { raiseLevel } from '../../admin/upgrade/raise-level.ts';
import { Coalescer } from '../../base/async/coalescer.ts';
import { type PeriodicTask, runPeriodically } from '../../base/async/periodic-task.ts';
import type { Clock } from '../../base/clock.ts';
import { PREVIOUS_LEVEL } from '../../base/format-levels.ts';
import type { Logger } from '../../base/logger.ts';
import { ignoreProblem, temporaryProblem } from '../../base/problem.ts';
import type { Gate } from '../../base/wire/callers.ts';
import { formatLevelOf, needsLift } from '../../cluster/register/format-level.ts';
import type { RegisterDocument } from '../../cluster/register/register-document.ts';

const POLL_MS = 250;
/** The commands that work during the wait, in lower case. */
const COMMANDS = ['get-clusterversion', 'set-clusterversion', 'get-clusterquorum'];
const METHODS = [hostMethods.ping.name, hostMethods.command.name];
const NO_MAJORITY =
  'No majority of the votes answers. Start the other hosts. If they are lost, force the quorum with the earlier version first.';

export interface LiftWaitOptions {
  readonly host: string;
  /** From the host's level note. */
  readonly notedLevel: number | undefined;
  /** Undefined without a majority. */
  readonly peek: () => Promise<RegisterDocument | undefined>;
  readonly context: (report: (line: string) => void) => AdminContext;
  /** False for a pure witness, which may not change the register. */
  readonly mayLift: boolean;
  readonly clock: Clock;
  readonly logger: Logger;
}

export class LiftWait {
  readonly #options: LiftWaitOptions;
  readonly #looks = new Coalescer(() => this.#look());
  /** Why the host waits, in sentences. Undefined if it does not, or has no note and has not read the register yet. */
  #reason: string | undefined;
  #loggedReason = '';
  #level: number | undefined;
  #serve: ((document?: RegisterDocument) => Promise<void>) | undefined;
  #polling: PeriodicTask | undefined;

  constructor(options: LiftWaitOptions) {
    this.#options = options;
    this.#level = options.notedLevel;
    if (this.#isBelow) this.#reason = NO_MAJORITY;
  }

  get #isBelow(): boolean {
    return this.#level !== undefined && this.#level < PREVIOUS_LEVEL;
  }

  /** Calls `serve` once: at once if the note allows it, or else with the first document that does. */
  async start(serve: (document?: RegisterDocument) => Promise<void>): Promise<void> {
    if (this.#level !== undefined && !this.#isBelow) return await serve();
    const { clock, logger } = this.#options;
    this.#serve = serve;
    this.#polling = runPeriodically({ clock, logger, name: 'lift', intervalMs: POLL_MS }, () => this.#looks.run());
  }

  /** Resolves when `serve` is not running, and will not be called. */
  async stop(): Promise<void> {
    this.#end();
    await this.#looks.idle;
  }

  /** Adds to `gate` the refusal of other hosts' requests, most of which would change this host's files. */
  guard(gate: Gate): Gate {
    return (call) =>
      gate(call) ?? (METHODS.includes(call.service) ? undefined : this.#refusal(`answer ${call.service}`));
  }

  /** Problem('UpgradeWaits') */
  async admit(command: string): Promise<void> {
    if (this.#serve === undefined || COMMANDS.includes(command.toLowerCase())) return;
    // Another host may have lifted the level since the last poll.
    await this.#looks.run();
    const refusal = this.#refusal(`run ${command}`);
    if (refusal !== undefined) throw refusal;
  }

  #refusal(action: string) {
    if (this.#reason === undefined) return undefined;
    const state = `${this.#options.host} serves nothing until the cluster is lifted from format level ${this.#level}`;
    return temporaryProblem('UpgradeWaits', `Cannot ${action}: ${state}. ${this.#reason}`);
  }

  async #look(): Promise<void> {
    if (this.#serve === undefined) return;
    const document = await this.#options.peek();
    if (document === undefined) return this.#isBelow ? this.#waitBecause(NO_MAJORITY) : undefined;
    this.#level = formatLevelOf(document);
    if (needsLift(document)) return await this.#tryToLift(document);
    if (this.#reason !== undefined) upgradeSteps.publish('level');
    const serve = this.#end();
    this.#reason = undefined;
    await serve?.(document);
  }

  async #tryToLift(document: RegisterDocument): Promise<void> {
    const { mayLift, logger } = this.#options;
    this.#reason ??= 'Try again.';
    const context = this.#options.context((line) => logger.info({ line }, 'the upgrade'));
    const behind = hostsBehind(document, await context.hostReports());
    if (behind.length > 0) return this.#waitBecause(describeBehind(behind));
    this.#reason = 'Every host runs the new version, so try again.';
    if (mayLift) await raiseLevel(context).catch(ignoreProblem);
  }

  #waitBecause(reason: string): void {
    const isNew = reason !== this.#loggedReason;
    if (isNew) this.#options.logger.warn({ formatLevel: this.#level, reason }, 'this host waits for the upgrade');
    this.#reason = reason;
    this.#loggedReason = reason;
  }

  #end(): ((document?: RegisterDocument) => Promise<void>) | undefined {
    const serve = this.#serve;
    this.#serve = undefined;
    this.#polling?.stop();
    return serve;
  }
}
