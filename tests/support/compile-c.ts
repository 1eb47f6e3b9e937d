/** Compiles the tests' C sources. Results are cached by content, so gcc runs once for all tests. */
import { execFileSync } from 'node:child_process';
import { hash } from 'node:crypto';
import { existsSync, mkdirSync, readFileSync, renameSync } from 'node:fs';
import { join } from 'node:path';

const CACHE = join(import.meta.dirname, '../../node_modules/.cache/holdfast/native');
const FLAGS = { program: [], library: ['-shared', '-fPIC'] } as const;

/** `name` is a file in this folder. Returns the path of the result. */
export function compileC(name: string, kind: keyof typeof FLAGS): string {
  const source = join(import.meta.dirname, name);
  const target = join(CACHE, `${name}-${kind}-${hash('sha256', readFileSync(source)).slice(0, 16)}`);
  if (existsSync(target)) return target;
  mkdirSync(CACHE, { recursive: true });
  // Another job may be compiling the same source.
  const unfinished = `${target}.${process.pid}`;
  execFileSync('gcc', ['-O2', '-Wall', '-Werror', ...FLAGS[kind], '-o', unfinished, source]);
  renameSync(unfinished, target);
  return target;
}
