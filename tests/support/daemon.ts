/** Another project's server below a test: with a folder of its own, and gone with all its processes afterwards. */
import assert from 'node:assert/strict';
import { type ChildProcess, spawn } from 'node:child_process';
import { once } from 'node:events';
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { suspend } from './suspend.ts';
import { waitFor } from './wait.ts';

/** Where it runs. */
export interface Place {
  readonly address: string;
  /** The words before a command that lead into a namespace. */
  readonly within: readonly string[];
}

export const LOOPBACK: Place = { address: '127.0.0.1', within: [] };

/** A test, or `{ after }` of node:test for all tests of a file. */
export interface Owner {
  after(end: () => Promise<void>): void;
}

export class Daemon {
  readonly folder = mkdtempSync(join(tmpdir(), 'holdfast-peer-'));
  readonly #place: Place;
  #child: ChildProcess | undefined;
  #output = '';

  constructor(t: Owner, place: Place) {
    this.#place = place;
    t.after(async () => {
      await this.stop();
      rmSync(this.folder, { recursive: true, force: true });
    });
  }

  get output(): string {
    return this.#output;
  }

  /** Returns the path. */
  write(name: string, text: string): string {
    writeFileSync(join(this.folder, name), text);
    return join(this.folder, name);
  }

  /** One that runs is replaced. Resolves when it has said `ready`. */
  async start(words: readonly string[], ready: RegExp, env: NodeJS.ProcessEnv = {}): Promise<void> {
    await this.stop();
    const [command = '', ...rest] = [...this.#place.within, ...words];
    const child = spawn(command, rest, { detached: true, cwd: this.folder, env: { ...process.env, ...env } });
    this.#child = child;
    this.#output = '';
    for (const stream of [child.stdout, child.stderr])
      stream.on('data', (chunk: Buffer) => {
        this.#output += chunk.toString();
      });
    const hasEnded = (): boolean => child.exitCode !== null;
    await waitFor(
      `${words[0]} is ready`,
      async () => ready.test(this.#output) || hasEnded() || assert.fail(this.#output),
    );
    if (hasEnded()) throw new Error(`${words[0]} has ended: ${this.#output}`);
  }

  get processId(): number | undefined {
    return this.#child?.pid;
  }

  /** It keeps its connections and accepts new ones, but answers nothing. */
  suspend(): void {
    if (this.#child?.pid !== undefined) suspend(this.#child.pid, 'group');
  }

  resume(): void {
    this.#signal('SIGCONT');
  }

  #signal(signal: NodeJS.Signals): void {
    if (this.#child?.pid !== undefined) process.kill(-this.#child.pid, signal);
  }

  async stop(): Promise<void> {
    if (this.#child?.exitCode === null) {
      this.#signal('SIGKILL');
      await once(this.#child, 'close');
    }
    this.#child = undefined;
  }
}
