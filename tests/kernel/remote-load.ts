/** Starts load-program.ts on the client's machine, and calls its methods. */
import assert from 'node:assert/strict';
import { type ChildProcess, execFileSync, spawn } from 'node:child_process';
import { once } from 'node:events';
import type { TestContext } from 'node:test';
import { fileURLToPath } from 'node:url';
import type { LoadTarget } from '../support/load.ts';
import type { Methods } from './load-program.ts';

const PROGRAM = fileURLToPath(new URL('./load-program.ts', import.meta.url));
/** Otherwise TCP's backoff, which reaches two minutes, would count as an outage of the server. */
const FEW_RETRIES = 'cd /proc/sys/net/ipv4 && echo 2 >tcp_syn_retries && echo 5 >tcp_retries2';

export class RemoteLoad {
  readonly #child: ChildProcess;
  readonly #exited = new AbortController();

  /** `space`: the client's network namespace. */
  constructor(t: TestContext, space: string, description: LoadTarget['description']) {
    execFileSync('ip', ['netns', 'exec', space, 'sh', '-c', FEW_RETRIES]);
    const words = ['netns', 'exec', space, process.execPath, PROGRAM, JSON.stringify(description)];
    this.#child = spawn('ip', words, { stdio: ['ignore', 'inherit', 'inherit', 'ipc'] });
    this.#child.once('exit', () => this.#exited.abort(new Error('the load has exited')));
    t.after(() => this.#child.kill('SIGKILL'));
  }

  /** One call at a time. */
  async call<Name extends keyof Methods>(name: Name): Promise<Awaited<ReturnType<Methods[Name]>>> {
    this.#child.send(name);
    const [{ result, error }] = (await once(this.#child, 'message', { signal: this.#exited.signal })) as [
      { result: Awaited<ReturnType<Methods[Name]>>; error?: string },
    ];
    return error === undefined ? result : assert.fail(error);
  }
}
