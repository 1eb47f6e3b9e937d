/**
 * The pipe between a host's cluster service and a copy's process: calls arrive in order, a moment later, and what the
 * service knows of the copy is as old as the last report. When one side is gone the other's calls fail.
 */
import { temporaryProblem } from '../../base/problem.ts';
import type { DiskProbe, Watchdog } from '../../base/watchdog.ts';
import type {
  ActivationGrant,
  Comparison,
  ComparisonRequest,
  CopyControl,
  CopyRequests,
  CopyView,
  RequestResult,
  WitnessLogRequest,
  WitnessTerms,
} from '../../cluster/copy-control.ts';
import { watchedView } from '../../cluster/decisions/hang.ts';
import type { CountingLog } from '../../cluster/register/failover/witness-log.ts';
import type { KnownCopies, LogPosition, WitnessLog } from '../../cluster/register/register-document.ts';
import type { SimulatedProcess } from './simulated-process.ts';
import type { SimulatedTime } from './simulated-time.ts';

const DELAY_US = 300;

export interface PipeOptions {
  readonly time: SimulatedTime;
  readonly service: SimulatedProcess;
  readonly copy: SimulatedProcess;
}

/** Calls from one process into another, and the answers back. */
class Calls {
  readonly #time: SimulatedTime;
  readonly #caller: SimulatedProcess;
  readonly #callee: SimulatedProcess;
  #lastMs = 0;

  constructor(time: SimulatedTime, caller: SimulatedProcess, callee: SimulatedProcess) {
    this.#time = time;
    this.#caller = caller;
    this.#callee = callee;
  }

  call<T>(work: () => Promise<T>): Promise<T> {
    return new Promise((resolve, reject) => {
      const gone = (): void =>
        this.#caller.run(() => reject(temporaryProblem('ChannelClosed', 'Cannot ask: the other process is gone')));
      if (!this.#callee.isAlive) return void this.#time.after(0, gone);
      const ended = this.#callee.onDeath(() => void this.#time.after(0, gone));
      this.notify(() => {
        work()
          .finally(ended)
          .then(
            (value) => this.#back(() => resolve(value)),
            (error: unknown) => this.#back(() => reject(error instanceof Error ? error : new Error(String(error)))),
          );
      });
    });
  }

  notify(work: () => void): void {
    const atMs = Math.max(this.#lastMs, this.#time.nowMs + DELAY_US / 1_000);
    this.#lastMs = atMs + 0.001;
    this.#time.after(atMs - this.#time.nowMs, () => this.#callee.run(work));
  }

  #back(work: () => void): void {
    this.#time.after(DELAY_US / 1_000, () => this.#caller.run(work));
  }
}

export interface PipedCopyOptions extends PipeOptions {
  readonly control: CopyControl;
  /** How often the copy checks whether its view has changed. */
  readonly viewIntervalMs: number;
  /** The service's watchdog for this copy. */
  readonly watchdog: Watchdog;
  readonly probe: DiskProbe;
}

/** The copy as the service sees it. */
export class PipedCopy implements CopyControl {
  readonly #calls: Calls;
  readonly #copy: CopyControl;
  readonly #watchdog: Watchdog;
  readonly #process: SimulatedProcess;
  #view: CopyView;
  /** The last view that was sent, and the number of views sent. */
  #sentText = '';
  #sent = 0;

