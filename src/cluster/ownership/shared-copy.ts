/**
 * A copy on storage that several hosts reach (SCC), as one of these hosts sees it. There is one set of files, and two
 * processes that write them destroy them. So nothing runs here until the register has given the storage group to this
 * host, and nothing runs any more when it is given up: `isClosed` in the view says so, and the register notes who has
 * the files open (`openedBy`).
 *
 * To the cluster service it is a copy like any other, and the process behind it is one: it knows of no other copies.
 */
import { Mutex } from '../../base/async/mutex.ts';
import { type ActivationGrant, type Comparison, type CopyControl, type CopyView, STOPPED } from '../copy-control.ts';

/** The process that has the files. */
export interface OpenFiles {
  readonly control: CopyControl;
  /** Resolves when it has ended, and never before: whoever comes next relies on it. */
  close(): Promise<void>;
}

export interface SharedCopyOptions {
  readonly copy: string;
  /** Starts the process; resolves when it has opened the files. */
  readonly open: () => Promise<OpenFiles>;
  /** A planned move came to nothing, and the files are closed: this copy is to be attached again. */
  readonly onClosed: () => void;
}

/** It has what the files have, whoever wrote them. */
const CLOSED: CopyView = { ...STOPPED, state: 'passive', mayTakeOver: true, isClosed: true };

type Lease = Parameters<CopyControl['leaseHeldUntil']>;

export class SharedCopy implements CopyControl {
  readonly #options: SharedCopyOptions;
  #files: OpenFiles | undefined;
  #isOpening = false;
  /** As it was told last: it comes before the process is there. */
  #lease: Lease | undefined;
  /** Opening and closing, one after the other. */
  readonly #steps = new Mutex();

  constructor(options: SharedCopyOptions) {
    this.#options = options;
  }

  view(): CopyView {
    if (this.#files !== undefined) return this.#files.control.view();
    return this.#isOpening ? { ...CLOSED, state: 'starting', initializing: true, isClosed: false } : CLOSED;
  }

  /** There is only one log. */
  async compareLogs(): Promise<Comparison> {
    return { silent: [] };
  }

  /** Without a process there is nobody who acknowledges anything. */
  async fence(epoch: number): Promise<boolean> {
    return (await this.#files?.control.fence(epoch)) ?? true;
  }

  async unfence(epoch: number): Promise<void> {
    await this.#files?.control.unfence(epoch);
  }

  activate(grant: ActivationGrant): Promise<void> {
    const own = [this.#options.copy];
    return this.#steps.run(async () => {
      const { control } = await this.#opened();
      if (this.#lease !== undefined) control.leaseHeldUntil(...this.#lease);
      await control.activate({ ...grant, copies: own, inSync: own, reserve: [], standby: [] });
    });
  }

  async #opened(): Promise<OpenFiles> {
    if (this.#files !== undefined) return this.#files;
    this.#isOpening = true;
    try {
      this.#files = await this.#options.open();
      return this.#files;
    } finally {
      this.#isOpening = false;
    }
  }

  leaseHeldUntil(...lease: Lease): void {
    this.#lease = lease;
    this.#files?.control.leaseHeldUntil(...lease);
  }

  inSyncChanged(): void {
    // The process waits for no other copy,
  }

  copiesChanged(): void {
    // and follows none.
  }

  /** The lease goes at once; the process ends by itself, or is ended. */
  stepDown(epoch: number, reason: string): Promise<void> {
    this.#files?.control.stepDown(epoch, reason).catch(() => undefined); // its end is awaited below
    return this.#steps.run(() => this.#close());
  }

  drain(_target: string, timeoutMs: number): Promise<boolean> {
    return this.#steps.run(async () => {
      if (this.#files?.control === undefined) return false;
      if (!(await this.#files.control.drain(this.#options.copy, timeoutMs))) return false;
      await this.#close();
      return true;
    });
  }

  resume(epoch: number): void {
    if (this.#files === undefined) this.#options.onClosed();
    else this.#files.control.resume(epoch);
  }

  /** For good, when the host stops or has the storage group no more. */
  end(): Promise<void> {
    return this.#steps.run(() => this.#close());
  }

  async #close(): Promise<void> {
    await this.#files?.close();
    this.#files = undefined;
  }
}
