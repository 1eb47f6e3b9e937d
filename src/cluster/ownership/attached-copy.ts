/**
 * A copy on a file system that only one machine may mount. A mount writes by itself, so the files count as open from
 * before the attach command until a detach command has succeeded. Until then the register lists this host in
 * `openedBy`, and another host mounts only after fencing it.
 *
 * The state of an earlier run is unknown, so each run begins by detaching. Every attach follows a detach, because a
 * mount that has outlived another host's writes has a stale cache of the disk.
 */
import { type Clock, sleep } from '../../base/clock.ts';
import type { Logger } from '../../base/logger.ts';
import { messageOf, Problem } from '../../base/problem.ts';
import { type CopyView, STOPPED } from '../copy-control.ts';
import { DETACH_RETRY_MS } from '../limits.ts';
import { type OpenFiles, SharedCopy, type SharedCopyOptions } from './shared-copy.ts';

export interface AttachedCopyOptions extends SharedCopyOptions {
  /** Resolves when the step is certainly done and no earlier one can still take effect. It has a timeout. */
  readonly run: (step: 'attach' | 'detach') => Promise<void>;
  readonly storageGroup: string;
  readonly clock: Clock;
  readonly logger: Logger;
}

export class AttachedCopy extends SharedCopy {
  readonly #options: AttachedCopyOptions;
  #state: 'unknown' | 'attached' | 'detaching' | 'detached' = 'unknown';
  /** Why the last attempt to detach failed. */
  #fault: string | undefined;
  #attempt: Promise<void> = Promise.resolve();
  #hasEnded = false;

  constructor(options: AttachedCopyOptions) {
    super({ ...options, open: () => this.#attachAndOpen() });
    this.#options = options;
  }

  /** Call it once, when no process of an earlier run has the files open. */
  async start(): Promise<void> {
    if (!this.#hasEnded) await this.#detach();
  }

  override view(): CopyView {
    if (this.#state === 'detached') return super.view();
    const held = { isClosed: false, mayBeMounted: true };
    if (this.#state === 'attached') return { ...super.view(), ...held };
    if (this.#fault === undefined) return { ...STOPPED, ...held, state: 'starting', initializing: true };
    return { ...STOPPED, ...held, state: 'failed', failedMessage: this.#fault };
  }

  /** The target of a move mounts without fencing. */
  override async drain(target: string, timeoutMs: number): Promise<boolean> {
    return (await super.drain(target, timeoutMs)) && this.#state === 'detached';
  }

  /** No command is begun afterwards: it could detach what a successor has attached. */
  override async end(): Promise<void> {
    this.#hasEnded = true;
    await super.end();
    await this.#attempt;
  }

  async #attachAndOpen(): Promise<OpenFiles> {
    const { run, open, storageGroup } = this.#options;
    if (this.#state !== 'detached' || this.#hasEnded) {
      const state = 'its last use on this host has not ended. See Get-StorageGroupCopyStatus';
      throw new Problem('CopyNotRunning', `Cannot attach the storage of ${storageGroup}: ${state}.`);
    }
    this.#state = 'attached';
    try {
      await run('attach');
      const files = await open();
      return { control: files.control, close: () => files.close().then(() => this.#detach()) };
    } catch (error) {
      await this.#detach(); // a command that failed may have done half of it
      throw error;
    }
  }

  /** Resolves after one attempt, whatever its result. Retries follow in the background. */
  #detach(): Promise<void> {
    this.#state = 'detaching';
    this.#attempt = this.#options.run('detach').then(
      () => {
        this.#state = 'detached';
        this.#fault = undefined;
      },
      (error: unknown) => void this.#detachLater(messageOf(error)),
    );
    return this.#attempt;
  }

  async #detachLater(reason: string): Promise<void> {
    const { clock, logger, storageGroup } = this.#options;
    if (reason !== this.#fault) logger.error({ storageGroup, reason }, 'the storage may still be mounted here');
    this.#fault = reason;
    await sleep(clock, DETACH_RETRY_MS);
    if (!this.#hasEnded) await this.#detach();
  }
}
