/**
 * Extracts the text of attachments in a child process (extractor-process.ts), one message at a time. The process exists
 * only while it has work. Node's permission model keeps it from the network, from other programs and from all files but
 * the program's own, and it inherits no environment.
 */
import { type ChildProcess, fork } from 'node:child_process';
import { fileURLToPath } from 'node:url';
import { Mutex } from '../../base/async/mutex.ts';
import { withTimeout } from '../../base/async/timeout.ts';
import type { Cancel, Clock } from '../../base/clock.ts';
import { type Pieces, streamOfPieces } from '../../base/pieces.ts';
import { temporaryProblem } from '../../base/problem.ts';
import { type AttachmentText, type Extractor, UNREADABLE } from '../../mail/search/attachment-text.ts';
import { machineClock } from '../../platform/process/machine.ts';
import { lowerPriorityOf } from '../../platform/process/priority.ts';
import type { FromExtractor, ToExtractor } from './extractor-process.ts';
import { type DocumentLimits, documentLimits, extractorLimits } from './limits.ts';

const PROGRAM = new URL('./extractor-process.ts', import.meta.url);
/** Unbuilt sources load their packages from wherever npm has put them. */
const READABLE = PROGRAM.pathname.endsWith('.js') ? fileURLToPath(new URL('./', PROGRAM)) : '*';
const NODE_OPTIONS = [
  '--permission',
  `--allow-fs-read=${READABLE}`,
  '--allow-worker',
  '--disallow-code-generation-from-strings',
];

export class ProcessExtractor {
  readonly #clock: Clock;
  readonly #limits: DocumentLimits;
  readonly #mutex = new Mutex();
  #child: Child | undefined;
  #cancelIdle: Cancel = () => undefined;
  #isClosed = false;

  constructor(clock: Clock = machineClock, limits = documentLimits) {
    this.#clock = clock;
    this.#limits = limits;
  }

  /** Undefined while there is no process. */
  get pid(): number | undefined {
    return this.#child?.process.pid;
  }

  readonly extract: Extractor = (message) =>
    this.#mutex.run(async () => {
      this.#cancelIdle();
      try {
        for (let attempt = 0; attempt < extractorLimits.attempts; attempt++) {
          const text = await withTimeout(this.#clock, extractorLimits.responseMs, this.#ask(message));
          if (text !== undefined) return text;
          this.#stop();
        }
        return UNREADABLE;
      } catch (error) {
        // The process may have a part of the message.
        this.#stop();
        throw error;
      } finally {
        if (this.#child !== undefined) this.#cancelIdle = this.#clock.after(extractorLimits.idleMs, () => this.#stop());
      }
    });

  /** An extraction that is under way fails. */
  close(): void {
    this.#isClosed = true;
    this.#cancelIdle();
    this.#stop();
  }

  /** Undefined if the process dies. */
  async #ask(message: Pieces): Promise<AttachmentText | undefined> {
    if (this.#child?.process.connected === false) this.#stop();
    const child = this.#child ?? (await this.#start());
    const answer = child.next();
    for await (const piece of streamOfPieces(message, extractorLimits.pieceBytes)) await child.send(piece);
    await child.send(this.#limits);
    return (await answer) as AttachmentText | undefined;
  }

  async #start(): Promise<Child> {
    const child = this.#isClosed ? undefined : Child.start();
    this.#child = child;
    if (child !== undefined && (await child.next()) === 'ready') return child;
    const next = "Check the host's memory and its limit of processes";
    throw temporaryProblem('SearchFailed', `Cannot read attachments: their process does not start. ${next}.`);
  }

  #stop(): void {
    this.#child?.process.kill('SIGKILL');
    this.#child = undefined;
  }
}

class Child {
  readonly process: ChildProcess;
  #waiting: ((message: FromExtractor | undefined) => void) | undefined;

  /** Undefined if the system refuses. Node throws some of those errors, and emits others. */
  static start(): Child | undefined {
    try {
      return new Child();
    } catch {
      return undefined;
    }
  }

  private constructor() {
    const stdio = ['ignore', 'ignore', 'ignore', 'ipc'] as const;
    this.process = fork(PROGRAM, { execArgv: NODE_OPTIONS, env: {}, stdio: [...stdio], serialization: 'advanced' });
    if (this.process.pid !== undefined) lowerPriorityOf(this.process.pid);
    this.process.on('message', (message: FromExtractor) => this.#waiting?.(message));
    for (const event of ['error', 'exit']) this.process.on(event, () => this.#waiting?.(undefined));
  }

  /** Resolves to undefined when the process has ended. */
  next(): Promise<FromExtractor | undefined> {
    return new Promise((resolve) => {
      this.#waiting = resolve;
    });
  }

  /** A failure shows in `next`. */
  send(message: ToExtractor): Promise<void> {
    return new Promise((resolve) => void this.process.send(message, () => resolve()));
  }
}