  constructor(options: PipedCopyOptions) {
    const { time, service, copy, control, watchdog } = options;
    this.#calls = new Calls(time, service, copy);
    this.#watchdog = watchdog;
    this.#process = copy;
    watchdog.probeWith((recentMs) => this.#calls.call(() => options.probe(recentMs)));
    copy.onDeath(() => watchdog.stop());
    this.#copy = control;
    this.#view = control.view();
    const report = (): void => {
      time.after(options.viewIntervalMs, () => copy.run(report));
      const view = control.view();
      if (!this.#isNews(view)) return;
      const number = this.#sent;
      time.after(DELAY_US / 1_000, () => {
        if (copy.isAlive && number === this.#sent) this.#view = view;
      });
    };
    report();
  }

  /** Only a changed view is sent, and an older one never arrives after a newer one. */
  #isNews(view: CopyView): boolean {
    const text = JSON.stringify(view);
    if (text === this.#sentText) return false;
    this.#sentText = text;
    this.#sent += 1;
    return true;
  }

  view(): CopyView {
    return watchedView(this.#view, this.#process.isAlive ? this.#watchdog.stall : undefined, 'its copy');
  }

  compareLogs(request: ComparisonRequest): Promise<Comparison> {
    return this.#step(() => this.#copy.compareLogs(request));
  }

  prepareWitnessLog(request: WitnessLogRequest): Promise<CountingLog | null> {
    return this.#step(() => this.#copy.prepareWitnessLog(request));
  }

  fence(epoch: number): Promise<boolean> {
    return this.#step(() => this.#copy.fence(epoch));
  }

  unfence(epoch: number): Promise<void> {
    return this.#step(() => this.#copy.unfence(epoch));
  }

  activate(grant: ActivationGrant): Promise<void> {
    return this.#step(() => this.#copy.activate(grant));
  }

  leaseHeldUntil(untilMs: number, epoch: number, wallOffsetMs: number, sentMs?: number): void {
    this.#calls.notify(() => this.#copy.leaseHeldUntil(untilMs, epoch, wallOffsetMs, sentMs));
  }

  inSyncChanged(epoch: number, inSync: readonly string[]): void {
    this.#calls.notify(() => this.#copy.inSyncChanged(epoch, inSync));
  }

  witnessChanged(epoch: number, terms: WitnessTerms | null): void {
    this.#calls.notify(() => this.#copy.witnessChanged(epoch, terms));
  }

  copiesChanged(known: KnownCopies): void {
    this.#calls.notify(() => this.#copy.copiesChanged(known));
  }

  stepDown(epoch: number, reason: string): Promise<void> {
    return this.#step(() => this.#copy.stepDown(epoch, reason));
  }

  drain(target: string, timeoutMs: number): Promise<boolean> {
    return this.#step(() => this.#copy.drain(target, timeoutMs));
  }

  resume(epoch: number): void {
    this.#calls.notify(() => this.#copy.resume(epoch));
  }

  /** Every response carries the newest view. */
  #step<T>(work: () => Promise<T>): Promise<T> {
    return this.#calls.call(async () => {
      const result = await work();
      this.#view = this.#copy.view();
      this.#isNews(this.#view);
      return result;
    });
  }
}

/** The service as the copy sees it. */
export class PipedRequests implements CopyRequests {
  readonly #calls: Calls;
  readonly #service: CopyRequests;

  constructor(options: PipeOptions & { readonly requests: CopyRequests }) {
    this.#calls = new Calls(options.time, options.copy, options.service);
    this.#service = options.requests;
  }

  requestShrink(...request: Parameters<CopyRequests['requestShrink']>): Promise<RequestResult> {
    return this.#calls.call(() => this.#service.requestShrink(...request));
  }

  requestWitnessLog(storageGroup: string, epoch: number, log: WitnessLog | null): Promise<RequestResult> {
    return this.#calls.call(() => this.#service.requestWitnessLog(storageGroup, epoch, log));
  }

  requestGrow(storageGroup: string, epoch: number, joiner: string): Promise<RequestResult> {
    return this.#calls.call(() => this.#service.requestGrow(storageGroup, epoch, joiner));
  }

  ping(): Promise<{ hasNewVotes: boolean }> {
    return this.#calls.call(() => this.#service.ping());
  }

  nudge(): void {
    this.#calls.notify(() => this.#service.nudge());
  }

  publishHint(storageGroup: string, epoch: number, hint: LogPosition): Promise<RequestResult> {
    return this.#calls.call(() => this.#service.publishHint(storageGroup, epoch, hint));
  }

  giveUpLease(storageGroup: string, epoch: number, reason: string): Promise<RequestResult> {
    return this.#calls.call(() => this.#service.giveUpLease(storageGroup, epoch, reason));
  }
}
