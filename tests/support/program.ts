/** `bin/holdfast` and other programs, as a person runs them: words in, output and exit code out, within a bound. */

import { execFile, spawn } from 'node:child_process';
import { getPriority } from 'node:os';
import { fileURLToPath } from 'node:url';
import { lowerPriority } from '../../scripts/priority.ts';
import { HANG_LIMIT_MS } from '../../src/base/testing/hang-limit.ts';

export const HOLDFAST = fileURLToPath(new URL('../../bin/holdfast', import.meta.url));
const MAX_TOOL_OUTPUT_BYTES = 64 * 1024 * 1024;

export interface Finished {
  readonly code: number | null;
  readonly signal?: NodeJS.Signals | null;
  readonly stdout: Buffer;
  readonly stderr: string;
}

export interface RunOptions {
  readonly withinMs?: number;
  readonly env?: NodeJS.ProcessEnv;
  readonly input?: string;
  readonly cwd?: string;
}

/** A program that does not end in time is killed with its process group, and that is an error. */
export function runProgram(command: string, args: readonly string[], options: RunOptions = {}): Promise<Finished> {
  const { withinMs = HANG_LIMIT_MS, env, input = '', cwd } = options;
  return new Promise((resolve, reject) => {
    const child = spawn(command, args, {
      detached: true,
      ...(cwd === undefined ? {} : { cwd }),
      env: { ...process.env, ...env },
      stdio: 'pipe',
    });
    if (child.pid !== undefined && getPriority() > 0) lowerPriority(child.pid);
    const stdout: Buffer[] = [];
    const stderr: Buffer[] = [];
    child.stdout.on('data', (chunk: Buffer) => stdout.push(chunk));
    child.stderr.on('data', (chunk: Buffer) => stderr.push(chunk));
    const timer = setTimeout(() => {
      if (child.pid !== undefined) process.kill(-child.pid, 'SIGKILL');
      reject(new Error(`${command} ${args.join(' ')}: did not end within ${withinMs / 1000} s`));
    }, withinMs);
    child.once('error', (error) => {
      clearTimeout(timer);
      reject(error);
    });
    child.once('close', (code, signal) => {
      clearTimeout(timer);
      resolve({ code, signal, stdout: Buffer.concat(stdout), stderr: Buffer.concat(stderr).toString('utf8') });
    });
    child.stdin.on('error', (error) => stderr.push(Buffer.from(`${error.message}\n`)));
    child.stdin.end(input);
  });
}

export async function runHoldfast(args: readonly string[], options: RunOptions = {}): Promise<Finished> {
  return await runProgram(HOLDFAST, args, options);
}

/** Runs a development tool that must succeed, and returns its output. The test's timeout bounds it. */
export function runTool(command: string, ...args: readonly string[]): Promise<string> {
  return new Promise((resolve, reject) => {
    execFile(command, args, { maxBuffer: MAX_TOOL_OUTPUT_BYTES }, (error, stdout) =>
      error === null ? resolve(stdout) : reject(new Error(`${error.message}\n${stdout}`)),
    );
  });
}
