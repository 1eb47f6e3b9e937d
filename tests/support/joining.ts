/** `holdfast join` on another machine: it runs on as that machine's service. */
import { type ChildProcess, spawn } from 'node:child_process';
import type { TestContext } from 'node:test';
import { HOLDFAST } from './program.ts';
import { waitFor } from './wait.ts';

export class Joining {
  readonly #process: ChildProcess;
  /** What it has said. */
  output = '';

  /** A group of its own: it stands for a machine. */
  constructor(t: TestContext, ...words: readonly string[]) {
    this.#process = spawn(HOLDFAST, ['join', ...words], { detached: true, stdio: ['ignore', 'pipe', 'pipe'] });
    for (const stream of [this.#process.stdout, this.#process.stderr]) {
      stream?.on('data', (chunk: Buffer) => {
        this.output += chunk.toString('utf8');
      });
    }
    t.after(() => this.kill());
  }

  async untilItSays(words: string): Promise<void> {
    await waitFor(`it says "${words}"`, () => {
      if (this.output.includes(words)) return Promise.resolve(true as const);
      throw new Error(this.output);
    });
  }

  async kill(): Promise<void> {
    const { pid, exitCode, signalCode } = this.#process;
    if (pid === undefined || exitCode !== null || signalCode !== null) return;
    const ended = new Promise((resolve) => this.#process.once('exit', resolve));
    process.kill(-pid, 'SIGKILL');
    await ended;
  }
}
