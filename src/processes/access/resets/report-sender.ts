/**
 * Keeps another host's list of this process's connections up to date. Each new channel starts with the whole list, so a
 * lost report or a restart of the receiver needs no other handling.
 */
import { type PeriodicTask, runPeriodically } from '../../../base/async/periodic-task.ts';
import { type Clock, sleep } from '../../../base/clock.ts';
import type { Logger } from '../../../base/logger.ts';
import { isProblem } from '../../../base/problem.ts';
import { call } from '../../../base/wire/method.ts';
import type { Network } from '../../../base/wire/network.ts';
import { Rpc } from '../../../base/wire/rpc.ts';
import type { ConnectionKey } from './connection-list.ts';
import { resetLimits } from './limits.ts';
import { accessEndpoint, type Receipt, type Report, reportConnections } from './report-method.ts';

export interface ReportSenderOptions {
  readonly receiver: string;
  readonly reporter: string;
  readonly held: () => readonly string[];
  readonly connections: () => Iterable<ConnectionKey>;
  /** `isComplete`: the receiver has every change. */
  readonly onReceipt: (receipt: Receipt, isComplete: boolean) => void;
  readonly network: Network;
  readonly clock: Clock;
  readonly logger: Logger;
}

export class ReportSender {
  readonly #options: ReportSenderOptions;
  readonly #task: PeriodicTask;
  /** The unsent changes: whether each connection is now in the list. The report's timeout bounds their number. */
  readonly #changes = new Map<ConnectionKey, boolean>();
  #rpc: Rpc | undefined;
  #isDue = false;
  #isStopped = false;

  constructor(options: ReportSenderOptions) {
    const { clock, logger } = options;
    this.#options = options;
    const period = { clock, logger, name: 'connection reports', intervalMs: resetLimits.reconnectMs, phaseMs: 0 };
    this.#task = runPeriodically(period, () => this.#run());
  }

  /** A removal is not urgent, and waits for the next report. */
  note(key: ConnectionKey, isListed: boolean): void {
    if (this.#rpc === undefined) return;
    this.#changes.set(key, isListed);
    if (isListed) this.sendSoon();
  }

  sendSoon(): void {
    if (this.#rpc === undefined || this.#isDue) return;
    this.#isDue = true;
    this.#task.trigger();
  }

  stop(): void {
    this.#isStopped = true;
    this.#task.stop();
    this.#disconnect();
  }

  async #run(): Promise<void> {
    try {
      if (this.#rpc?.isClosed !== false) await this.#connect();
      if (this.#rpc !== undefined && (this.#isDue || this.#changes.size > 0)) await this.#send(this.#rpc);
    } catch (error) {
      this.#disconnect();
      // The receiver is down or runs the previous release. The health checks report both.
      if (!isProblem(error)) throw error;
    }
  }

  async #connect(): Promise<void> {
    const { network, receiver, clock, connections } = this.#options;
    this.#disconnect();
    const channel = await network.connect(accessEndpoint(receiver), resetLimits.reportTimeoutMs);
    this.#rpc = new Rpc(channel, { clock });
    if (this.#isStopped) return this.#disconnect();
    for (const key of connections()) this.#changes.set(key, true);
    this.#isDue = true;
  }

  #disconnect(): void {
    this.#rpc?.channel.close('the reports end');
    this.#rpc = undefined;
    this.#changes.clear();
  }

  async #send(rpc: Rpc): Promise<void> {
    this.#isDue = false;
    const receipt = await call(rpc, reportConnections, this.#nextReport());
    if (this.#changes.size > 0) this.sendSoon();
    this.#options.onReceipt(receipt, !this.#isDue);
    await sleep(this.#options.clock, resetLimits.reportPauseMs);
  }

  #nextReport(): Report {
    const { reporter, held } = this.#options;
    const opened: ConnectionKey[] = [];
    const closed: ConnectionKey[] = [];
    for (const [key, isListed] of this.#changes.entries().take(resetLimits.connectionsPerReport)) {
      (isListed ? opened : closed).push(key);
      this.#changes.delete(key);
    }
    return { reporter, held: held(), opened, closed };
  }
}
