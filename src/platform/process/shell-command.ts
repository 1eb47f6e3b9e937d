/** An administrator's own command, run by a shell of this host. */
import { spawn } from 'node:child_process';
import { Problem } from '../../base/problem.ts';

export interface ShellCommandOptions {
  /** Beside what this process has. */
  readonly environment: Readonly<Record<string, string>>;
  /** On its standard input. */
  readonly input?: string;
  readonly timeoutMs: number;
}

/** How much of the end of its output the error quotes. */
const WORDS_KEPT = 300;

/** Resolves when it has ended with 0. Problem('CommandFailed') */
export function runShellCommand(
  command: string,
  { environment, input = '', timeoutMs }: ShellCommandOptions,
): Promise<void> {
  return new Promise((resolve, reject) => {
    let words = '';
    const failed = (how: string): void => {
      const said = words.trim().replaceAll(/\s+/g, ' ');
      reject(new Problem('CommandFailed', `Cannot run a command: ${how}${said === '' ? '' : `: ${said}`}.`));
    };
    const child = spawn('/bin/sh', ['-c', command], {
      env: { ...process.env, ...environment },
      stdio: ['pipe', 'ignore', 'pipe'],
      timeout: timeoutMs,
    });
    child.stderr.setEncoding('utf8').on('data', (text: string) => {
      words = `${words}${text}`.slice(-WORDS_KEPT);
    });
    child.once('error', (error) => failed(error.message));
    child.once('close', (code, signal) => {
      if (code === 0) resolve();
      else failed(signal === null ? `it ended with ${code}` : `it was ended after ${timeoutMs} ms (${signal})`);
    });
    // One that does not read its input is no less good.
    child.stdin.on('error', () => undefined).end(input);
  });
}
